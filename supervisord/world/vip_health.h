/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vip_health - whether clients can reach a registry at its virtual IP address (VIP).
 *
 * The Active node cannot test the network path to its own VIP. The other nodes therefore probe the
 * VIP as a client would, and exchange the results. By default that probe is a copy of the
 * registry's readiness probe, directed at the VIP.
 */
#ifndef SUPERVISORD_WORLD_VIP_HEALTH_H
#define SUPERVISORD_WORLD_VIP_HEALTH_H

#include "supervisord/world/world.h"

enum world_vip_health {
    WORLD_VIP_HEALTH_UNKNOWN, /* No node probes the address, or none has a result yet. */
    WORLD_VIP_REACHABLE,
    /* Some nodes get a reply; others get none or cannot complete a pull. */
    WORLD_VIP_PARTLY_REACHABLE,
    WORLD_VIP_UNREACHABLE,
};

/*
 * Combines the results of all nodes' probes of the registry's VIP. `ret_node_names`, which may be
 * NULL, receives the nodes that get no reply, such as "n2, n3".
 */
enum world_vip_health world_vip_health_evaluate(const struct world *world,
                                                const struct world_registry *registry,
                                                struct monotime now, char ret_node_names[128]);

/*
 * Whether the `pull_error` of a probe of the VIP counts. The probe gives up long before a client,
 * so while the registry is slow, the client check decides about errors that may be timeouts.
 */
bool world_vip_health_is_pull_failure(const struct world *world,
                                      const struct world_registry *registry, unsigned pull_error,
                                      struct monotime now);

/*
 * Returns the first node that reaches the VIP but cannot complete a test pull, or NULL.
 * `ret_reason` receives the cause.
 */
const struct world_node *world_vip_health_find_pull_failure(const struct world *world,
                                                            const struct world_registry *registry,
                                                            struct monotime now,
                                                            const char **ret_reason);

/* Returns the registry whose VIP is tested by the probe `probe_name`, or NULL. */
const struct world_registry *world_vip_health_find_probed_registry(const struct world *world,
                                                                   const char *probe_name);

/* Returns the name that is shown to users, for example "served" for WORLD_VIP_REACHABLE. */
const char *world_vip_health_name(enum world_vip_health health);

/* Running transfers can outlive a fault that stops new clients. containerd waits this long. */
#define WORLD_VIP_HEALTH_BUSY_GRACE_NS (30 * NS_PER_S)

/*
 * Whether the local registry answers late, or is transferring layers and has not hung. The probes'
 * timeouts are short, so a rollout can exceed them. Reports blame the load only with this evidence.
 */
bool world_vip_health_is_registry_busy(const struct world *world,
                                       const struct world_registry *registry, struct monotime now);

#endif
