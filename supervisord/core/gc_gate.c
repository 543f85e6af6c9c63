/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc_gate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/core/gc_consent.h"
#include "supervisord/core/gc_note.h"
#include "supervisord/core/launcher.h"
#include "supervisord/world/journal.h"
#include "supervisord/world/world_ready.h"

#define STEP_NS (10 * NS_PER_MS)
/* A registry that ends drops connections whose first request it has not read yet. */
#define FIRST_REQUEST_NS (100 * NS_PER_MS)
#define OPENING_NS       (2 * NS_PER_S) /* at most, for its ready probe may be held, too */

enum state { OPEN, HOLDING, ENDING, CLOSED, OPENING };

struct gc_gate {
    struct core *core;
    enum state state;
    struct monotime since;
    struct gc_order order;      /* that closed it */
    bool is_restored;           /* from the note: this reghad has not seen the registry end */
    uint64_t opened;            /* the token of the last OPEN, which may overtake its CLOSE */
    struct monotime held;       /* when regha-net confirmed; 0: not yet */
    uint32_t read_serial;       /* 0: not asked for yet */
    uint32_t exits;             /* of the registry before the close */
    struct gc_gate_asker asker; /* answer NULL: nobody waits */
    struct gc_note note;
    struct loop_timer timer;
};

static bool is_closing(const struct gc_gate *gate)
{
    return gate->state != OPEN && gate->state != OPENING;
}

static void enter(struct gc_gate *gate, enum state state, struct monotime now)
{
    struct world_gc_close *close = &gate->core->world.gc_close;

    gate->state = state;
    gate->since = now;
    memcpy(close->registry, gate->order.registry, sizeof(close->registry));
    if (state == ENDING || state == CLOSED)
        close->effects =
            gate->order.readonly ? WORLD_GC_READONLY : WORLD_GC_HELD | WORLD_GC_STOPPED;
    else
        close->effects = state == OPEN ? 0 : WORLD_GC_HELD;
    gate->core->is_dirty = true;
}

static void answer(struct gc_gate *gate, const char *refusal)
{
    const struct gc_gate_asker asker = gate->asker;

    gate->asker.answer = NULL;
    if (asker.answer)
        asker.answer(asker.owner, asker.call, refusal);
}

static void reopen(struct gc_gate *gate, const char *refusal, struct monotime now)
{
    enter(gate, gate->order.readonly ? OPEN : OPENING, now);
    gc_note_want(&gate->note, NULL, now);
    answer(gate, refusal);
}

static void expire(struct gc_gate *gate, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_GC, LOG_LEVEL_WARNING, gate->order.registry,
                                        "closed", "open"};
    const char *why = gate->state == HOLDING  ? "new connections could not be held in time"
                      : gate->state == ENDING ? "the registry did not finish its requests in time"
                                              : "the close has reached its deadline";

    journal_add(&gate->core->world, now, &entry, "%s", why);
    reopen(gate, why, now);
}

static uint32_t count_exits(const struct registry_status *status)
{
    uint32_t count = 0;

    for (size_t cause = 0; cause < REGISTRY_CAUSES; cause++)
        count += status->exits[cause];
    return count;
}

static bool cannot_write(const struct gc_gate *gate, const struct world_registry *registry)
{
    const struct registry_status *status = &registry->status;

    return registry->known && status->draining_pid == 0 &&
           ((status->state == REGISTRY_STOPPED && status->pid == 0) ||
            (gate->order.readonly && status->readonly));
}

static void step_holding(struct gc_gate *gate, struct monotime now)
{
    const struct holds *holds = &gate->core->holds;

    if (gate->held.ns == 0 && holds->status.held && holds->asked.ns >= gate->since.ns)
        gate->held = now;
    if (gate->held.ns != 0 && monotime_since(gate->held, now) >= FIRST_REQUEST_NS)
        enter(gate, ENDING, now);
}

/*
 * A status may be older than a start that is on its way. The launcher takes goals in order, so one
 * that answers a question sent behind our goal is not.
 */
static void step_ending(struct gc_gate *gate, struct world_registry *registry, struct monotime now)
{
    const struct registry_status *status = &registry->status;
    const bool is_told =
        registry->is_sent && (gate->order.readonly ? registry->sent.readonly : !registry->sent.run);
    struct err err;

    if (is_told && gate->read_serial == 0 &&
        launcher_read_files(gate->core, registry, &gate->read_serial, &err) < 0) {
        reopen(gate, err.text, now);
        return;
    }
    if (gate->read_serial == 0 || status->read_serial < gate->read_serial ||
        !cannot_write(gate, registry))
        return;
    if (!gate->order.readonly && count_exits(status) != gate->exits &&
        (status->cause != REGISTRY_CAUSE_ASKED || status->code != 0)) {
        reopen(gate, "the registry did not end in good order, so a write may be under way", now);
        return;
    }
    enter(gate, CLOSED, now);
    answer(gate, "");
}

/* The order KEEP waits for the disk. */
static void step_closed(struct gc_gate *gate)
{
    struct err err = {""};

    if (gate->note.error != 0)
        (void)err_set(&err, gate->note.error, "the close cannot be noted in %s: %s",
                      gate->note.folder, strerror(gate->note.error));
    if (gate->note.error != 0 || gc_note_is_written(&gate->note))
        answer(gate, err.text);
}

