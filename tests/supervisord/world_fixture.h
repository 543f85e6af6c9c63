/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_fixture - a sample world of the second of four nodes, for tests of code that displays it,
 * and golden file checks.
 *
 * The fixture mocks the probe set and the settings dump (replace.h), so that tests need no event
 * loop and no files.
 */
#ifndef TESTS_WORLD_FIXTURE_H
#define TESTS_WORLD_FIXTURE_H

#include "supervisord/cluster/request_transport.h"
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
    struct request_counters requests;
    struct world_event events[WORLD_EVENTS_MAX];
};

/*
 * This node is Active for "registry", with a serving registry, and Backup for "storage". Node n3 is
 * unreachable.
 */
void world_fixture_init(struct world_fixture *fixture);

/* A healthy world: every node is reachable and every probe is up. */
void world_fixture_init_healthy(struct world_fixture *fixture);

/* A world with every issue that "show health" can report. */
void world_fixture_init_down(struct world_fixture *fixture);

/* Sets the result that a peer reports for its probe of the registry's virtual address. */
void world_fixture_set_vip_probe(struct world_fixture *fixture, size_t node_index,
                                 enum probe_health health);

/* Gives every node the recent status of a healthy node of this release that could take over. */
void world_fixture_report_healthy_nodes(struct world_fixture *fixture);

/* Adds an issue to the status of a peer, and makes that peer degraded. */
void world_fixture_add_peer_issue(struct world_fixture *fixture, size_t node_index, uint32_t id,
                                  const char *text);

/* Lets a user's pushes of a manifest get this status from the registry, four times in 45 s. */
void world_fixture_add_client_errors(struct world_fixture *fixture, unsigned status,
                                     const char *user);

struct world_event *world_fixture_event(struct world_fixture *fixture, enum world_event_kind kind,
                                        const char *object, const char *text);

/*
 * Fails the test unless `got` is what ../golden/NAME holds, "@VERSION@" standing for the version.
 * With REGHA_WRITE_GOLDEN in the environment the file is written instead: read its difference.
 */
void golden_check(const char *name, const char *got);

/* Like golden_check(), but ignores the order of the sections, each of which begins with `head`. */
void golden_check_parts(const char *name, const char *got, const char *head);

#endif
