/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * expand - expands the definitions, conditionals and sequences of keepalived.conf.
 *
 * Takes one line without its comment and emits the lines that it expands to. It evaluates "@id",
 * stores $NAME=, substitutes $NAME and ${NAME}, and repeats ~SEQ() and ~LST(). Expansion is
 * bounded: a runaway definition is aborted with one diagnostic. No file is accessed. See
 * keepalived.conf(5) of version 2.2.7.
 */
#ifndef SUPERVISORD_KEEPALIVED_EXPAND_H
#define SUPERVISORD_KEEPALIVED_EXPAND_H

#include "supervisord/keepalived/tree.h"

#define KEEPALIVED_EXPAND_LINES_MAX       20000
#define KEEPALIVED_EXPAND_BYTES_MAX       (8 * 1024 * 1024) /* Total size of all intermediate strings. */
#define KEEPALIVED_EXPAND_DEPTH_MAX       16
#define KEEPALIVED_EXPAND_DEFINITIONS_MAX 1000

struct keepalived_expand_definition {
    const char *name;
    const char *value; /* May contain newlines. */
    struct keepalived_expand_definition *next;
};

struct keepalived_expander {
    struct arena *arena;
    struct keepalived_diag_list *diags;
    /* Name of this node, which keepalived's "@id" conditionals are compared with. */
    const char *node_name;
    struct keepalived_tree *tree; /* Receives the expanded lines. */
    struct keepalived_expand_definition *definitions;
    size_t definition_count;
    struct keepalived_source_location loc; /* Location of the line being expanded. */
    size_t line_count;
    size_t allocated_bytes;
    bool is_aborted; /* A limit was exceeded; no further lines are emitted. */
};

/* Defines or redefines `name`. Both strings must outlive `expand`. */
void keepalived_expand_define_variable(struct keepalived_expander *expander, const char *name,
                                       const char *value);

/* Expands one line, or one multi-line definition that contains newlines. */
void keepalived_expand_line(struct keepalived_expander *expander,
                            struct keepalived_source_location loc, const char *line);

/*
 * Returns true if `line` starts a definition, possibly after conditionals. A definition may
 * continue on the next lines.
 */
bool keepalived_expand_is_variable_definition(const char *line);

#endif
