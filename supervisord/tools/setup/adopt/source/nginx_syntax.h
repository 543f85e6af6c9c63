/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nginx_syntax - parses the output of `nginx -T` into a tree of directives, with the includes expanded.
 *
 * The depth and the number of directives are limited. All memory belongs to the arena.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_SYNTAX_H
#define SUPERVISORD_SETUP_ADOPT_SOURCE_NGINX_SYNTAX_H

#include "base/arena.h"
#include "base/err.h"

#define SETUP_NGINX_SYNTAX_ARGUMENTS_MAX 32 /* Further arguments are counted, but not stored. */

struct setup_nginx_directive {
    const char *name;
    const char *arguments[SETUP_NGINX_SYNTAX_ARGUMENTS_MAX]; /* "" after the last one. */
    size_t argument_count;
    const char *file;
    bool is_file_optional; /* A wildcard has included `file`, so nginx also starts without it. */
    struct setup_nginx_directive *parent, *first_child, *next;
};

/* The root has no name, and its `file` is the main one. Returns 0, -ENOMEM or -EINVAL. */
int setup_nginx_syntax_parse(const char *dump, struct arena *arena,
                             const struct setup_nginx_directive **ret_root, struct err *err);

/* Resolves a relative path as nginx does. Returns NULL if out of memory. */
const char *setup_nginx_syntax_resolve(const struct setup_nginx_directive *root, const char *path,
                                       struct arena *arena);

#endif
