/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall - the commands that let regha's traffic through an active ufw or firewalld. */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_H

#include <stdio.h>

#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/setup/answers.h"

#define SETUP_FIREWALL_COMMANDS_MAX  (3 * SETUP_ANSWERS_NODES_MAX + 8)
#define SETUP_FIREWALL_COMMAND_BYTES 320

struct setup_firewall {
    const char *name;          /* "ufw" or "firewalld"; NULL if neither is active. */
    bool admits_only_registry; /* A rule names the registry's port, but none the token issuer's. */
    /* Each after a space: firewalld's zones for other sources that lack a clients' port. */
    char closed_zones[256];
    /* One command for each rule that is missing. */
    size_t command_count;
    char commands[SETUP_FIREWALL_COMMANDS_MAX][SETUP_FIREWALL_COMMAND_BYTES];
};

/* Compares the firewall's rules with what `settings`, the registry's `port` and its other ports need. */
void setup_firewall_inspect(const struct settings *settings, const char *port,
                            const struct registry_config_info *registry,
                            struct setup_firewall *ret_firewall);

/* Prints one indented line per command. `prefix` is "sudo " or "". */
void setup_firewall_print(const struct setup_firewall *firewall, const char *prefix, FILE *out);

int setup_firewall_open(const struct setup_firewall *firewall, struct err *err);

#endif
