/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * networks - this host's interfaces and addresses, and the network that an address belongs to.
 *
 * VIPs and the macvlans that carry them are ignored when a network is looked up. Otherwise a VIP
 * that was put on the wrong interface would make that interface look like the right one. The data
 * is a snapshot; create a new one when regha-net reports a change.
 */
#ifndef SUPERVISORD_NETWORKS_H
#define SUPERVISORD_NETWORKS_H

#include <net/if.h>

#include "base/err.h"
#include "base/net/address.h"
#include "supervisord/settings/model/model.h"

struct networks;

int networks_new(struct networks **ret_networks, struct err *err);
void networks_free(struct networks *networks); /* Accepts NULL. */

/*
 * Marks the VIPs in `settings`, so that their prefixes do not count as networks of this host.
 * Returns 0 or -ENOMEM.
 */
int networks_exclude_vips(struct networks *networks, const struct settings *settings);

/*
 * These find the interface that has exactly this address, or the one with the longest prefix that
 * contains it. They return 0 or -ENOENT.
 */
int networks_find_interface_by_address(const struct networks *networks,
                                       const struct address *address, char interface[IFNAMSIZ]);
int networks_find_interface_by_prefix(const struct networks *networks,
                                      const struct address *address, char interface[IFNAMSIZ]);

/* Returns true for the first and the last address of an IPv4 network of this host. */
bool networks_is_reserved_address(const struct address *address);

bool networks_has_interface(const struct networks *networks, const char *name);

/*
 * Returns a non-zero hash that changes when the addresses or their interfaces change. Link-local
 * addresses are ignored, because one appears whenever a container starts on the host.
 */
uint32_t networks_hash(const struct networks *networks);

#endif
