/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/host_watch.h"

#include "base/strbuf.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/networks.h"
#include "supervisord/world/journal.h"

#define NETWORK_SCAN_DELAY_NS (50 * NS_PER_MS)
#define EDIT_SCAN_INTERVAL_NS (5 * NS_PER_S)

static bool have_networks_changed(const struct settings *settings)
{
    struct networks *networks;
    struct err err;

    /*
     * The scan is retried at the next network change, or in a second if this node's address is
     * missing.
     */
    if (networks_new(&networks, &err) < 0)
        return false;
    const bool is_different = networks_exclude_vips(networks, settings) == 0 &&
                              networks_hash(networks) != settings->networks_hash;
    networks_free(networks);
    return is_different;
}

static void check_for_network_changes(struct core *core)
{
    core->are_settings_stale |= have_networks_changed(core->world.settings);
}

static void handle_network_scan_timer(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    check_for_network_changes(timer->owner);
}

/* Runs in a child process, because the disk may be slow. */
static int scan_for_edits(void *unused)
{
    (void)unused;
    return settings_applied_has_edits();
}

static void handle_edit_scan_done(void *owner, int status, struct monotime now)
{
    struct world *world = &((struct core *)owner)->world;
    bool has_edits = status == 1;

    for (size_t i = 0; i < world->registry_count; i++)
        has_edits |= world->registries[i]->bundle.differs_from_local_files;
    if (!has_edits || world->shared_config.edited_since.ns == 0)
        world->shared_config.edited_since.ns = has_edits ? now.ns : 0;
}

void host_watch_poll_edits(struct core *core, struct monotime now)
{
    if (!core->world.shared_config.is_enabled || child_job_is_busy(&core->edit_scan) ||
        !monotime_is_deadline_reached(core->next_edit_scan_at, now))
        return;
    /* The report should end soon after the edit does. */
    if (core->world.shared_config.edited_since.ns == 0)
        core->next_edit_scan_at = monotime_add(now, EDIT_SCAN_INTERVAL_NS);
    (void)child_job_start(&core->edit_scan, now);
}

void host_watch_init(struct core *core)
{
    child_job_init(&core->edit_scan, core->loop, "edits");
    core->edit_scan.run = scan_for_edits;
    core->edit_scan.on_done = handle_edit_scan_done;
    core->edit_scan.argument = core;
    core->edit_scan.timeout_ns = EDIT_SCAN_INTERVAL_NS;
    loop_timer_init(&core->network_scan_timer, "networks of this host", handle_network_scan_timer,
                    core);
}

void host_watch_fini(struct core *core)
{
    child_job_fini(&core->edit_scan);
    loop_timer_cancel(core->loop, &core->network_scan_timer);
}

void host_watch_schedule_network_scan(struct core *core, struct monotime now)
{
    (void)loop_timer_set(core->loop, &core->network_scan_timer,
                         monotime_add(now, NETWORK_SCAN_DELAY_NS));
}

void host_watch_poll_missing_address(struct core *core)
{
    if (core->world.settings->is_own_address_missing)
        check_for_network_changes(core);
}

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

void host_watch_poll_other_vrrp_daemon(struct core *core, struct monotime now)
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
