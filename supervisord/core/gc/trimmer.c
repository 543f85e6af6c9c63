/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/trimmer.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/gc/precondition.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/policy/cache/cache.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/readiness.h"

#define SILENCE_TIMEOUT_NS (2 * NS_PER_MINUTE)

struct gc_trimmer {
    struct core *core;
    struct loop_io io; /* Its descriptor is -1 between runs. */
    char registry_name[REGISTRY_NAME_BYTES];
    struct monotime last_message_at;
    bool is_halving;
};

static void record_run(struct world *world, struct world_registry *registry,
                       const struct gc_report *report, struct monotime now)
{
    struct world_cache *cache = &registry->cache;
    const bool has_failed = report->phase == GC_PHASE_FAILED;
    const struct journal_entry entry = {
        WORLD_EVENT_GC, has_failed ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        registry->settings.params.name, "", gc_message_phase_name(report->phase)};
    char summary[WORLD_GC_SUMMARY_BYTES];

    if (report->deleted.blobs > 0 || (has_failed && cache->error[0] == '\0'))
        journal_add(world, now, &entry, "%s",
                    world_gc_format_summary(&(struct world_gc){.report = *report}, summary));
    world_gc_record_cache_size(cache, report, world->wall_ns);
    memcpy(cache->error, report->reason, sizeof(cache->error));
    cache->checked_at = now;
    registry->gc.freed_bytes += report->deleted.bytes;
    registry->gc.removed_tag_count += report->removed_tag_count;
    if (has_failed)
        return;
    registry->gc.cluster_success_wall_ns = registry->gc.last_success_wall_ns = world->wall_ns;
    registry->gc.lag.completed_ns = world->wall_ns;
}

static void finish(struct gc_trimmer *trimmer, struct gc_report *report, struct monotime now)
{
    struct world *world = &trimmer->core->world;
    struct world_registry *registry = world_find_registry(world, trimmer->registry_name);

    loop_io_close(trimmer->core->loop, &trimmer->io);
    display_sanitize_text(report->reason);
    if (registry && trimmer->is_halving && report->deleted.blobs > 0)
        registry->cache.halved_at = now;
    if (registry)
        record_run(world, registry, report, now);
}

static void fail(struct gc_trimmer *trimmer, const char *reason, struct monotime now)
{
    struct gc_report report = {.phase = GC_PHASE_FAILED};

    strbuf_format_message(report.reason, sizeof(report.reason), "%s", reason);
    finish(trimmer, &report, now);
}

static void answer(const struct gc_trimmer *trimmer, const struct gc_request *request,
                   struct monotime now)
{
    const struct world *world = &trimmer->core->world;
    const struct world_registry *registry = world_find_registry(world, trimmer->registry_name);
    struct err err = {"the cache is no longer configured"};
    struct gc_reply reply = {""};
    int r = registry && settings_cache_is_managed(&registry->settings.cache) ? 0 : -ENOENT;

    if (r == 0 && request->kind == GC_REQUEST_CHECK_REPLICAS)
        r = gc_precondition_check_replicas(world, registry, now, &err);
    if (r < 0)
        memcpy(reply.refusal_reason, err.text, sizeof(reply.refusal_reason));
    /* The collector aborts if it gets no reply. */
    (void)gc_message_send(trimmer->io.fd, &gc_message_reply_layout, &reply);
}

