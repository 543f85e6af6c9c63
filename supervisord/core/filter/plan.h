/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter/plan - decides which sources and listeners the rules of allowed_networks cover.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_CORE_FILTER_PLAN_H
#define SUPERVISORD_CORE_FILTER_PLAN_H

#include "supervisord/cluster/peer_status.h"
#include "supervisord/settings/model/model.h"
#include "vrrp/net/message.h"

/*
 * Sets the name, the sources and the VIPs, and no listener. `router` may be NULL. Without `registry`, the
 * filter is that of the ports behind the node proxy, and admits only the nodes.
 */
void filter_plan_begin(const struct settings *settings, const struct settings_registry *registry,
                       const struct vrrp_params *router,
                       struct net_filter_desired_state *ret_filter);

/* Admits the peer's addresses in the VIPs' networks, which regha.conf need not list. */
void filter_plan_admit_peer(struct net_filter_desired_state *filter,
                            const struct peer_status *peer);

/* Ignores port 0, a loopback address and a duplicate. */
void filter_plan_add_listener(struct net_filter_desired_state *filter,
                              struct net_filter_listener listener);

/*
 * Adds what a process may still listen on: the listeners of `former`, and its registries that have
 * left `settings`. A registry that has only lost its allowed_networks is not added.
 */
void filter_plan_retain(struct net_filter_list *list, const struct net_filter_list *former,
                        const struct settings *settings);

bool filter_plan_has_port(const struct net_filter_list *list, uint16_t port);
bool filter_plan_is_equal(const struct net_filter_list *a, const struct net_filter_list *b);

#endif
