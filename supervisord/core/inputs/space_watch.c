/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/space_watch.h"

#include <errno.h>
#include <stdlib.h>

#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/policy/cache/cache.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/world/journal.h"

#define FILE_URL_PREFIX  "file://"
#define PROBE_TIMEOUT_NS (2 * NS_PER_S)
/* The longest that a registry's start waits for root to find Garage's directories. */
#define DISCOVERY_WAIT_NS (10 * NS_PER_S)
/* Pushes could use up this much within the normal interval of one second. */
#define FAST_POLL_HEADROOM_BYTES (UINT64_C(1) << 30)
/* After this many failed measurements, a disk's last level no longer keeps pushes refused. */
#define FAILED_MEASUREMENTS_MAX 30

/* Returns whether the disk must be measured again at once. */
static bool record_measurement(const struct settings_store *store, const struct probe_state *probe,
                               struct world_disk *disk)
{
    const struct free_space_limits limits = {store->reserve_mib, store->warning_percent,
                                             store_kind_get(store->kind)->unusable_percent};
    const struct probe_disk_amount bytes = probe->disk_usage.bytes;
    const bool is_filling = bytes.free < disk->usage.bytes.free;

    if (bytes.total == 0) {
        strbuf_format_message(disk->error, sizeof(disk->error), "%s",
                              probe->outcome == PROBE_OUTCOME_SUCCESS
                                  ? "the file system reports no size"
                                  : probe->text);
        if (probe->streak_length >= FAILED_MEASUREMENTS_MAX)
            disk->verdict.level = FREE_SPACE_UNKNOWN;
        return false;
    }
    disk->error[0] = '\0';
    disk->usage = probe->disk_usage;
    disk->verdict = free_space_evaluate_disk(&limits, &disk->usage, disk->verdict.level);
    return disk->verdict.level < FREE_SPACE_CRITICAL &&
           (is_filling || disk->verdict.is_about_inodes ||
            bytes.free < disk->verdict.refuse_below + FAST_POLL_HEADROOM_BYTES);
}

static void handle_probe_result(void *owner, const struct probe_state *probe, bool health_changed,
                                struct monotime now)
{
    struct core *core = owner;

    (void)health_changed;
    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];

        for (size_t j = 0; j < registry->space.disk_count; j++) {
            struct world_disk *disk = &registry->space.disks[j];
            const enum free_space_level previous_level = disk->verdict.level;

            if (strcmp(disk->path, probe->params.url + strlen(FILE_URL_PREFIX)) != 0)
                continue;
            if (record_measurement(&registry->settings.store, probe, disk))
                probe_set_run_probe_now(core->space_probes, probe->params.name, now);
            core->needs_reconcile |= disk->verdict.level != previous_level;
            core->world.replica.was_space_critical |= disk->verdict.level >= FREE_SPACE_CRITICAL;
        }
    }
}

/* A disk keeps its state while it stays at the same place in the list. */
static void add_disk(struct world_space *space, const char *path)
{
    if (space->disk_count == WORLD_SPACE_DISKS_MAX)
        return;
    struct world_disk *disk = &space->disks[space->disk_count++];
    if (strcmp(disk->path, path) == 0)
        return;
    *disk = (struct world_disk){.verdict.level = FREE_SPACE_UNKNOWN};
    /* A shortened path is also too long for build_probe(), which reports it. */
    strbuf_format_message(disk->path, sizeof(disk->path), "%s", path);
}

static void add_disks(struct world_space *space, const char *paths, size_t size_bytes)
{
    STRING_LIST_FOR_EACH (path, paths, size_bytes)
        add_disk(space, path);
}

static bool has_own_minio(const struct settings *settings, const struct settings_store *store)
{
    return store->is_on_nodes && !settings_is_local_node_witness(settings) &&
           store_kind_get(store->kind)->health_api == STORE_HEALTH_API_MINIO;
}

