/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * networks - this host's interfaces and addresses, and the network that an address belongs to.
 *
 * Virtual addresses and the macvlans that carry them are not treated as networks. Otherwise a node
 * that has a virtual address would conclude that the address belongs on whatever interface it is
 * on. The data is a snapshot; create a new one when regha-net reports a change.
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

/* Excludes the addresses of these virtual routers from network lookups. Returns 0 or -ENOMEM. */
int networks_exclude_vips(struct networks *networks, const struct settings *settings);

/*
 * These find the interface that has exactly this address, or the one with the longest prefix that
 * contains it. They return 0 or -ENOENT.
 */
int networks_find_interface_by_address(const struct networks *networks,
                                       const struct address *address, char interface[IFNAMSIZ]);
int networks_find_interface_by_prefix(const struct networks *networks,
                                      const struct address *address, char interface[IFNAMSIZ]);

bool networks_has_interface(const struct networks *networks, const char *name);

/*
 * Returns a non-zero hash that changes when the addresses or their interfaces change. Link-local
 * addresses are ignored, because every container adds one.
 */
uint32_t networks_hash(const struct networks *networks);

#endif
