/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc_lead.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "supervisord/console/format/display.h"
#include "supervisord/core/gc_consent.h"
#include "supervisord/core/gc_round.h"
#include "supervisord/core/launcher.h"
#include "supervisord/world/journal.h"

/* A collector reports several times a second, unless it hangs in a mount. */
#define SILENCE_NS (5 * NS_PER_MINUTE)

struct gc_lead {
    struct core *core;
    struct gc_gate *gate;
    struct loop_io io;         /* to the collector; fd -1: none runs */
    struct gc_order described; /* at its start */
    struct gc_round_asker asker;
    struct monotime heard;
    bool is_stopped;
    struct gc_lead_offenders offenders;
};

static void tell(struct world *world, const struct world_registry *registry, struct monotime now)
{
    const enum gc_phase phase = registry->gc.report.phase;
    const struct journal_entry entry = {
        WORLD_EVENT_GC, phase == GC_PHASE_FAILED ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO,
        registry->settings.params.name, "", gc_message_phase_name(phase)};
    char words[WORLD_GC_WORDS_BYTES];

    journal_add(world, now, &entry, "%s", world_gc_words(&registry->gc, words));
}

static void hang_up(struct gc_lead *lead)
{
    gc_round_abandon(&lead->asker);
    loop_io_stop(lead->core->loop, &lead->io);
    cleanup_close(&lead->io.fd);
    lead->io.fd = -1;
}

/* `why` counts if the collector has not told its result. */
static void finish(struct gc_lead *lead, const char *why, struct monotime now)
{
    struct world *world = &lead->core->world;
    struct world_registry *registry = world_find_registry(world, lead->described.registry);

    hang_up(lead);
    if (!registry)
        return;
    struct world_gc *gc = &registry->gc;
    if (gc->report.phase < GC_PHASE_DONE) {
        gc->report.phase = GC_PHASE_FAILED;
        snprintf(gc->report.reason, sizeof(gc->report.reason), "%s", why);
    }
    gc->is_running = false;
    gc->ends[gc->report.phase] += !gc->dry_run;
    gc->freed_bytes += gc->report.deleted.bytes;
    if (gc->report.phase == GC_PHASE_DONE && !gc->dry_run)
        gc->done_wall_ns = world->wall_ns;
    tell(world, registry, now);
}

static void take_report(struct gc_lead *lead, const struct gc_report *report, struct monotime now)
{
    struct world *world = &lead->core->world;
    struct world_registry *registry = world_find_registry(world, lead->described.registry);

    if (!registry)
        return; /* its next order is refused */
    const bool has_marked =
        report->phase == GC_PHASE_SWEEPING && registry->gc.report.phase != GC_PHASE_SWEEPING;
    registry->gc.report = *report;
    display_sanitize(registry->gc.report.reason);
    if (has_marked && report->garbage.blobs > 0)
        tell(world, registry, now);
}

static void record_offender(struct gc_lead *lead, struct gc_offender *offender)
{
    char repository[sizeof(offender->repository)], tag[sizeof(offender->tag)];
    char problem[sizeof(offender->problem)], remedy[sizeof(offender->remedy)];

    log_warning("gc found a problem in the storage",
                "registry=%s repository=\"%s\" tag=\"%s\" problem=\"%s\" remedy=\"%s\"",
                lead->described.registry,
                log_quote(display_sanitize(offender->repository), repository, sizeof(repository)),
                log_quote(display_sanitize(offender->tag), tag, sizeof(tag)),
                log_quote(display_sanitize(offender->problem), problem, sizeof(problem)),
                log_quote(display_sanitize(offender->remedy), remedy, sizeof(remedy)));
    if (lead->offenders.count < GC_LEAD_OFFENDERS_KEPT)
        lead->offenders.first[lead->offenders.count] = *offender;
    lead->offenders.count++;
}

static void answer(void *owner, const char *refusal)
{
    struct gc_lead *lead = owner;
    struct gc_answer said = {""};

    snprintf(said.refusal, sizeof(said.refusal), "%s", refusal);
    lead->heard = monotime_now();
    (void)gc_message_send(lead->io.fd, &gc_message_answer, &said); /* without one it gives up */
}

static void take_order(struct gc_lead *lead, const struct gc_order *said, struct monotime now)
{
    struct gc_order order = lead->described;

    order.kind = said->kind;
    order.token = said->token;
    order.span_ns = said->span_ns;
    if (lead->is_stopped && order.kind != GC_ORDER_OPEN)
        answer(lead, "it was stopped by gc --stop");
    else
        gc_round_start(&lead->asker, lead->core, lead->gate, &order, now);
}

static void handle_message(struct loop_io *io, unsigned events, struct monotime now)
{
    struct gc_lead *lead = io->owner;
    uint8_t bytes[WIRE_MESSAGE_BYTES];
    struct gc_report report;
    struct gc_offender offender;
    struct gc_order order;
    const ssize_t length = recv(io->fd, bytes, sizeof(bytes), MSG_DONTWAIT);

    (void)events;
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    lead->heard = now;
    if (length <= 0)
        finish(lead, "the collector ended without a result; see the log of regha-launcher", now);
    else if (wire_decode(&gc_message_report, bytes, (size_t)length, &report, sizeof(report)) == 0)
        take_report(lead, &report, now);
    else if (wire_decode(&gc_message_offender, bytes, (size_t)length, &offender,
                         sizeof(offender)) == 0)
        record_offender(lead, &offender);
    else if (!lead->asker.round &&
             wire_decode(&gc_message_order, bytes, (size_t)length, &order, sizeof(order)) == 0)
        take_order(lead, &order, now);
    else
        finish(lead, "the collector is of another version than reghad", now);
}

