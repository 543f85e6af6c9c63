/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_expand - definitions, conditions and sequences of keepalived.conf.
 *
 * A line goes in without its comment; out come the lines it stands for: "@id" judged, $NAME= kept,
 * $NAME and ${NAME} replaced, ~SEQ() and ~LST() repeated. Bounded: a definition that would grow
 * without an end is broken off, with one note. Touches no file. Source: keepalived.conf(5) of
 * 2.2.7.
 */
#ifndef SUPERVISORD_IMPORT_EXPAND_H
#define SUPERVISORD_IMPORT_EXPAND_H

#include <stdbool.h>

#include "supervisord/import/diag.h"

#define IMPORT_EXPAND_LINES_MAX 20000
#define IMPORT_EXPAND_BYTES_MAX (8 * 1024 * 1024) /* of all texts made on the way */
#define IMPORT_EXPAND_DEPTH_MAX 16
#define IMPORT_EXPAND_NAMES_MAX 1000

struct import_expand_name {
    const char *name;
    const char *value; /* of several lines: with line breaks in it */
    struct import_expand_name *next;
};

struct import_expand {
    struct arena *arena;
    struct import_diag_list *diags;
    const char *id; /* what "@" compares with */
    void *owner;
    void (*emit_line)(void *owner, struct import_location loc, const char *line);
    struct import_expand_name *names;
    size_t name_count;
    struct import_location loc; /* of the line at work */
    size_t lines;
    size_t bytes;
    bool is_aborted; /* too much: nothing more comes out */
};

/* Define or redefine; texts must outlive `expand`. */
void import_expand_define(struct import_expand *expand, const char *name, const char *value);

/* One line, or a definition of several lines with line breaks in it. */
void import_expand_line(struct import_expand *expand, struct import_location loc, const char *line);

/*
 * Whether `line` begins a definition, which may go on in the next ones; conditions may stand
 * before.
 */
bool import_expand_is_definition(const char *line);

#endif
