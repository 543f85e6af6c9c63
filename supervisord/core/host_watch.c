/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/host_watch.h"

#include "supervisord/settings/applied.h"
#include "supervisord/settings/networks.h"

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
