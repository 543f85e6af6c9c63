/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rule - table-driven handling of keepalived.conf keywords.
 *
 * Each row names a handler for its keywords, or the reason why they are not converted. An unknown
 * keyword also produces a diagnostic, so no line is dropped silently.
 */
#ifndef SUPERVISORD_IMPORT_RULE_H
#define SUPERVISORD_IMPORT_RULE_H

#include "supervisord/keepalived/tree.h"
#include "supervisord/tools/import/model.h"

/* Handles one statement of the source's current router, probe or group. */
typedef void import_rule_handler(struct import_source_file *source,
                                 const struct keepalived_statement *statement);

/* Parses the keyword's argument into `value`, or adds a diagnostic if it is invalid. */
typedef void import_rule_value_parser(struct import_source_file *source,
                                      const struct keepalived_statement *statement,
                                      struct import_value *value);

struct import_keyword_rule {
    /* Space-separated keywords; "x*" matches a prefix. NULL terminates the table. */
    const char *keyword;
    import_rule_handler *handler;      /* Handler for the statement; may be NULL. */
    import_rule_handler *line_handler; /* Called for each line of its block; may be NULL. */
    /*
     * Optional parser for the keyword's argument. The result is stored in the virtual router
     * setting that `setting` names.
     */
    import_rule_value_parser *parse_value;
    enum import_router_setting setting;
    enum keepalived_diag_kind diag_kind;
    const char *reason;  /* Diagnostic for the statement; NULL for none. */
    bool requires_block; /* The keyword requires a "{ ... }" block. */
    bool may_have_block; /* The block is optional. */
};

/* Applies the first matching rule to each statement in `block`. */
void import_rule_apply_to_block(const struct import_keyword_rule *rules,
                                struct import_source_file *source,
                                const struct keepalived_statement *block);

/* Adds a diagnostic that quotes this statement. */
void import_rule_add_diag(struct import_source_file *source, enum keepalived_diag_kind kind,
                          const struct keepalived_statement *statement, const char *reason);

/*
 * Like import_rule_add_diag(), but quotes only the keyword because the statement contains a secret.
 */
void import_rule_add_redacted_diag(struct import_source_file *source,
                                   enum keepalived_diag_kind kind,
                                   const struct keepalived_statement *statement,
                                   const char *reason);

/*
 * These parse the keyword's argument as an integer or as seconds. On error they add a diagnostic
 * and return false.
 */
bool import_rule_parse_number(struct import_source_file *source,
                              const struct keepalived_statement *statement, int64_t *ret_number);
bool import_rule_parse_seconds(struct import_source_file *source,
                               const struct keepalived_statement *statement, int64_t *ret_us);

/*
 * Argument parsers for, in this order: a VRRP version, a duration, a duration that is ignored if
 * zero, and a string.
 */
import_rule_value_parser import_rule_read_vrrp_version, import_rule_read_duration,
    import_rule_read_nonzero_duration, import_rule_read_text;

/* Handles a multicast group setting. regha supports only the standard group of each family. */
import_rule_handler import_rule_handle_multicast_group;

/*
 * Handles auth_hmac of keepalived 2.4, which regha does not support. The diagnostic omits the
 * secret key.
 */
import_rule_handler import_rule_handle_auth_hmac;

#endif
