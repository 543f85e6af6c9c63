/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/host_watch.h"

#include "supervisord/settings/networks.h"

#define NETWORK_SCAN_DELAY_NS (50 * NS_PER_MS)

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

void host_watch_init(struct core *core)
{
    loop_timer_init(&core->network_scan_timer, "networks of this host", handle_network_scan_timer,
                    core);
}

void host_watch_fini(struct core *core)
{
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
