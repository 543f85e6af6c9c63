/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/operator.h"

#include <errno.h>
#include <string.h>

#include "base/os/directory_lock.h"
#include "base/wall_clock.h"
#include "supervisord/world/journal.h"

static void handle_save_result(void *owner, int result, struct monotime now)
{
    struct core *core = owner;
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_ERR, "", "",
                                        "not kept"};

    core->world.has_unsaved_overrides = result < 0;
    core->world.are_saved_overrides_lost &= result < 0;
    if (result < 0)
        journal_add(&core->world, now, &entry,
                    "cannot save the operator overrides to %s: %s; retrying, "
                    "because a restart would lose them",
                    core->override_file.path, strerror(-result));
}

static void save_overrides(struct core *core, struct monotime now)
{
    core->needs_reconcile = true;
    if (!core->override_file.loop)
        return;
    core->world.has_unsaved_overrides = true;
    override_file_schedule_write(&core->override_file, &core->world.overrides, now);
}

void core_operator_load_overrides(struct core *core, const char *path)
{
    struct world *world = &core->world;
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_ERR, "", "", ""};
    struct err err;

    if (!path)
        return;
    override_file_init(&core->override_file, core->loop, path);
    core->override_file.on_done = handle_save_result;
    core->override_file.owner = core;
    const bool must_save_again = directory_lock_is_held(core->override_file.dir);
    world->are_saved_overrides_lost = override_file_read(path, &world->overrides, &err) < 0;
    if (world->are_saved_overrides_lost)
        journal_add(world, monotime_now(), &entry,
                    "the saved operator overrides are lost, so this node starts in mode ready: %s",
                    err.text);
    /* An operator mode that was set only until the next restart of reghad ends now. */
    if (world->overrides.mode_is_transient)
        world->overrides.mode = OPERATOR_MODE_READY;
    world->overrides.mode_is_transient = false;
    /* Only an operator's command may replace an unreadable file, which health reports until then. */
    if (must_save_again && !world->are_saved_overrides_lost) {
        world->has_unsaved_overrides = true;
        override_file_schedule_rewrite(&core->override_file, &world->overrides, monotime_now());
    }
}

void core_operator_handle_clock_jump(struct core *core, int64_t wall_ns, struct monotime now)
{
    struct operator_overrides *overrides = &core->world.overrides;
    const int64_t wall_offset_ns = wall_ns - now.ns,
                  clock_jump_ns = wall_offset_ns - core->wall_clock_offset_ns;
    const bool has_clock_jumped = core->wall_clock_offset_ns != 0 &&
                                  (clock_jump_ns >= NS_PER_S || clock_jump_ns <= -NS_PER_S);

    core->wall_clock_offset_ns = wall_offset_ns;
    if (!has_clock_jumped || !operator_is_paused(overrides, wall_ns - clock_jump_ns) ||
        overrides->paused_until_wall_ns == OPERATOR_PAUSE_FOREVER)
        return;
    overrides->paused_until_wall_ns += clock_jump_ns;
    save_overrides(core, now);
}

void core_operator_fini(struct core *core)
{
    override_file_fini(&core->override_file);
}

void core_operator_set_mode(struct core *core, enum operator_mode mode, uid_t uid, unsigned flags,
                            struct monotime now)
{
    struct operator_overrides *overrides = &core->world.overrides;
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_INFO, "",
                                        operator_mode_name(overrides->mode),
                                        operator_mode_name(mode)};

    core->world.is_override_forced = flags & CORE_OPERATOR_MODE_FORCED;
    overrides->mode_is_transient =
        (flags & CORE_OPERATOR_MODE_UNTIL_RESTART) && mode != OPERATOR_MODE_READY;
    overrides->mode = mode;
    overrides->mode_set_at_wall_ns = wall_clock_ns();
    overrides->mode_set_by_uid = uid;
    /*
     * A forced handover pins a virtual router to this node regardless of health. Setting an
     * operator mode ends that.
     */
    for (size_t i = 0; i < core->world.router_count; i++)
        core->world.routers[i]->pinned_until = (struct monotime){0};
    journal_add(&core->world, now, &entry, "requested by uid %u%s", (unsigned)uid,
                flags & CORE_OPERATOR_MODE_FORCED ? ", forced" : "");
    save_overrides(core, now);
}

void core_operator_set_pause_deadline(struct core *core, int64_t until_wall_ns, uid_t uid,
                                      struct monotime now)
{
    struct operator_overrides *overrides = &core->world.overrides;
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_INFO, "", "",
                                        until_wall_ns != 0 ? "paused" : "resumed"};

    overrides->paused_until_wall_ns = until_wall_ns;
    overrides->paused_at_wall_ns = wall_clock_ns();
    overrides->paused_by_uid = uid;
    journal_add(&core->world, now, &entry, "requested by uid %u", (unsigned)uid);
    save_overrides(core, now);
}

