/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall - the commands that let regha's traffic through an active ufw or firewalld. */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALL_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALL_H

#include <stdio.h>

#include "supervisord/settings/model/requirements.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/setup/model/answers.h"

#define SETUP_FIREWALL_RULES_MAX     (12 * SETUP_ANSWERS_NODES_MAX + 160)
#define SETUP_FIREWALL_COMMAND_BYTES 320

/* An address follows each of these. */
#define SETUP_FIREWALL_NODE_RULE      "ufw allow from"
#define SETUP_FIREWALL_MULTICAST_RULE "ufw allow to"
#define SETUP_FIREWALL_RICH_SOURCE    "source address="

/* Which of the absent rules count as missing. The others are withheld. */
enum setup_firewall_scope {
    SETUP_FIREWALL_OFFERED, /* Not for a port that the operator has restricted, except for nodes. */
    SETUP_FIREWALL_UNSEEN,  /* Nor if a rule for all ports seems to select the clients. */
    /* Like OFFERED, but the nodes get their rules even if a wider one admits them for now. */
    SETUP_FIREWALL_REQUESTED,
};

struct setup_firewall_rule {
    char command[SETUP_FIREWALL_COMMAND_BYTES]; /* Adds the rule. */
    bool is_present;
    bool is_withheld;
    bool is_restricted;  /* The operator's rules withhold it in every scope. */
    bool is_for_cutover; /* The cluster does not have the port yet. */
    bool is_deferred;    /* Withheld only because the old registry has the port. */
    bool is_partly_open; /* The operator has opened the port to some clients. */
    bool is_for_anyone;
    bool is_login_closed; /* No rule of the operator admits a client to this login port. */
    bool is_copy;         /* Admits a source of the registry's port to the login port. */
    /*
     * The command of the rule that opens the registry's port to anyone in the same zone. It is "" if
     * there is no such rule, or if a rule of the operator could concern this one.
     */
    char precedent[SETUP_FIREWALL_COMMAND_BYTES];
};

struct setup_firewall {
    enum setup_firewall_scope scope;
    const char *name;          /* "ufw" or "firewalld"; NULL if neither is active. */
    bool admits_only_registry; /* A rule names the registry's port, but none the token issuer's. */
    /* Each after a space: firewalld's zones for other sources that lack a clients' port. */
    char closed_zones[256];
    size_t rule_count, missing_count;
    size_t closed_count; /* Withheld rules that are not even partly open. */
    struct setup_firewall_rule rules[SETUP_FIREWALL_RULES_MAX];
};

/* Compares the firewall's rules with those that `list` needs. For `own_rules`, see filter.h. */
void setup_firewall_inspect(const struct settings *settings, const struct requirements *list,
                            enum setup_firewall_scope scope, const char *own_rules,
                            struct setup_firewall *ret_firewall);

/* Prints one indented line per missing or deferred rule. `prefix` is "sudo " or "". */
void setup_firewall_print(const struct setup_firewall *firewall, const char *prefix, FILE *out);
void setup_firewall_warn(const struct setup_firewall *firewall, const char *prefix);

/* Only for firewall_record.h. */
int setup_firewall_add(struct setup_firewall *firewall, struct setup_firewall_rule *rule,
                       struct err *err);
/* `command` has added the rule. A rule that no longer exists is no error. */
int setup_firewall_delete(const char *command, struct err *err);

#endif
