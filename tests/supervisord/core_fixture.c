/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/core_fixture.h"

#include <errno.h>
#include <string.h>

#include "supervisord/bundle/publish.h"
#include "supervisord/core/handover/handover.h"
#include "supervisord/core/state/launcher.h"
#include "tests/supervisord/replace.h"

REPLACE(core_reload_config);
REPLACE(core_check_config);
REPLACE(core_handover_begin);
REPLACE(maintenance_query_start);
REPLACE(launcher_request_config_reread);
REPLACE(bundle_publish_begin);
REPLACE(bundle_publish_resume_after_lost_votes);
REPLACE(bundle_publish_write_diff);
REPLACE(request_transport_send);

struct core_fixture core_fixture;

void core_fixture_init(void)
{
    core_fixture = (struct core_fixture){.result = 0};
    world_fixture_init(&core_fixture.world);
    core_fixture.core.world = core_fixture.world.world;
}

void core_fixture_make_peers_eligible(void)
{
    const uint8_t vrid = core_fixture.world.routers[0].settings.params.vrid;

    for (size_t i = 0; i < core_fixture.core.world.node_count; i++) {
        struct world_node *node = &core_fixture.world.peers[i];

        node->status.routers[vrid].flags = PEER_STATUS_MAY_BECOME_ACTIVE;
        node->status_received_at = core_fixture.world.now;
    }
}

int __wrap_core_reload_config(struct core *core, struct monotime now, struct err *err)
{
    (void)core;
    (void)now;
    core_fixture.reloads++;
    return core_fixture.result < 0 ? err_set(err, -core_fixture.result, "the file has a mistake")
                                   : 0;
}

int __wrap_core_check_config(struct core *core, FILE *out)
{
    (void)core;
    core_fixture.checks++;
    if (core_fixture.result < 0)
        fprintf(out, "regha.conf:3: metrics.prot: unknown, the nearest key is port\n");
    return core_fixture.result;
}

int __wrap_core_handover_begin(struct core *core, struct world_router *router,
                               const struct core_handover_request *order, struct monotime now,
                               struct err *err)
{
    (void)core;
    (void)err;
    core_fixture.handovers++;
    router->handover = (struct handover){.phase = HANDOVER_PREPARING,
                                         .successor_node = order->target_node,
                                         .started_at = now,
                                         .is_forced = order->is_forced};
    return 0;
}

void __wrap_maintenance_query_start(struct maintenance_query *query, const struct world *world,
                                    struct monotime now)
{
    (void)query;
    (void)world;
    (void)now;
    core_fixture.core.world.storage_maintenance_check.kind = STORAGE_MAINTENANCE_PENDING;
}

int __wrap_launcher_request_config_reread(struct core *core, struct world_registry *registry,
                                          uint32_t *ret_serial, struct err *err)
{
    (void)core;
    (void)registry;
    if (core_fixture.result < 0)
        return err_set(err, -core_fixture.result, "regha-launcher, which reads the files, is away");
    *ret_serial = ++core_fixture.read_serial;
    return 0;
}

int __wrap_bundle_publish_begin(struct world_registry *registry, enum bundle_publish_cause cause,
                                uid_t uid, struct err *err)
{
    (void)cause;
    (void)uid;
    if (core_fixture.published++ > 0)
        return err_set(err, EALREADY, "generation 7 is current, and the same");
    registry->bundle.publish_attempt =
        (struct world_bundle_publish_attempt){.is_running = true, .generation = 7};
    return 0;
}

int __wrap_bundle_publish_resume_after_lost_votes(struct world_registry *registry, uid_t uid,
                                                  struct err *err)
{
    (void)registry;
    (void)uid;
    return core_fixture.result < 0 ? err_set(err, -core_fixture.result, "this node votes already")
                                   : 0;
}

int __wrap_bundle_publish_write_diff(const struct world_registry *registry, FILE *out,
                                     struct err *err)
{
    (void)registry;
    (void)err;
    core_fixture.diffs++;
    fprintf(out, "~ configuration: 7 bytes, were 5\n");
    return 0;
}

int __wrap_request_transport_send(struct request_transport *requests,
                                  const struct outgoing_request *request)
{
    (void)requests;
    core_fixture.requests_sent++;
    core_fixture.last_request = *request;
    snprintf(core_fixture.request_body, sizeof(core_fixture.request_body), "%.*s",
             (int)request->body_bytes, (const char *)request->body);
    return core_fixture.result;
}

void core_fixture_reply(int32_t result, const char *text)
{
    const struct request_reply reply = {.node = core_fixture.last_request.node,
                                        .result = result,
                                        .body = (const uint8_t *)text,
                                        .body_bytes = strlen(text)};

    core_fixture.last_request.on_reply(core_fixture.last_request.owner, &reply,
                                       core_fixture.world.now);
}
