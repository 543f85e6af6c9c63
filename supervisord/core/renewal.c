/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/renewal.h"

#include <fcntl.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/world/readiness.h"

#define FIRST_RETRY_NS (5 * NS_PER_S)

void core_renewal_request_if_expired(struct core *core, struct monotime now)
{
    const struct world *world = &core->world;
    bool has_expired = false;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];
        const int64_t expiry_s = world_readiness_get_certificate_expiry(world, registry);

        has_expired |=
            expiry_s != 0 && expiry_s < world->wall_ns / NS_PER_S &&
            (!registry->tracked_router || registry->tracked_router->status.state == VRRP_ACTIVE);
    }
    /* The delay is never reset, because a renewal that is rolled back would repeat without pause. */
    if (has_expired && !bundle_publish_is_waiting_for_nodes(world) &&
        monotime_since(core->renewal_requested_at, now) >= core->renewal_retry_ns) {
        const int fd =
            open(PROCESS_RENEWAL_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);

        cleanup_close(&fd);
        core->renewal_requested_at = now;
        core->renewal_retry_ns = MIN(2 * core->renewal_retry_ns + FIRST_RETRY_NS, NS_PER_HOUR);
    }
}
