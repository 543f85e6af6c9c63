/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * expand - expands the definitions, conditionals and sequences of keepalived.conf.
 *
 * Takes one line without its comment and emits the lines that it expands to. It evaluates "@id",
 * stores $NAME=, substitutes $NAME and ${NAME}, and repeats ~SEQ() and ~LST(). Expansion is
 * bounded: a runaway definition is aborted with one diagnostic. No file is accessed. See
 * keepalived.conf(5) of version 2.2.7.
 */
#ifndef SUPERVISORD_IMPORT_EXPAND_H
#define SUPERVISORD_IMPORT_EXPAND_H

#include <stdbool.h>

#include "supervisord/import/diag.h"

#define IMPORT_EXPAND_LINES_MAX       20000
#define IMPORT_EXPAND_BYTES_MAX       (8 * 1024 * 1024) /* Total size of all intermediate strings. */
#define IMPORT_EXPAND_DEPTH_MAX       16
#define IMPORT_EXPAND_DEFINITIONS_MAX 1000

struct import_expand_definition {
    const char *name;
    const char *value; /* May contain newlines. */
    struct import_expand_definition *next;
};

struct import_expander {
    struct arena *arena;
    struct import_diag_list *diags;
    /* Name of this node, which keepalived's "@id" conditionals are compared with. */
    const char *node_name;
    void *owner;
    void (*emit_line)(void *owner, struct import_source_location loc, const char *line);
    struct import_expand_definition *definitions;
    size_t definition_count;
    struct import_source_location loc; /* Location of the line being expanded. */
    size_t line_count;
    size_t allocated_bytes;
    bool is_aborted; /* A limit was exceeded; no further lines are emitted. */
};

/* Defines or redefines `name`. Both strings must outlive `expand`. */
void import_expand_define_variable(struct import_expander *expander, const char *name,
                                   const char *value);

/* Expands one line, or one multi-line definition that contains newlines. */
void import_expand_line(struct import_expander *expander, struct import_source_location loc,
                        const char *line);

/*
 * Returns true if `line` starts a definition, possibly after conditionals. A definition may
 * continue on the next lines.
 */
bool import_expand_is_variable_definition(const char *line);

#endif
