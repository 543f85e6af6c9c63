/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall_record - changes the firewall, and records which rules are regha's.
 *
 * The record exists once the operator has let setup open the firewall. Each line is a mark and the
 * command of a rule: "+" if regha has added the rule, and "=" if it is the operator's concern. Only a
 * rule without a line is added automatically, so a rule that the operator deletes stays deleted.
 * The exception is ">": the operator has requested the rule, but it waits for an adoption's cutover.
 *
 * A record without the line "+ requested" only follows the node list. The operator may have typed its rules,
 * so they have the mark "~", and outlast a reset.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALL_RECORD_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALL_RECORD_H

#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/setup/system/firewall/firewall.h"

#define SETUP_FIREWALL_RECORD_UFW       ADMIN_LOCAL_DIR "/ufw-rules"
#define SETUP_FIREWALL_RECORD_FIREWALLD ADMIN_LOCAL_DIR "/firewalld-rules"

/* Calls setup_firewall_inspect() with the rules that regha has added. */
void setup_firewall_record_inspect(const struct settings *settings, const struct requirements *list,
                                   enum setup_firewall_scope scope,
                                   struct setup_firewall *ret_firewall);

bool setup_firewall_record_exists(void);

/* Whether setup has opened this firewall, so that its rules follow the cluster. */
bool setup_firewall_record_is_followed(const struct setup_firewall *firewall);

/* Adds all missing rules, at the operator's request. */
int setup_firewall_record_open(struct setup_firewall *firewall, struct err *err);

/* The other functions do nothing for a firewall that setup has never opened. */

/* Adds the rules that have become necessary, unless they would admit further clients. */
int setup_firewall_record_follow(struct setup_firewall *firewall, struct err *err);

/* Deletes regha's rules for addresses that no node has. */
int setup_firewall_record_prune(const struct setup_firewall *firewall,
                                const struct settings *settings, struct err *err);

/* Deletes the rules that regha has added, and the record. A rule that stays keeps its line. */
void setup_firewall_record_remove(void);
void setup_firewall_record_print_removal(FILE *out);

/* Fails with the first missing rule. */
int setup_firewall_record_check(const struct setup_firewall *firewall, struct err *err);

#endif