static void list_disks(struct core *core, struct world_registry *registry, struct monotime now)
{
    const struct settings_store *store = &registry->settings.store;
    const struct garage_toml *garage = &core->world.garage.server.toml;
    struct world_space *space = &registry->space;
    struct minio_server minio = {};

    /* The tools read the server's list quorum from the result, so `store.disks` does not replace it. */
    if (has_own_minio(core->world.settings, store)) {
        if (minio_server_load(&minio) < 0)
            minio = (struct minio_server){};
        inspection_renew(&core->minio_inspection, minio.pid, now);
        core->world.own_server.lacks_dirsync = minio.lacks_dirsync;
    }
    space->disk_count = 0;
    if (!store->needs_disk_discovery) {
        add_disks(space, store->disks, store->disks_bytes);
    } else if (store->kind != STORE_KIND_GARAGE) {
        add_disks(space, minio.drives, minio.drives_bytes);
    } else if (garage->metadata_dir[0] != '\0') {
        for (size_t i = 0; i < garage->data_dir_count; i++)
            if (!garage->data_dirs[i].is_read_only)
                add_disk(space, garage->data_dirs[i].path);
        add_disk(space, garage->metadata_dir);
    }
}

/* Returns false, and sets the disk's error, if its path cannot be probed. */
static bool build_probe(struct world_disk *disk, size_t number, struct probe_params *ret_probe)
{
    *ret_probe = (struct probe_params){.type = PROBE_TYPE_FILE,
                                       .interval_ns = NS_PER_S,
                                       .timeout_ns = PROBE_TIMEOUT_NS,
                                       .rise = 1,
                                       .fall = 1};
    struct strbuf url = strbuf_from_buffer(ret_probe->url, sizeof(ret_probe->url));

    snprintf(ret_probe->name, sizeof(ret_probe->name), "disk%zu", number);
    strbuf_add_strings(&url, FILE_URL_PREFIX, disk->path, NULL);
    if (!url.is_truncated && !probe_request_validate_params(ret_probe))
        return true;
    strbuf_format_message(
        disk->error, sizeof(disk->error),
        "the path is relative, too long, or has a space or a non-ASCII character");
    return false;
}

static int configure_probes(struct core *core, size_t disk_count)
{
    struct probe_params *probes = calloc(disk_count + 1, sizeof(*probes));
    size_t count = 0;
    struct err err;
    int r = probes ? 0 : -ENOMEM;

    if (r == 0 && !core->space_probes)
        r = probe_set_new(core->loop, handle_probe_result, core, &core->space_probes, &err);
    for (size_t i = 0; i < core->world.registry_count && r == 0; i++) {
        struct world_space *space = &core->world.registries[i]->space;

        for (size_t j = 0; j < space->disk_count; j++)
            count += build_probe(&space->disks[j], count, &probes[count]);
    }
    if (r == 0)
        r = probe_set_reconfigure(core->space_probes, probes, count, &err);
    free(probes);
    return r;
}

void space_watch_find_disks(struct core *core, struct monotime now)
{
    size_t disk_count = 0;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        list_disks(core, core->world.registries[i], now);
        disk_count += core->world.registries[i]->space.disk_count;
    }
    /* Unchanged probes keep running. After a lack of memory, the next call tries again. */
    if (disk_count > 0 || core->space_probes)
        (void)configure_probes(core, disk_count);
}

/* A managed cache is on the disks of the first registry. */
static enum free_space_level get_cache_level(const struct world *world,
                                             const struct world_registry *cache)
{
    const struct world_space *space = &world->registries[0]->space;
    enum free_space_level level = FREE_SPACE_UNKNOWN;

    for (size_t i = 0; i < space->disk_count; i++) {
        const enum free_space_level disk_level =
            cache_evaluate_disk(&space->disks[i].verdict, cache->space.level);

        level = MAX(level, disk_level);
    }
    return level;
}

