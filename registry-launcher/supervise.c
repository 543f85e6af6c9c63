/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/supervise.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "registry-launcher/goal_check.h"

#define TICK_NS (1 * NS_PER_S)

struct registry_supervise {
    const struct registry_context *context;
    struct registry_instance *instances[REGISTRY_STATE_FILES_MAX];
    size_t count;
    struct loop_timer tick;
    void *owner;
    void (*stopped)(void *owner); /* NULL until a stop is requested. */
};

struct registry_instance *registry_supervise_find(const struct registry_supervise *supervise,
                                                  const char *name)
{
    for (size_t i = 0; i < supervise->count; i++)
        if (strcmp(supervise->instances[i]->goal.params.name, name) == 0)
            return supervise->instances[i];
    return NULL;
}

static struct registry_instance *add_instance(struct registry_supervise *supervise,
                                              const struct registry_goal *goal)
{
    struct registry_instance *instance = NULL;

    if (supervise->count < REGISTRY_STATE_FILES_MAX)
        instance = malloc(sizeof(*instance));
    if (instance == NULL) {
        log_err("there is no room for another registry", "registry=%s", goal->params.name);
        return NULL;
    }
    registry_instance_init(instance, supervise->context, goal);
    supervise->instances[supervise->count++] = instance;
    return instance;
}

/* Frees the instances of registries that were removed from the configuration and have stopped. */
static void free_removed_instances(struct registry_supervise *supervise)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < supervise->count; i++) {
        struct registry_instance *instance = supervise->instances[i];

        if (!instance->is_configured && registry_instance_is_idle(instance)) {
            registry_instance_fini(instance);
            free(instance);
        } else {
            supervise->instances[kept_count++] = instance;
        }
    }
    supervise->count = kept_count;
}

static bool is_all_stopped(const struct registry_supervise *supervise)
{
    for (size_t i = 0; i < supervise->count; i++)
        if (!registry_fsm_is_fully_stopped(&supervise->instances[i]->fsm))
            return false;
    return true;
}

static void handle_tick(struct loop_timer *timer, struct monotime now)
{
    struct registry_supervise *supervise = timer->owner;
    const bool stopping = supervise->stopped != NULL;

    for (size_t i = 0; i < supervise->count; i++)
        registry_instance_tick(supervise->instances[i], now);
    free_removed_instances(supervise);
    if (stopping && is_all_stopped(supervise)) {
        supervise->stopped(supervise->owner);
        return;
    }
    /* Poll faster during shutdown. */
    (void)loop_timer_set(supervise->context->loop, timer,
                         monotime_add(now, stopping ? TICK_NS / 50 : TICK_NS));
}

static void adopt_instance(struct registry_supervise *supervise, const char *name,
                           struct monotime now)
{
    const char *dir = supervise->context->state_dir;
    struct registry_state_file state;
    struct registry_goal goal;
    struct err err;
    const int r = registry_state_file_read(dir, name, &state, &goal, &err);

    if (r < 0)
        log_warning("the state file of a registry cannot be used" LOG_ID(
                        "a record of a registry is of no use"),
                    "registry=%s reason=\"%s\"", name, err.text);
    if (r < 0 ||
        ((state.is_other_boot || !state.has_goal) && !registry_state_file_is_alive(&state))) {
        registry_state_file_remove(dir, name);
        return;
    }
    struct registry_instance *instance = add_instance(supervise, &goal);
    if (instance != NULL)
        registry_instance_adopt(instance, &state, now);
}

int registry_supervise_new(const struct registry_context *context,
                           struct registry_supervise **ret_supervise, struct err *err)
{
    char names[REGISTRY_STATE_FILES_MAX][REGISTRY_NAME_BYTES];
    struct registry_supervise *supervise = calloc(1, sizeof(*supervise));
    const struct monotime now = monotime_now();

