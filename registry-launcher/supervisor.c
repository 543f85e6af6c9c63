/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/supervisor.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "registry-launcher/validation.h"

#define PERIODIC_CHECK_INTERVAL_NS (1 * NS_PER_S)

struct registry_instance *
registry_supervisor_find_instance(const struct registry_supervisor *supervisor, const char *name)
{
    for (size_t i = 0; i < supervisor->count; i++)
        if (strcmp(supervisor->instances[i]->desired_state.params.name, name) == 0)
            return supervisor->instances[i];
    return NULL;
}

static struct registry_instance *add_instance(struct registry_supervisor *supervisor,
                                              const struct registry_desired_state *desired_state)
{
    struct registry_instance *instance = NULL;

    if (supervisor->count < REGISTRY_INSTANCES_MAX)
        instance = malloc(sizeof(*instance));
    if (instance == NULL) {
        log_err("too many registries, ignoring one", "registry=%s", desired_state->params.name);
        return NULL;
    }
    registry_instance_init(instance, supervisor->context, desired_state);
    supervisor->instances[supervisor->count++] = instance;
    return instance;
}

/* Frees the instances of registries that were removed from the configuration and have stopped. */
static void free_removed_instances(struct registry_supervisor *supervisor)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < supervisor->count; i++) {
        struct registry_instance *instance = supervisor->instances[i];

        if (!instance->is_configured && registry_instance_is_idle(instance)) {
            registry_instance_fini(instance);
            free(instance);
        } else {
            supervisor->instances[kept_count++] = instance;
        }
    }
    supervisor->count = kept_count;
}

static bool are_all_registries_stopped(const struct registry_supervisor *supervisor)
{
    for (size_t i = 0; i < supervisor->count; i++)
        if (!registry_fsm_is_fully_stopped(&supervisor->instances[i]->fsm))
            return false;
    return true;
}

static void handle_periodic_check_timer(struct loop_timer *timer, struct monotime now)
{
    struct registry_supervisor *supervisor = timer->owner;
    const bool is_stopping = supervisor->on_stopped != NULL;

    for (size_t i = 0; i < supervisor->count; i++)
        registry_instance_run_periodic_checks(supervisor->instances[i], now);
    free_removed_instances(supervisor);
    if (is_stopping && are_all_registries_stopped(supervisor)) {
        supervisor->on_stopped(supervisor->owner);
        return;
    }
    /* Poll faster during shutdown. */
    (void)loop_timer_set(supervisor->context->loop, timer,
                         monotime_add(now, is_stopping ? PERIODIC_CHECK_INTERVAL_NS / 50
                                                       : PERIODIC_CHECK_INTERVAL_NS));
}

static void adopt_instance(struct registry_supervisor *supervisor, const char *name,
                           struct monotime now)
{
    const char *dir = supervisor->context->state_dir;
    struct registry_state_file state;
    struct registry_desired_state desired_state;
    struct err err;
    const int r = registry_state_file_read(dir, name, &state, &desired_state, &err);

    if (r < 0)
        log_warning("cannot load a registry's state file", "registry=%s reason=\"%s\"", name,
                    err.text);
    if (r < 0 || ((state.is_from_previous_boot || !state.has_desired_state) &&
                  !registry_state_file_has_live_process(&state))) {
        registry_state_file_remove(dir, name);
        return;
    }
    struct registry_instance *instance = add_instance(supervisor, &desired_state);
    if (instance != NULL)
        registry_instance_adopt(instance, &state, now);
}

int registry_supervisor_init(struct registry_supervisor *supervisor,
                             const struct registry_launcher_context *context, struct err *err)
{
    char names[REGISTRY_INSTANCES_MAX][REGISTRY_NAME_BYTES];
    const struct monotime now = monotime_now();

    *supervisor = (struct registry_supervisor){.context = context};
    loop_timer_init(&supervisor->periodic_check_timer, "registries", handle_periodic_check_timer,
                    supervisor);
    const int r = loop_timer_set(context->loop, &supervisor->periodic_check_timer,
                                 monotime_add(now, PERIODIC_CHECK_INTERVAL_NS));
    if (r < 0)
        return err_set(err, -r, "cannot set a timer");
    const size_t count = registry_state_file_list(context->state_dir, names);
    for (size_t i = 0; i < count; i++)
        adopt_instance(supervisor, names[i], now);
    return 0;
}