static void handle_message(struct loop_io *io, unsigned events, struct monotime now)
{
    struct gc_trimmer *trimmer = io->owner;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    struct gc_report report;
    struct gc_request request;
    const ssize_t length = recv(io->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

    (void)events;
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    trimmer->last_message_at = now;
    if (length <= 0)
        fail(trimmer, "regha-gc exited without a result; see the log of regha-launcher", now);
    else if (wire_decode(&gc_message_request_layout, bytes, (size_t)length, &request,
                         sizeof(request)) == 0)
        answer(trimmer, &request, now);
    else if (wire_decode(&gc_message_report_layout, bytes, (size_t)length, &report,
                         sizeof(report)) == 0 &&
             report.phase >= GC_PHASE_DONE)
        finish(trimmer, &report, now);
}

/* Garage frees deleted data late, so a second halving waits for the effect of the first. */
static enum free_space_level get_level(const struct world_registry *registry, struct monotime now)
{
    const int64_t delay_ns =
        store_kind_get(registry->settings.store.kind)->reclaim_delay_minutes * NS_PER_MINUTE;
    const struct monotime halved_at = registry->cache.halved_at;
    const bool is_pending =
        halved_at.ns != 0 && monotime_since(halved_at, now) < delay_ns + delay_ns / 2;

    return registry->space.worst_level == FREE_SPACE_LOW && is_pending
               ? FREE_SPACE_OK
               : registry->space.worst_level;
}

static int start(struct gc_trimmer *trimmer, const struct world_registry *registry,
                 struct monotime now)
{
    const bool is_upstream_down = registry->cache.upstream.has_bad_login ||
                                  world_readiness_is_upstream_down(&trimmer->core->world, registry);
    struct gc_job job = {
        .settings = registry->settings.gc,
        .is_scheduled = true,
        .applies_grace_to_uploads = registry->space.worst_level >= FREE_SPACE_FULL,
        .has_single_copy = registry->settings.store.has_single_copy,
        .cache_limit_bytes = (uint64_t)registry->settings.cache.size_mib << 20,
        .cache_trim = (uint8_t)cache_choose_trim(get_level(registry, now), is_upstream_down),
    };
    struct registry_run_gc_request request;
    int sockets[2];

    job.settings.retention_rule_count = 0;
    trimmer->is_halving = job.cache_trim == CACHE_TRIM_HALF;
    memcpy(request.name, registry->settings.params.name, sizeof(request.name));
    memcpy(trimmer->registry_name, request.name, sizeof(trimmer->registry_name));
    trimmer->last_message_at = now;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        return -errno;
    CLEANUP(cleanup_close) int collector_fd = sockets[1];
    trimmer->io.fd = sockets[0];

    int r = gc_message_send(trimmer->io.fd, &gc_message_job_layout, &job);
    if (r == 0)
        r = loop_io_start(trimmer->core->loop, &trimmer->io, LOOP_READ);
    if (r == 0)
        r = launcher_send_request_with_fd(trimmer->core, &registry_message_trim_cache_layout,
                                          &request, collector_fd);
    return r;
}

/* A time in the future comes from a wrong clock, and would hide all later measurements. */
static void merge_sizes(const struct world *world, struct world_registry *registry)
{
    const int64_t now_s = world->wall_ns / NS_PER_S;
    struct world_cache *cache = &registry->cache;

    if (cache->measured_s > now_s)
        cache->measured_s = 0;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct peer_status_registry *status =
            peer_status_registry(&world->nodes[i]->status, registry->settings.params.name);

        if (status && status->cache_measured_s > cache->measured_s &&
            status->cache_measured_s <= now_s) {
            cache->measured_s = status->cache_measured_s;
            cache->size_mib = status->cache_size_mib;
        }
    }
}

static bool is_responsible(const struct world_registry *registry)
{
    return settings_cache_is_managed(&registry->settings.cache) && registry->has_launcher_status &&
           registry->bundle.generation > 0 && registry->tracked_router &&
           registry->tracked_router->group_leader->status.state == VRRP_ACTIVE;
}

/* Of the caches that are due, returns the one that has waited longest; or NULL. */
static const struct world_registry *find_due_cache(const struct world *world, struct monotime now)
{
    const struct world_registry *due = NULL;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];
        const struct monotime checked_at = registry->cache.checked_at;
        const bool is_due = checked_at.ns == 0 ||
                            monotime_since(checked_at, now) >= registry->settings.gc.interval_ns;

        if (is_responsible(registry) && is_due &&
            (!due || checked_at.ns < due->cache.checked_at.ns))
            due = registry;
    }
    return due;
}

void gc_trimmer_run_periodic_checks(struct core *core, struct monotime now)
{
    struct gc_trimmer *trimmer = core->gc_trimmer;
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->registry_count; i++) {
        merge_sizes(world, world->registries[i]);
        if (!is_responsible(world->registries[i]))
            world->registries[i]->cache.error[0] = '\0';
    }
    if (trimmer->io.fd >= 0 && monotime_since(trimmer->last_message_at, now) > SILENCE_TIMEOUT_NS)
        fail(trimmer, "regha-gc is not responding, possibly because a mount hangs", now);
    if (trimmer->io.fd >= 0 || operator_is_paused(&world->overrides, world->wall_ns))
        return;

    const struct world_registry *due = find_due_cache(world, now);
    if (due && start(trimmer, due, now) < 0)
        fail(trimmer, "cannot send the request to regha-launcher", now);
}

int gc_trimmer_new(struct core *core, struct err *err)
{
    struct gc_trimmer *trimmer = malloc(sizeof(*trimmer));

    core->gc_trimmer = trimmer;
    if (!trimmer)
        return err_set(err, ENOMEM, "out of memory");
    *trimmer = (struct gc_trimmer){
        .core = core,
        .io = {.name = "trimmer", .fd = -1, .handler = handle_message, .owner = trimmer},
    };
    return 0;
}

void gc_trimmer_free(struct core *core)
{
    if (core->gc_trimmer)
        loop_io_close(core->loop, &core->gc_trimmer->io);
    free(core->gc_trimmer);
    core->gc_trimmer = NULL;
}
