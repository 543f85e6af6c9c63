/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_fixture - a world as it may be on the second of four nodes, for tests of those who show
 * it; and golden files.
 *
 * Its probe set and its dump of the settings replace the real ones (replace.h), so that no loop and
 * no file is needed.
 */
#ifndef TESTS_WORLD_FIXTURE_H
#define TESTS_WORLD_FIXTURE_H

#include "supervisord/cluster/requests.h"
#include "supervisord/world/event.h"
#include "supervisord/world/world.h"

#define WORLD_FIXTURE_PROBES 4

struct probe_set {
    size_t count;
    struct probe_state states[WORLD_FIXTURE_PROBES];
    struct histogram lateness;
};

struct world_fixture {
    struct world world;
    struct monotime now;
    struct settings settings;
    struct settings_node nodes[4];
    struct world_router routers[2];
    struct world_registry registries[1];
    struct world_node peers[4];
    struct world_router *router_pointers[2];
    struct world_registry *registry_pointers[1];
    struct world_node *peer_pointers[4];
    struct probe_set probes;
    struct requests_counters requests;
    struct world_event events[WORLD_EVENTS];
};

/* Active for "registry" with a serving registry, Backup for "storage"; node n3 silent. */
void world_fixture_init(struct world_fixture *fixture);

/* Nothing wrong: every node seen, every probe up. */
void world_fixture_init_healthy(struct world_fixture *fixture);

/* Everything wrong that show health knows of. */
void world_fixture_init_down(struct world_fixture *fixture);

/* Node `at` has asked the registry at its virtual address, and tells how that went. */
void world_fixture_set_vip_probe(struct world_fixture *fixture, size_t node_index,
                                 enum probe_health health);

struct world_event *world_fixture_event(struct world_fixture *fixture, enum world_event_kind kind,
                                        const char *object, const char *text);

/*
 * Fails the test unless `got` is what ../golden/NAME holds, "@VERSION@" standing for the version.
 * With REGHA_WRITE_GOLDEN in the environment the file is written instead: read its difference.
 */
void golden_check(const char *name, const char *got);

/* The same for parts that begin with `head` each: in which order they come means nothing. */
void golden_check_parts(const char *name, const char *got, const char *head);

#endif
