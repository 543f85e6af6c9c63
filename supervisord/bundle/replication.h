/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replication - replicates each registry's configuration by majority agreement among the nodes.
 *
 * A bundle is everything that determines a registry's behavior: its configuration, the files
 * referenced there, its arguments and its environment (base/bundle.h). The bundles of a registry
 * are numbered by generation. An operator publishes a bundle with a command, which rereads the
 * files. With "publish when-all-agree", a bundle is also published once all nodes have had the same
 * new files for 20 s. Files overruled by a rollback do not count as new.
 *
 * The publishing node offers the bundle to all nodes. Each node saves its vote to disk before it
 * replies, and a majority of votes makes the generation current. All registries then start with
 * that bundle, or are restarted once, regardless of their node's local files. A failover therefore
 * never changes what clients see, and a file edited on only one node does no harm. If the registry
 * does not work with a new bundle, the previous bundle is published again (policy/bundle_trial).
 * Without a cluster key, a disk or other nodes, registries still run, with the last known bundle or
 * their local files.
 *
 * `struct agreement` holds this node's state for one registry and is owned by struct
 * world_registry. `struct bundle_replication` holds the state common to all registries and is owned
 * by core/.
 *
 *     replication  runs the consensus steps, sends requests    called by core
 *     shared       the generations of the shared configuration
 *     publish      operator commands                           called by commands
 *     status       fills struct world_bundle                   read by console
 *     rollback     detects a failing bundle and rolls it back
 *     server       handles requests from other nodes
 *     agreement    the state, and saving and loading it
 *     store (files), message (wire format), buffer (content)
 *
 * Each module calls only those below it. File changes, saves, replies, offers and commands update
 * an agreement and set needs_evaluation. At the end of the event loop iteration,
 * bundle_replication_evaluate() executes the steps from policy/bundle_step for each such agreement.
 * No code therefore acts on state that a nested call has changed.
 *
 * A timer polls the other nodes for their reports and marks all agreements for evaluation. It runs
 * every 3 s while all nodes agree, every second during a change, and more often while no majority
 * is reachable.
 */
#ifndef SUPERVISORD_BUNDLE_REPLICATION_H
#define SUPERVISORD_BUNDLE_REPLICATION_H

#include "base/ipc/channel.h"
#include "supervisord/cluster/request_transport.h"
#include "supervisord/settings/registry_cache.h"
#include "supervisord/world/world.h"

struct bundle_replication;

/*
 * Returns NULL if out of memory. The caller must pass bundle requests from other nodes
 * (REQUESTS_BUNDLE_*) to bundle_server_handle_request().
 */
struct bundle_replication *bundle_replication_new(struct loop *loop, struct world *world,
                                                  struct request_transport *request_transport,
                                                  struct registry_cache *registry_cache);
/* Accepts NULL. Agreements are freed with their registries. */
void bundle_replication_free(struct bundle_replication *replication);

/* Call after the settings have changed, or the cluster key was added or removed. */
void bundle_replication_apply_settings(struct bundle_replication *replication, bool has_cluster_key,
                                       struct monotime now);

/*
 * Receives the snapshot of a registry's local configuration files from regha-launcher. The caller
 * keeps ownership of `fd`.
 */
void bundle_replication_handle_local_files(struct world_registry *registry,
                                           const struct registry_bundle_info *snapshot, int fd);

/* Call when regha-launcher has reported whether the active bundle needs a restart. */
void bundle_replication_request_evaluation(struct world_registry *registry);

struct bundle_replication_changes {
    /*
     * The desired state must be sent to regha-launcher again, because a registry's bundle has
     * changed or the registry must be restarted.
     */
    bool must_resend_desired_state;
    /*
     * A registry's listen address or storage has changed, so the defaults that are computed from
     * them must be recomputed.
     */
    bool must_recompute_default_settings;
};

/*
 * Runs the pending consensus steps (save, vote, commit and so on) of every registry whose state has
 * changed.
 */
struct bundle_replication_changes
bundle_replication_evaluate(struct bundle_replication *replication, struct monotime now);

/*
 * Sends regha-launcher the configuration bundle that the registry should run with. Returns 0, also
 * if there is no such bundle, or a negative errno.
 */
int bundle_replication_send_to_launcher(const struct world_registry *registry,
                                        struct channel_client *launcher);

#endif
