/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * networks - this host's interfaces and addresses, and in which network an address belongs.
 *
 * Addresses that regha put on the host are no fact about it: a node that holds one would else find that
 * it belongs where it happens to be. So virtual addresses, and macvlans that carry some, are no networks.
 * A snapshot; make another one when regha-net tells of a change.
 */
#ifndef SUPERVISORD_NETWORKS_H
#define SUPERVISORD_NETWORKS_H

#include <net/if.h>

#include "base/err.h"
#include "base/net/address.h"
#include "supervisord/settings/model/model.h"

struct networks;

int networks_new(struct networks **ret_networks, struct err *err);
void networks_free(struct networks *networks); /* NULL is fine */

/* From now on no network is found by an address of these virtual routers. 0 or -ENOMEM. */
int networks_exclude_vips(struct networks *networks, const struct settings *settings);

/* On which interface it is; of several networks that hold it the smallest. 0 or -ENOENT. */
int networks_find_address(const struct networks *networks, const struct address *address,
                          char interface[IFNAMSIZ]);
int networks_find_prefix(const struct networks *networks, const struct address *address,
                         char interface[IFNAMSIZ]);

bool networks_has_interface(const struct networks *networks, const char *name);

/*
 * Another number if another interface has an address, or one has another address; never 0. Link-local
 * ones do not count: each container brings one.
 */
uint32_t networks_hash(const struct networks *networks);

#endif
