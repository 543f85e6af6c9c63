/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/start_options.h"

#include <string.h>

#include "supervisord/core/lb/ports.h"
#include "supervisord/world/journal.h"

/* Without load balancing the cache is harmless until gc runs, so an upgrade restarts nothing. */
static bool is_cache_option_outdated(const struct world_registry *registry)
{
    const struct settings_registry *settings = &registry->settings;

    return registry->status.disable_descriptor_cache != settings->is_cache_disabled &&
           (settings->is_load_balanced || !settings->is_cache_disabled);
}

/* A process with another bundle gets the option with the restart for the active one. */
static bool is_redirect_option_outdated(const struct world_registry *registry)
{
    const struct world_bundle *bundle = &registry->bundle;
    const bool runs_active_bundle =
        bundle->digest[0] == '\0' ||
        strcmp(bundle->redirects_digest, registry->status.running_config_digest) == 0;

    return bundle->is_startup_bundle_known && runs_active_bundle &&
           registry->drain_status.pid == registry->status.pid &&
           registry->drain_status.can_disable_redirects &&
           registry->drain_status.disable_redirects != bundle->must_disable_redirects;
}

void start_options_track_cache_use(struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    if (!registry->has_launcher_status || !registry->settings.is_config_parsed)
        return;
    if (status->pid != 0 && registry->settings.is_cache_disabled &&
        !status->disable_descriptor_cache)
        registry->cache_user_pid = status->pid;
    /* The launcher does not report the options of a draining process. */
    const bool may_drain_with_cache = registry->is_cache_use_known
                                          ? registry->may_use_cache
                                          : registry->settings.is_cache_disabled;
    registry->may_use_cache = (status->pid != 0 && status->pid == registry->cache_user_pid) ||
                              (status->draining_pid != 0 && may_drain_with_cache);
    registry->must_stop_using_cache &= registry->may_use_cache;
    registry->is_cache_use_known = true;
}

/* Returns the purpose of a restart for the log, or NULL if the registry needs none now. */
static const char *find_restart_purpose(const struct world *world,
                                        const struct world_registry *registry, struct monotime now)
{
    const struct settings_registry *settings = &registry->settings;
    const struct registry_drain_status *drain = &registry->drain_status;
    const bool is_drain_status_current = drain->pid == registry->status.pid;

    if (is_drain_status_current && drain->lacks_debug_server)
        return "to turn the debug server on again";
    if (registry->must_stop_using_cache && registry->status.pid == registry->cache_user_pid)
        return "to turn the blob descriptor cache off";
    if (is_cache_option_outdated(registry) && !lb_ports_have_recent_traffic(world, registry, now))
        return settings->is_cache_disabled ? "to turn the blob descriptor cache off"
                                           : "to turn the blob descriptor cache on";
    if (is_redirect_option_outdated(registry) &&
        !lb_ports_have_recent_traffic(world, registry, now))
        return registry->bundle.must_disable_redirects ? "to turn redirects to plain HTTP off"
                                                       : "to turn redirects on";
    return NULL;
}

static bool may_need_restart(const struct world_registry *registry)
{
    return is_cache_option_outdated(registry) || registry->must_stop_using_cache ||
           is_redirect_option_outdated(registry) || registry->drain_status.lacks_debug_server;
}

void start_options_restart_if_outdated(struct core *core, struct world_registry *registry,
                                       struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO,
                                        registry->settings.params.name, "", "restarted"};

    if (!registry->has_launcher_status || !registry->should_run ||
        !registry->settings.is_config_parsed || registry->status.state != REGISTRY_RUNNING ||
        registry->status.pid == registry->outdated_options_pid || !may_need_restart(registry) ||
        operator_is_paused(&core->world.overrides, core->world.wall_ns))
        return;
    const char *purpose = find_restart_purpose(&core->world, registry, now);
    if (purpose == NULL) {
        core_schedule_evaluation(core, monotime_add(now, NS_PER_S));
        return;
    }
    registry->outdated_options_pid = registry->status.pid;
    world_plan_registry_restart(registry, now);
    journal_add(&core->world, now, &entry, "restarted %s", purpose);
}