void registry_supervisor_fini(struct registry_supervisor *supervisor)
{
    if (supervisor->context == NULL)
        return;
    for (size_t i = 0; i < supervisor->count; i++) {
        registry_instance_fini(supervisor->instances[i]);
        free(supervisor->instances[i]);
    }
    loop_timer_cancel(supervisor->context->loop, &supervisor->periodic_check_timer);
}

static bool
is_registry_listed(const struct registry_supervisor_desired_state_list *desired_state_list,
                   const char *name)
{
    for (size_t i = 0; i < desired_state_list->count; i++)
        if (strcmp(desired_state_list->desired_states[i]->params.name, name) == 0)
            return true;
    return false;
}

static void apply_desired_state(struct registry_supervisor *supervisor,
                                const struct registry_desired_state *desired_state,
                                bool is_first_since_connect, struct monotime now)
{
    const char *problem = registry_validation_check_registry_desired_state(desired_state);
    char quoted_name[4 * REGISTRY_NAME_BYTES];

    if (problem != NULL) {
        log_err("rejected invalid registry settings from reghad", "registry=\"%s\" reason=\"%s\"",
                log_quote(desired_state->params.name, quoted_name, sizeof(quoted_name)), problem);
        return;
    }
    struct registry_instance *instance =
        registry_supervisor_find_instance(supervisor, desired_state->params.name);
    if (instance == NULL)
        instance = add_instance(supervisor, desired_state);
    if (instance != NULL)
        registry_instance_set_desired_state(instance, desired_state, is_first_since_connect, now);
}

void registry_supervisor_set_desired_states(
    struct registry_supervisor *supervisor,
    const struct registry_supervisor_desired_state_list *desired_state_list, struct monotime now)
{
    if (supervisor->on_stopped != NULL)
        return;
    /* Stop removed registries first, because a new one may need their port. */
    for (size_t i = 0; i < supervisor->count && !desired_state_list->is_partial; i++)
        if (supervisor->instances[i]->is_configured &&
            !is_registry_listed(desired_state_list,
                                supervisor->instances[i]->desired_state.params.name))
            registry_instance_stop_for_removal(supervisor->instances[i], now);
    for (size_t i = 0; i < desired_state_list->count; i++)
        apply_desired_state(supervisor, desired_state_list->desired_states[i],
                            desired_state_list->is_first_since_connect, now);
}

void registry_supervisor_stop(struct registry_supervisor *supervisor, void *owner,
                              void (*on_stopped)(void *owner), struct monotime now)
{
    supervisor->owner = owner;
    supervisor->on_stopped = on_stopped;
    for (size_t i = 0; i < supervisor->count; i++)
        registry_instance_stop_for_removal(supervisor->instances[i], now);
    (void)loop_timer_set(supervisor->context->loop, &supervisor->periodic_check_timer, now);
}

void registry_supervisor_format_summary(const struct registry_supervisor *supervisor, char *text,
                                        size_t size_bytes)
{
    unsigned counts_by_state[REGISTRY_STATE_COUNT] = {0};
    struct strbuf summary = strbuf_from_buffer(text, size_bytes);

    for (size_t i = 0; i < supervisor->count; i++)
        counts_by_state[supervisor->instances[i]->fsm.state]++;
    for (unsigned state = 0; state < REGISTRY_STATE_COUNT; state++)
        if (counts_by_state[state] > 0)
            strbuf_add_item(&summary, ", ", "%u %s", counts_by_state[state],
                            registry_message_state_name(state));
    if (supervisor->count == 0)
        strbuf_add(&summary, "no registries");
}