static enum free_space_level get_local_level(const struct world *world,
                                             const struct world_registry *registry)
{
    const struct world_space *space = &registry->space;
    enum free_space_level level = FREE_SPACE_UNKNOWN;

    if (settings_cache_is_managed(&registry->settings.cache))
        return get_cache_level(world, registry);
    if (world->replica.reaction == REPLICA_REACTION_REFUSE_PUSHES &&
        registry->settings.store.kind == STORE_KIND_GARAGE)
        return FREE_SPACE_LOSING_WRITES;
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);
        const char *path = probe->params.registry_config_path;

        if (probe->params.failure_scope == PROBE_FAILURE_SCOPE_SHARED &&
            !registry->settings.store.is_directory &&
            (path[0] == '\0' || strcmp(path, registry->settings.params.config_path) == 0) &&
            probe->lost_write_count >= FREE_SPACE_LOST_WRITES_LIMIT)
            return FREE_SPACE_LOSING_WRITES;
    }
    /* Running uploads may finish, because no registry accepts their manifests. */
    if (world->replica.is_stale && registry->settings.store.kind == STORE_KIND_GARAGE)
        level = FREE_SPACE_FULL;
    for (size_t i = 0; i < space->disk_count; i++)
        level = MAX(level, space->disks[i].verdict.level);
    return level;
}

/* A stale server keeps answering while its node's reghad is stopped. */
static bool is_peer_level_valid(const struct world_node *node, struct monotime now)
{
    return world_node_has_recent_status(node, now) ||
           (node->is_reachable && node->status.replica.is_stale);
}

static void find_worst_level(const struct world *world, struct world_registry *registry,
                             struct monotime now)
{
    struct world_space *space = &registry->space;

    space->level = space->worst_level = get_local_level(world, registry);
    space->worst_node[0] = '\0';
    if (!free_space_applies_peer_level(registry->settings.store.is_directory, space->level))
        return;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, registry->settings.params.name);

        if (node->is_local || !report || !is_peer_level_valid(node, now) ||
            report->space_level <= space->worst_level)
            continue;
        space->worst_level = report->space_level;
        memcpy(space->worst_node, node->settings.name, sizeof(space->worst_node));
    }
}

static void evaluate_registry(struct world *world, struct world_registry *registry,
                              struct monotime now)
{
    const struct registry_status *status = &registry->status;
    struct world_space *space = &registry->space;
    const enum free_space_level previous_level = space->worst_level;

    find_worst_level(world, registry, now);
    /* A pull-through cache takes no pushes, and writes even if it is read-only. */
    if (!registry->settings.is_pull_through_cache)
        free_space_decide(&space->decision, space->worst_level,
                          world->settings->policy.readonly_delay_ns, now);
    if (status->readonly &&
        (status->draining_pid == 0 || status->draining_pid != space->readonly_pid))
        space->readonly_pid = status->pid;
    if (space->worst_level == previous_level ||
        MAX(space->worst_level, previous_level) < FREE_SPACE_LOW)
        return;
    const struct journal_entry entry = {
        WORLD_EVENT_REGISTRY,
        space->worst_level > previous_level ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        registry->settings.params.name, free_space_level_name(previous_level),
        free_space_level_name(space->worst_level)};
    journal_add(world, now, &entry, "free space of the storage on %s",
                space->worst_node[0] != '\0' ? space->worst_node : "this node");
}

void space_watch_evaluate(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count; i++)
        evaluate_registry(&core->world, core->world.registries[i], now);
}

bool space_watch_is_pending(const struct world *world, const struct world_registry *registry,
                            struct monotime now)
{
    const struct world_space *space = &registry->space;
    /* Only Garage would lose the pushes that arrive before its directories are known. */
    bool is_pending = registry->settings.store.needs_disk_discovery &&
                      world->garage.node_count > 0 && !world->garage.has_server &&
                      monotime_since(world->started_at, now) < DISCOVERY_WAIT_NS;

    for (size_t i = 0; i < space->disk_count; i++)
        is_pending |= space->disks[i].usage.bytes.total == 0 && space->disks[i].error[0] == '\0';
    return is_pending;
}

bool space_watch_must_stop_cache(const struct world_registry *registry)
{
    return settings_cache_is_managed(&registry->settings.cache) &&
           registry->space.worst_level >= FREE_SPACE_FULL;
}

bool space_watch_must_end_drain(const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    if (space_watch_must_stop_cache(registry))
        return true;
    return registry->space.decision.ends_uploads &&
           ((status->pid != 0 && !status->readonly) ||
            (status->draining_pid != 0 && status->draining_pid != registry->space.readonly_pid));
}