static struct operator_registry_override *
get_or_add_registry_override(struct core *core, const char *name, uid_t uid, struct err *err)
{
    if (!world_find_registry(&core->world, name)) {
        err_set(err, ENOENT, "there is no registry \"%s\"", name);
        return NULL;
    }
    struct operator_registry_override *registry =
        operator_add_registry_override(&core->world.overrides, name);
    if (!registry) {
        err_set(err, ENOSPC, "too many registries have operator overrides (limit %d)",
                OPERATOR_REGISTRY_OVERRIDES_MAX);
        return NULL;
    }
    registry->set_at_wall_ns = wall_clock_ns();
    registry->set_by_uid = uid;
    return registry;
}

static void log_action_and_save_overrides(struct core *core, const char *name, const char *action,
                                          uid_t uid)
{
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_INFO, name, "",
                                        action};
    const struct monotime now = monotime_now();

    journal_add(&core->world, now, &entry, "requested by uid %u", (unsigned)uid);
    operator_prune_overrides(&core->world.overrides);
    save_overrides(core, now);
}

int core_operator_set_start_stop_override(struct core *core, const char *name,
                                          enum operator_run_override run_override, uid_t uid,
                                          struct err *err)
{
    struct operator_registry_override *registry =
        get_or_add_registry_override(core, name, uid, err);

    if (!registry)
        return -ENOENT;
    registry->run_override = run_override;
    log_action_and_save_overrides(
        core, name, run_override == OPERATOR_RUN_OVERRIDE_STOP ? "stop" : "start", uid);
    return 0;
}

int core_operator_set_readonly_override(struct core *core, const char *name,
                                        enum operator_write_override write_override, uid_t uid,
                                        struct err *err)
{
    static const char *const action_names[] = {"as the store is", "readonly", "readwrite"};
    struct operator_registry_override *registry =
        get_or_add_registry_override(core, name, uid, err);

    if (!registry)
        return -ENOENT;
    registry->write_override = write_override;
    log_action_and_save_overrides(core, name, action_names[write_override], uid);
    return 0;
}

int core_operator_set_probe_enabled(struct core *core, const char *name, bool enabled, uid_t uid,
                                    struct err *err)
{
    struct operator_overrides *overrides = &core->world.overrides;
    struct operator_probe_override probe_override = {.disabled_at_wall_ns = wall_clock_ns(),
                                                     .disabled_by_uid = uid};

    /* A disabled probe can be enabled even if it is no longer configured. */
    if (!probe_set_find_state(core->world.probes, name) &&
        (!enabled || !operator_probe_override(overrides, name)))
        return err_set(err, ENOENT, "there is no probe \"%s\"; see reghactl show probes", name);
    snprintf(probe_override.name, sizeof(probe_override.name), "%s", name);
    if (enabled)
        operator_enable_probe(overrides, name);
    else if (!operator_disable_probe(overrides, &probe_override))
        return err_set(err, ENOSPC, "too many probes are disabled (limit %d)",
                       OPERATOR_DISABLED_PROBES_MAX);
    log_action_and_save_overrides(core, name, enabled ? "probe enabled" : "probe disabled", uid);
    return 0;
}

void core_operator_clear_registry_failures(struct core *core, const char *name, uid_t uid)
{
    const struct journal_entry entry = {WORLD_EVENT_OPERATOR_OVERRIDE, LOG_LEVEL_INFO,
                                        name ? name : "", "", "failures cleared"};
    const struct monotime now = monotime_now();

    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        if (!registry->tracked_router ||
            (name && strcmp(name, registry->settings.params.name) != 0))
            continue;
        failover_clear_registry_failure(
            &registry->tracked_router->group_leader->eligibility_history,
            &registry->recovery_attempts, now);
        yield_clear(&registry->tracked_router->group_leader->yield);
        registry->failed_at = (struct monotime){0};
        /* Restart the registry if the launcher has stopped retrying it. */
        registry->restart_serial += registry->status.state == REGISTRY_FAILED;
    }
    journal_add(&core->world, now, &entry, "requested by uid %u", (unsigned)uid);
    core->needs_reconcile = true;
}

void core_operator_clear_readonly_override(struct core *core, const char *name, struct monotime now)
{
    struct operator_registry_override *registry =
        operator_add_registry_override(&core->world.overrides, name);

    if (!registry)
        return;
    registry->write_override = OPERATOR_WRITE_OVERRIDE_AUTO;
    operator_prune_overrides(&core->world.overrides);
    save_overrides(core, now);
}

int core_operator_restart_registry(struct core *core, const char *name, struct err *err)
{
    const struct journal_entry entry = {WORLD_EVENT_REGISTRY, LOG_LEVEL_INFO, name, "",
                                        "restarted"};

    struct world_registry *registry = world_find_registry(&core->world, name);

    if (!registry)
        return err_set(err, ENOENT, "there is no registry \"%s\"", name);
    journal_add(&core->world, monotime_now(), &entry, "an operator requested the restart");
    if (registry->status.pid != 0)
        world_plan_registry_restart(registry, monotime_now());
    else
        registry->restart_serial++;
    core->needs_reconcile = true;
    return 0;
}