    if (supervise == NULL)
        return err_set(err, ENOMEM, "no memory for the registries");
    supervise->context = context;
    loop_timer_init(&supervise->tick, "registries", handle_tick, supervise);
    const int r = loop_timer_set(context->loop, &supervise->tick, monotime_add(now, TICK_NS));
    if (r < 0) {
        free(supervise);
        return err_set(err, -r, "cannot set a timer");
    }
    const size_t count = registry_state_file_list(context->state_dir, names);
    for (size_t i = 0; i < count; i++)
        adopt_instance(supervise, names[i], now);
    *ret_supervise = supervise;
    return 0;
}

void registry_supervise_free(struct registry_supervise *supervise)
{
    if (supervise == NULL)
        return;
    for (size_t i = 0; i < supervise->count; i++) {
        registry_instance_fini(supervise->instances[i]);
        free(supervise->instances[i]);
    }
    loop_timer_cancel(supervise->context->loop, &supervise->tick);
    free(supervise);
}

static bool has_goal(const struct registry_supervise_set *set, const char *name)
{
    for (size_t i = 0; i < set->count; i++)
        if (strcmp(set->goals[i]->params.name, name) == 0)
            return true;
    return false;
}

static void apply_goal(struct registry_supervise *supervise, const struct registry_goal *goal,
                       bool is_first, struct monotime now)
{
    const char *problem = registry_goal_check_registry(goal);
    char quoted[4 * REGISTRY_NAME_BYTES];

    if (problem != NULL) {
        log_err("the goal of a registry is refused" LOG_ID("a goal for a registry makes no sense"),
                "registry=\"%s\" reason=\"%s\"",
                log_quote(goal->params.name, quoted, sizeof(quoted)), problem);
        return;
    }
    struct registry_instance *instance = registry_supervise_find(supervise, goal->params.name);
    if (instance == NULL)
        instance = add_instance(supervise, goal);
    if (instance != NULL)
        registry_instance_set_goal(instance, goal, is_first, now);
}

void registry_supervise_set_goals(struct registry_supervise *supervise,
                                  const struct registry_supervise_set *set, struct monotime now)
{
    if (supervise->stopped != NULL)
        return;
    /* Stop removed registries first, because a new one may need their port. */
    for (size_t i = 0; i < supervise->count && !set->partial; i++)
        if (supervise->instances[i]->is_configured &&
            !has_goal(set, supervise->instances[i]->goal.params.name))
            registry_instance_drop(supervise->instances[i], now);
    for (size_t i = 0; i < set->count; i++)
        apply_goal(supervise, set->goals[i], set->is_first, now);
}

void registry_supervise_stop(struct registry_supervise *supervise, void *owner,
                             void (*stopped)(void *owner), struct monotime now)
{
    supervise->owner = owner;
    supervise->stopped = stopped;
    for (size_t i = 0; i < supervise->count; i++)
        registry_instance_drop(supervise->instances[i], now);
    (void)loop_timer_set(supervise->context->loop, &supervise->tick, now);
}

size_t registry_supervise_count(const struct registry_supervise *supervise)
{
    return supervise->count;
}

const struct registry_instance *registry_supervise_at(const struct registry_supervise *supervise,
                                                      size_t i)
{
    return supervise->instances[i];
}

void registry_supervise_summary(const struct registry_supervise *supervise, char *text,
                                size_t size_bytes)
{
    unsigned counts[REGISTRY_STATES] = {0};
    size_t used_bytes = 0;

    snprintf(text, size_bytes, "no registries");
    for (size_t i = 0; i < supervise->count; i++)
        counts[supervise->instances[i]->fsm.state]++;
    for (unsigned state = 0; state < REGISTRY_STATES && used_bytes < size_bytes; state++)
        if (counts[state] > 0)
            used_bytes += (size_t)snprintf(text + used_bytes, size_bytes - used_bytes, "%s%u %s",
                                           used_bytes > 0 ? ", " : "", counts[state],
                                           registry_message_state_name(state));
}
