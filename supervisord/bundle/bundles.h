/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundles - which configuration each registry runs, agreed on by a majority of the nodes.
 *
 * A bundle is all that decides how a registry behaves: its configuration, the files that this
 * names, arguments and environment (base/bundle.h). Nodes number the bundles of a registry by
 * generation. One is published by a command, for which the files are read anew, or by itself when
 * all nodes have had the same new files for 20 s (publish when-all-agree). Files that a rollback
 * overruled are not new.
 *
 * The node that publishes offers the bundle to all nodes. Each writes its vote to its disk before
 * it answers, and with a majority of votes the generation is current. It is then in force
 * everywhere: registries start with it and are restarted for it, once, whatever the files on their
 * node say. So a failover never changes what clients see, and a file that was edited on one node
 * only harms nobody. With a mistake on all nodes the registry does not serve, and the former bundle
 * is published again (policy/bundle_trial). Without a key, a disk or other nodes registries run all the same, with the
 * last bundle known or their own files.
 *
 * `struct agreement` has all that this node knows about one registry. It belongs to the registry's
 * object in the world and lives as long. `struct bundles` has what all of them share, and belongs
 * to core.
 *
 *     bundles         opens, judges, and does what follows        called by core
 *     bundle_publish  what people ask for                         called by commands
 *     bundle_show     fills struct world_bundle                   read by console
 *     bundle_return   whether a new bundle serves here, and the way back
 *     bundle_ask      questions to other nodes and their answers
 *     bundle_answer   questions of other nodes
 *     agreement       the data, and its way to the disk and back
 *     bundle_store    files     bundle_message  requests     blob  bytes
 *
 * Each calls only what is below it. Files, the disk, answers, offers and people change the data of
 * an agreement and set is_awake. At the end of the pass core calls bundles_judge(), which asks
 * policy/bundle_step for the next step of each that is awake, does it, and asks again until there
 * is none. Nobody acts on data that a call in between has changed.
 *
 * A timer asks the other nodes for their reports and wakes all agreements: each 3 s while all say
 * the same, each second while something is under way, and more often while no majority is heard.
 */
#ifndef SUPERVISORD_BUNDLES_H
#define SUPERVISORD_BUNDLES_H

#include "base/ipc/channel.h"
#include "supervisord/cluster/requests.h"
#include "supervisord/settings/facts.h"
#include "supervisord/world/world.h"

struct bundles;

/* NULL without memory. Requests of the types REQUESTS_BUNDLE_* go to bundle_answer_call(). */
struct bundles *bundles_new(struct loop *loop, struct world *world, struct requests *requests,
                            struct facts *facts);
void bundles_free(struct bundles *bundles); /* NULL is fine; agreements end with their registries */

/* The settings are new, or there is a cluster key now or none any more. */
void bundles_apply(struct bundles *bundles, bool has_key, struct monotime now);

/* The launcher read the files of a registry; `fd` stays the caller's. */
void bundles_capture(struct world_registry *registry, const struct registry_bundle *capture,
                     int fd);

struct bundles_changes {
    bool goals; /* what a registry is to run with, or that it is to be restarted */
    bool facts; /* where a registry listens and stores: the settings are to be completed again */
};

/* Do all that follows from what was changed since the last call. */
struct bundles_changes bundles_evaluate(struct bundles *bundles, struct monotime now);

/* Give the launcher the bundle that the registry starts with. 0, also if it has none; or -errno. */
int bundles_send(const struct world_registry *registry, struct channel_client *launcher);

#endif
