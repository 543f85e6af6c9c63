/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/other_vrrp_daemon.h"

#include "base/strbuf.h"
#include "supervisord/world/journal.h"

#define VRID_LIST_BYTES 160

/* Formats the configured VRIDs that the other VRRP daemon also uses, for example "51 52". */
static const char *format_conflicting_vrids(const struct world *world, char text[VRID_LIST_BYTES])
{
    struct strbuf list = strbuf_from_buffer(text, VRID_LIST_BYTES);
    uint8_t previous_vrid = 0;

    for (size_t i = 0; i < world->router_count && list.length + 8 < VRID_LIST_BYTES; i++) {
        const struct vrrp_params *const params = &world->routers[i]->settings.params;
        if (params->vrid == previous_vrid ||
            !keepalived_other_daemon_uses_vrid(&world->other_vrrp_daemon, params))
            continue;
        /* The IPv4 and IPv6 routers of a dual-stack pair have the same VRID; list it once. */
        previous_vrid = params->vrid;
        strbuf_add_item(&list, " ", "%u", params->vrid);
    }
    return text;
}

void other_vrrp_daemon_poll(struct core *core, struct monotime now)
{
    const struct keepalived_other_vrrp_daemon *const other_daemon = &core->world.other_vrrp_daemon;
    char vrids[VRID_LIST_BYTES];

    if (!keepalived_other_daemon_poll(&core->world.other_vrrp_daemon))
        return;
    const char *const conflicting_vrids = format_conflicting_vrids(&core->world, vrids);
    const struct journal_entry entry = {
        WORLD_EVENT_PROCESS, other_daemon->is_running ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        "keepalived", other_daemon->is_running ? "" : "runs here",
        other_daemon->is_running ? "runs here" : "gone"};

    if (!other_daemon->is_running)
        journal_add(&core->world, now, &entry,
                    "keepalived has stopped, so regha can use its VRIDs");
    else if (!other_daemon->has_vrids)
        journal_add(
            &core->world, now, &entry,
            "another VRRP daemon is running, and " KEEPALIVED_CONF
            " is unreadable; if both use the same VRID, two nodes can be Active (split brain)");
    else if (conflicting_vrids[0] != '\0')
        journal_add(&core->world, now, &entry,
                    "keepalived uses VRID %s, so regha stays out of that election on this node",
                    conflicting_vrids);
    else
        journal_add(&core->world, now, &entry, "keepalived uses none of regha's VRIDs");
}
