/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * readiness - whether a local registry is ready for requests according to its readiness probe, and
 * which probes should run.
 *
 * If a registry has no readiness probe, or an operator has disabled it, a running registry counts
 * as ready.
 */
#ifndef SUPERVISORD_WORLD_READINESS_H
#define SUPERVISORD_WORLD_READINESS_H

#include "supervisord/world/world.h"

/* Whether the registry is starting or running, and not being stopped. */
bool world_readiness_is_registry_alive(const struct world_registry *registry);

/*
 * Whether a probe should run on this node:
 * - A readiness probe runs only while its registry runs.
 * - A probe of a registry's VIP runs only while this node is not Active.
 * - A disabled probe never runs.
 */
bool world_readiness_should_run_probe(const struct world *world, const char *probe_name);

/*
 * Whether a probe may write to the storage with a registry's credentials. Only nodes on which that
 * registry should run may write, because writes cost more than reads and the other nodes do not
 * need the result.
 */
bool world_readiness_is_write_probe_allowed(const struct world *world,
                                            const struct probe_params *params);

/* Whether the probe asks this node's server of the created Garage, although this is a witness. */
bool world_readiness_is_probed_server_absent(const struct world *world,
                                             const struct probe_params *params);

/* Like probe_health_name(), but returns "disabled" for a disabled probe. */
const char *world_readiness_probe_health_name(const struct world *world,
                                              const struct probe_state *probe);

/* Returns the registry's readiness probe, or NULL if it has none or the probe is disabled. */
const struct probe_state *world_readiness_find_probe(const struct world *world,
                                                     const struct world_registry *registry);

/*
 * Returns the S3 probe that reads the registry's bucket with the registry's credentials. Returns
 * NULL if there is none, or if the readiness probe already covers the bucket.
 */
const struct probe_state *world_readiness_find_bucket_probe(const struct world *world,
                                                            const struct world_registry *registry);

/*
 * Whether the registry has passed its readiness probe since it started. Without such a probe,
 * whether the registry is running.
 */
bool world_readiness_has_passed_probe(const struct world *world,
                                      const struct world_registry *registry);

/*
 * Whether a registry that should run here is down and cannot be started, because regha-launcher has
 * been gone for longer than a restart takes.
 */
bool world_readiness_is_registry_unstartable(const struct world *world,
                                             const struct world_registry *registry,
                                             struct monotime now);

/*
 * Returns the expiry of the certificate that the registry serves, here or else at the VIP, as Unix
 * time, or 0. This node's file counts only if no probe can see the certificate.
 */
int64_t world_readiness_get_certificate_expiry(const struct world *world,
                                               const struct world_registry *registry);

/* Returns that certificate's lifetime in seconds, or 0 if no probe can see the certificate. */
int64_t world_readiness_get_certificate_lifetime(const struct world *world,
                                                 const struct world_registry *registry);

/* Whether the registry serves, but too slowly for its readiness probe to be up. */
bool world_readiness_is_registry_slow(const struct world *world,
                                      const struct world_registry *registry);

/* Whether the local registry's readiness probe keeps timing out while the registry is busy. */
bool world_readiness_is_registry_overloaded(const struct world *world,
                                            const struct world_registry *registry,
                                            struct monotime now);

/* Whether the last attempt to reach a cache's upstream has failed. */
bool world_readiness_is_upstream_down(const struct world *world,
                                      const struct world_registry *registry);

/* Whether the registry is a cache that would not start again, because it has lost its upstream. */
bool world_readiness_awaits_upstream(const struct world *world,
                                     const struct world_registry *registry);

#endif
