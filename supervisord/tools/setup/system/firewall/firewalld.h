/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewalld - finds the zones of firewalld that filter the cluster's traffic.
 *
 * A packet belongs to the zone of its source address, or else to that of its interface, or else to
 * the default zone; see firewalld.zones(5).
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALLD_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_FIREWALLD_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/setup/system/firewall/zone.h"

struct setup_firewalld {
    char *runtime, *permanent; /* The listings of all zones. */
    char *default_zone;
};

/* Returns false unless firewalld is running. Call setup_firewalld_fini() in either case. */
bool setup_firewalld_read(struct setup_firewalld *ret_firewalld);
void setup_firewalld_fini(struct setup_firewalld *firewalld);

/* Whether the zone has an interface or an address of the cluster, at runtime or permanently. */
bool setup_firewalld_is_zone_used(const struct setup_firewalld *firewalld, const char *name,
                                  const struct settings *settings);

#endif