static bool is_back(const struct gc_gate *gate, const struct world_registry *registry,
                    struct monotime now)
{
    if (!registry || monotime_since(gate->since, now) >= OPENING_NS)
        return true;
    if (gate->core->is_dirty)
        return false; /* `wanted` is not judged yet */
    return !registry->wanted ||
           (world_ready_is_alive(registry) && world_ready_serves(&gate->core->world, registry));
}

void gc_gate_step(struct gc_gate *gate, struct monotime now)
{
    struct world *world = &gate->core->world;
    struct world_registry *registry = world_find_registry(world, gate->order.registry);

    if (is_closing(gate) && monotime_reached(world->gc_close.until, now))
        expire(gate, now);
    else if (gate->state == HOLDING)
        step_holding(gate, now);
    else if (gate->state == ENDING && registry)
        step_ending(gate, registry, now);
    else if (gate->state == CLOSED)
        step_closed(gate);
    else if (gate->state == OPENING && is_back(gate, registry, now))
        enter(gate, OPEN, now);
    if (gate->state != OPEN)
        (void)loop_timer_set(gate->core->loop, &gate->timer,
                             gate->state == CLOSED && !gate->asker.answer
                                 ? world->gc_close.until
                                 : monotime_add(now, STEP_NS));
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    gc_gate_step(timer->owner, now);
}

/* Orders. */

static int take_close(struct gc_gate *gate, const struct gc_order *order, struct monotime now,
                      struct err *err)
{
    struct world *world = &gate->core->world;
    const struct world_registry *registry = world_find_registry(world, order->registry);

    if (is_closing(gate))
        return err_set(err, EBUSY, "an earlier close for gc has not ended; see show gc there");
    if (order->token == 0 || order->token == gate->opened || order->token == gate->order.token)
        return err_set(err, EALREADY, "that close is over");
    if (registry->status.draining_pid != 0)
        return err_set(err, EBUSY, "a former process of the registry still serves a request");
    gate->order = *order;
    gate->is_restored = false;
    gate->held = (struct monotime){0};
    gate->read_serial = 0;
    gate->exits = count_exits(&registry->status);
    world->gc_close.until = monotime_add(now, order->span_ns);
    enter(gate, order->readonly ? ENDING : HOLDING, now);
    return 0;
}

static int take_keep(struct gc_gate *gate, const struct gc_order *order, struct monotime now,
                     struct err *err)
{
    struct world *world = &gate->core->world;

    if (gate->state != CLOSED || gate->is_restored || gate->asker.answer ||
        order->token != gate->order.token ||
        !cannot_write(gate, world_find_registry(world, order->registry)))
        return err_set(err, ESTALE, "it has not stayed closed");
    world->gc_close.until = monotime_add(now, order->span_ns);
    gc_note_want(&gate->note, order, now);
    return 0;
}

void gc_gate_order(struct gc_gate *gate, const struct gc_order *order, struct gc_gate_asker asker,
                   struct monotime now)
{
    struct err err = {""};
    int failed = order->kind == GC_ORDER_OPEN ? 0 : gc_consent_judge(gate->core, order, &err);

    if (failed == 0 && order->kind == GC_ORDER_CLOSE)
        failed = take_close(gate, order, now, &err);
    if (failed == 0 && order->kind == GC_ORDER_KEEP)
        failed = take_keep(gate, order, now, &err);
    if (order->kind == GC_ORDER_OPEN) {
        gate->opened = order->token;
        if (is_closing(gate) && order->token == gate->order.token)
            reopen(gate, "the collector gave the close up", now);
    }
    if (failed < 0 || order->kind == GC_ORDER_ASK || order->kind == GC_ORDER_OPEN)
        asker.answer(asker.owner, asker.call, err.text);
    else
        gate->asker = asker;
    gc_gate_step(gate, now);
}

static void answer_node(void *owner, uint64_t call, const char *refusal)
{
    const struct core *core = owner;

    requests_send_reply(core->requests, call, refusal[0] ? WORLD_FAILED : WORLD_DONE,
                        (const uint8_t *)refusal, strlen(refusal));
}

static void handle_call(void *owner, const struct requests_call *call, struct monotime now)
{
    struct gc_gate *gate = owner;
    struct gc_order order;

    if (wire_decode(&gc_message_order, call->body, call->body_bytes, &order, sizeof(order)) < 0)
        answer_node(gate->core, call->call, "the order is not understood");
    else
        gc_gate_order(gate, &order, (struct gc_gate_asker){answer_node, gate->core, call->call},
                      now);
}

struct gc_gate *gc_gate_new(struct core *core, const char *folder, struct monotime now)
{
    struct gc_gate *gate = calloc(1, sizeof(*gate));

    if (!gate)
        return NULL;
    gate->core = core;
    core->request_handlers[REQUESTS_GC] = (struct core_request_handler){handle_call, gate};
    loop_timer_init(&gate->timer, "close for gc", handle_timer, gate);
    gc_note_init(&gate->note, core->loop, folder);
    if (gate->note.written.token != 0) {
        gate->order = gate->note.written;
        gate->is_restored = true;
        core->world.gc_close.until = monotime_add(now, gate->order.span_ns);
        enter(gate, CLOSED, now);
        gc_gate_step(gate, now);
    }
    return gate;
}

void gc_gate_free(struct gc_gate *gate)
{
    if (!gate)
        return;
    answer(gate, "reghad ends");
    gate->core->request_handlers[REQUESTS_GC].handle = NULL;
    loop_timer_cancel(gate->core->loop, &gate->timer);
    gc_note_fini(&gate->note);
    free(gate);
}
