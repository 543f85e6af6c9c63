/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/parse - parses the configuration text into a struct, driven by a table of keys.
 *
 * Records the origin of each value, whether a line or a default, and reports every value that its
 * key does not allow.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_PARSE_H
#define SUPERVISORD_SETTINGS_SYNTAX_PARSE_H

#include "supervisord/settings/syntax/config_key.h"
#include "supervisord/settings/syntax/text.h"
#include "supervisord/settings/syntax/value_origin.h"

struct settings_parser {
    struct arena *arena;
    struct diagnostics *errors;
    struct value_origin_table *origins;
};

/*
 * Fills the zeroed struct at `target_struct` according to `keys`. Returns 0 even if values are
 * invalid, so that the checks across keys can still report their errors. Returns -EINVAL on a
 * syntax error, or -ENOMEM.
 */
int settings_parse_text(const struct settings_parser *parser, const struct settings_text *text,
                        const struct config_key *keys, void *target_struct);

#endif
