/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_rule - a row per keyword of keepalived.conf: what takes it, or why it is not carried.
 *
 * A keyword without a row is noted, too: no line is lost silently.
 */
#ifndef SUPERVISORD_IMPORT_RULE_H
#define SUPERVISORD_IMPORT_RULE_H

#include "supervisord/import/model.h"
#include "supervisord/import/tree.h"

/* Takes a statement; `target` is what the table is for: a virtual router, a probe, or nothing. */
typedef void import_rule_handler(struct import_source *source, const struct import_node *node,
                                 void *target);

/* The word behind the keyword into a value, if it is one; else that is noted. */
typedef void import_rule_reader(struct import_source *source, const struct import_node *node,
                                struct import_value *value);

struct import_rule {
    const char *keyword; /* one or several; "x*" is for all that begin so; NULL ends a table */
    import_rule_handler *handle; /* NULL: nothing does */
    import_rule_reader
        *read; /* into values[key] of the virtual router that is the target, or NULL */
    enum import_key key;
    enum import_diag_kind kind;
    const char *reason;  /* NULL: nothing is said */
    bool has_block;      /* nothing without its "{ ... }" */
    bool may_have_block; /* it may have one, or none */
};

void import_rule_apply(const struct import_rule *rules, struct import_source *source,
                       const struct import_node *node, void *target);

/* The same for each statement of a block. */
void import_rule_apply_all(const struct import_rule *rules, struct import_source *source,
                           const struct import_node *block, void *target);

/* Note what becomes of this statement. */
void import_rule_diag(struct import_source *source, enum import_diag_kind kind,
                      const struct import_node *node, const char *reason);

/* The same, of a statement with a secret in it. */
void import_rule_diag_secret(struct import_source *source, enum import_diag_kind kind,
                             const struct import_node *node, const char *reason);

/* The word behind the keyword as a number or a time; false, and noted, if it is none. */
bool import_rule_number(struct import_source *source, const struct import_node *node,
                        int64_t *ret_number);
bool import_rule_seconds(struct import_source *source, const struct import_node *node,
                         int64_t *ret_us);

/* A version of the protocol, a time, a time but none, and a text in quotes. */
import_rule_reader import_rule_read_version, import_rule_read_duration, import_rule_read_delay,
    import_rule_read_text;

/*
 * Takes a multicast group, of one instance or of all: there is one for each family, and no other.
 */
import_rule_handler import_rule_group_address;

/* Signatures behind the adverts, of keepalived 2.4: not spoken here. The key is not shown. */
import_rule_handler import_rule_hmac;

#endif