static int launch(struct gc_lead *lead, const struct gc_job *job, struct err *err)
{
    struct registry_collect_goal goal;
    int sockets[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) < 0)
        return err_errno(err, "cannot make a pair of sockets");
    CLEANUP(cleanup_close)
    int theirs = sockets[1];
    lead->io.fd = sockets[0];
    memcpy(goal.name, lead->described.registry, sizeof(goal.name));
    int failed = gc_message_send(lead->io.fd, &gc_message_job, job);
    if (failed == 0)
        failed = loop_io_start(lead->core->loop, &lead->io, LOOP_READ);
    if (failed == 0)
        failed = launcher_ask_with(lead->core, &registry_message_collect_goal, &goal, theirs);
    if (failed == 0)
        return 0;
    hang_up(lead);
    return err_set(err, -failed, "regha-launcher cannot be asked: %s", strerror(-failed));
}

int gc_lead_start(struct core *core, struct world_registry *registry, struct gc_job job,
                  struct monotime now, struct err *err)
{
    struct gc_lead *lead = core->gc_lead;
    const struct settings *settings = core->world.settings;
    struct gc_order order = {.readonly = job.readonly || job.dry_run}; /* neither needs a drain */

    gc_consent_describe(&core->world, registry, &order);
    int failed = gc_consent_judge(core, &order, err);
    if (failed < 0)
        return failed;
    if (lead->io.fd >= 0)
        return err_set(err, EBUSY, "a collection for %s runs on this node; see show gc",
                       lead->described.registry);
    lead->described = order;
    lead->is_stopped = false;
    lead->offenders.count = 0;
    lead->heard = now;
    job.has_peers = settings->node_count > 1;
    job.restart_ns = registry->settings.params.drain_ns + registry->settings.start_timeout_ns;
    snprintf(job.node, sizeof(job.node), "%s",
             settings->self == SETTINGS_NO_NODE ? "a node" : settings->nodes[settings->self].name);
    memcpy(job.cluster, order.cluster, sizeof(job.cluster));
    failed = launch(lead, &job, err);
    if (failed < 0)
        return failed;
    registry->gc.report = (struct gc_report){.phase = GC_PHASE_STARTING};
    registry->gc.is_running = true;
    registry->gc.dry_run = job.dry_run;
    return 0;
}

const struct gc_lead_offenders *gc_lead_offenders(const struct core *core, const char *registry)
{
    const struct gc_lead *lead = core->gc_lead;

    return strcmp(lead->described.registry, registry) == 0 ? &lead->offenders : NULL;
}

void gc_lead_stop(struct core *core)
{
    core->gc_lead->is_stopped = true;
}

/* The times follow from the clock alone, so all nodes know the same ones, also after a restart. */
static int64_t next_time_ns(const struct settings_gc *settings, int64_t wall_ns)
{
    if (settings->every_ns == 0)
        return 0;
    return wall_ns - (wall_ns - settings->offset_ns) % settings->every_ns + settings->every_ns;
}

/* A collection that is due waits on the Active node until nothing there speaks against it. */
static void follow_schedule(struct core *core, struct world_registry *registry, struct monotime now)
{
    struct world *world = &core->world;
    struct world_gc *gc = &registry->gc;
    const struct gc_job job = {.settings = registry->settings.gc};
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING,
                                        registry->settings.params.name, "", "postponed"};
    const bool is_due = job.settings.every_ns > 0 && gc->next_wall_ns != 0 &&
                        world->wall_ns >= gc->next_wall_ns && !gc->is_running &&
                        registry->follows && registry->follows->lead->status.state == VRRP_ACTIVE;
    struct err err = {"this node is paused"};

    if (!is_due || (!operator_is_paused(&world->operator, world->wall_ns) &&
                    gc_lead_start(core, registry, job, now, &err) == 0)) {
        gc->next_wall_ns = next_time_ns(&job.settings, world->wall_ns);
        gc->postponed[0] = '\0';
        return;
    }
    if (!gc->postponed[0])
        journal_add(world, now, &entry, "%s", err.text);
    memcpy(gc->postponed, err.text, sizeof(gc->postponed));
}

void gc_lead_tick(struct core *core, struct monotime now)
{
    struct gc_lead *lead = core->gc_lead;

    if (lead->io.fd >= 0 && !lead->asker.round && monotime_since(lead->heard, now) > SILENCE_NS)
        finish(lead, "the collector hangs, perhaps in a mount", now);
    for (size_t at = 0; at < core->world.registry_count; at++)
        follow_schedule(core, core->world.registries[at], now);
}

int gc_lead_new(struct core *core, struct err *err)
{
    struct gc_lead *lead = malloc(sizeof(*lead));

    if (lead)
        *lead = (struct gc_lead){
            .core = core,
            .gate = gc_gate_new(core, PROCESS_STATE_DIR, monotime_now()),
            .io = {.name = "collector", .fd = -1, .handle = handle_message, .owner = lead},
            .asker = {.done = answer, .owner = lead},
        };
    core->gc_lead = lead;
    return lead && lead->gate ? 0 : err_set(err, ENOMEM, "no memory for gc");
}

void gc_lead_free(struct core *core)
{
    if (!core->gc_lead)
        return;
    hang_up(core->gc_lead);
    gc_gate_free(core->gc_lead->gate);
    free(core->gc_lead);
    core->gc_lead = NULL;
}
