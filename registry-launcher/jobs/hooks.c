/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/jobs/hooks.h"

#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/strbuf.h"
#include "registry-launcher/jobs/hook_queue.h"
#include "registry-launcher/spawn/allowlist.h"
#include "registry-launcher/spawn/program_runner.h"
#include "registry-launcher/validation.h"

#define LOGGED_OUTPUT_LINES_MAX 8 /* Maximum output lines logged per program run. */
#define ENV_VARIABLES_MAX       16
#define ENV_VARIABLE_BYTES      640

struct hook {
    struct registry_hooks *hooks;
    /*
     * False once the hook has left the configuration. Its programs then run one last time, with the
     * state STOP, and it is freed.
     */
    bool is_configured;
    /* The newest state and program list received from reghad. */
    struct registry_hook_desired_state latest_desired_state;
    /* The state and program list for which the programs are running now. */
    struct registry_hook_desired_state current_desired_state;
    struct registry_hook_queue queue;
    struct registry_program_runner runner;
    const char
        *program_path; /* Path of the running program; points into `current_desired_state`. */
    struct registry_hook_status status;
};

static void run_next_program(struct hook *hook, struct monotime now);

static int build_marker_path(const struct hook *hook, char path[PATH_MAX])
{
    return strbuf_format_exact(path, PATH_MAX, "%s/%s.%s.hook", hook->hooks->context->state_dir,
                               hook->latest_desired_state.name,
                               hook->latest_desired_state.is_registry_hook ? "registry"
                                                                           : "vrouter");
}

/*
 * Reads from the marker file the last state change for which the hook ran. If the file is
 * unreadable, the hook may run twice for one change.
 */
static struct registry_hook_state_change read_marker_file(const struct hook *hook)
{
    char path[PATH_MAX], text[64];
    unsigned state;
    long long since_ns;

    if (build_marker_path(hook, path) < 0)
        return (struct registry_hook_state_change){0};
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    const ssize_t length = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    if (length < 0)
        return (struct registry_hook_state_change){0};
    text[length] = '\0';
    if (sscanf(text, "%u %lld", &state, &since_ns) != 2 || state >= REGISTRY_HOOK_STATE_COUNT)
        return (struct registry_hook_state_change){0};
    return (struct registry_hook_state_change){(uint8_t)state, since_ns};
}

static void write_marker_file(const struct hook *hook)
{
    char path[PATH_MAX], text[64];

    if (build_marker_path(hook, path) < 0)
        return;
    CLEANUP(cleanup_close)
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    const int length = snprintf(text, sizeof(text), "%u %lld\n", hook->queue.current_change.state,
                                (long long)hook->queue.current_change.changed_at_ns);
    if (fd < 0 || write(fd, text, (size_t)length) != length)
        log_warning("cannot write the state file of a hook", "vrouter=%s",
                    hook->latest_desired_state.name);
}

static void remove_marker_file(const struct hook *hook)
{
    char path[PATH_MAX];

    if (build_marker_path(hook, path) == 0)
        (void)unlink(path);
}

static void send_hook_status(struct hook *hook)
{
    struct registry_hook_status *status = &hook->status;

    status->state = hook->queue.current_change.state;
    status->state_changed_ns = hook->queue.current_change.changed_at_ns;
    status->is_running = hook->queue.is_program_running;
    status->skipped_state_change_count = hook->queue.skipped_change_count;
    hook->hooks->context->send_to_reghad(hook->hooks->context->owner,
                                         &registry_message_hook_status_layout, status, -1);
}

static void record_hook_failure(struct hook *hook, const char *reason)
{
    hook->status.failure_count++;
    strbuf_format_message(hook->status.last_error, sizeof(hook->status.last_error), "%s: %s",
                          hook->program_path, reason);
    log_warning("a hook (notify script) failed", "vrouter=%s state=%s program=%s reason=\"%s\"",
                hook->current_desired_state.name,
                registry_message_hook_state_name(hook->queue.current_change.state),
                hook->program_path, reason);
}

/* Logs only the first few lines; a hook with more output should have its own log. */
static void log_hook_output(const struct hook *hook,
                            const struct registry_program_result *exit_info)
{
    const char *line = exit_info->output;
    char quoted_line[512];

    for (int line_count = 0; *line != '\0' && line_count < LOGGED_OUTPUT_LINES_MAX; line_count++) {
        const size_t length = strcspn(line, "\n");
        char text[200];

        strbuf_format_message(text, sizeof(text), "%.*s", (int)length, line);
        if (length > 0)
            log_info("output of a hook (notify script)", "vrouter=%s program=%s text=\"%s\"",
                     hook->current_desired_state.name, hook->program_path,
                     log_quote(text, quoted_line, sizeof(quoted_line)));
        line += length + (line[length] == '\n');
    }
    if (*line != '\0' || exit_info->dropped_output_bytes > 0)
        log_info("the output of a hook was truncated", "vrouter=%s program=%s",
                 hook->current_desired_state.name, hook->program_path);
}

static void free_hook(struct hook *hook)
{
    registry_program_runner_fini(&hook->runner);
    free(hook);
}

/*
 * Frees the hooks that are no longer configured, once their programs have run for the state STOP.
 */
static void remove_unconfigured_hooks(struct registry_hooks *hooks)
{
    size_t kept_count = 0;

    for (size_t i = 0; i < hooks->count; i++) {
        struct hook *hook = hooks->hooks[i];

        if (hook->is_configured || !registry_hook_queue_is_idle(&hook->queue)) {
            hooks->hooks[kept_count++] = hook;
            continue;
        }
        remove_marker_file(hook);
        free_hook(hook);
    }
    hooks->count = kept_count;
}

static void handle_program_exit(void *owner, const struct registry_program_result *exit_info,
                                struct monotime now)
{
    struct hook *hook = owner;
    char reason[64];

    log_hook_output(hook, exit_info);
    if (exit_info->timed_out)
        record_hook_failure(hook, "timed out and was killed");
    else if (exit_info->is_status_known &&
             (exit_info->was_signaled || exit_info->status_or_signal != 0)) {
        snprintf(reason, sizeof(reason), "terminated with %s %d",
                 exit_info->was_signaled ? "signal" : "status", exit_info->status_or_signal);
        record_hook_failure(hook, reason);
    }
    registry_hook_queue_record_exit(&hook->queue);
    run_next_program(hook, now);
    remove_unconfigured_hooks(hook->hooks); /* This may free `hook`. */
}

struct environment {
    char strings[ENV_VARIABLES_MAX][ENV_VARIABLE_BYTES];
    const char *envp[ENV_VARIABLES_MAX + 1];
    size_t count;
};

__attribute__((format(printf, 2, 3))) static void add_env_variable(struct environment *environment,
                                                                   const char *format, ...)
{
    va_list args;
    char *text = environment->strings[environment->count];

    va_start(args, format);
    vsnprintf(text, ENV_VARIABLE_BYTES, format, args);
    va_end(args);
    environment->envp[environment->count++] = text;
    environment->envp[environment->count] = NULL;
}

static void build_environment(struct environment *environment, const struct hook *hook)
{
    const struct registry_hook_desired_state *desired_state = &hook->current_desired_state;

    add_env_variable(environment, "%s", REGISTRY_PROGRAM_PATH_ENV_VARIABLE);
    add_env_variable(environment, "REGHA_%s=%s",
                     desired_state->is_registry_hook ? "REGISTRY" : "VROUTER", desired_state->name);
    add_env_variable(environment, "REGHA_VRID=%u", desired_state->vrid);
    add_env_variable(environment, "REGHA_INTERFACE=%s", desired_state->interface);
    add_env_variable(environment, "REGHA_FROM=%s",
                     registry_message_hook_state_name(desired_state->previous_state));
    add_env_variable(environment, "REGHA_TO=%s",
                     registry_message_hook_state_name(hook->queue.current_change.state));
    add_env_variable(environment, "REGHA_PRIORITY=%u", desired_state->priority);
    add_env_variable(environment, "REGHA_REASON=%s", desired_state->reason);
    add_env_variable(environment, "REGHA_ADDRESSES=%s", desired_state->addresses);
    add_env_variable(environment, "REGHA_NODE=%s", desired_state->node_name);
}

/* Starts the current program with the same four arguments as a keepalived notify script. */
static int start_hook_program(struct hook *hook, struct monotime now, struct err *err)
{
    const struct registry_launcher_context *context = hook->hooks->context;
    struct registry_allowlist_entry allowlist_entry;
    struct environment environment = {.count = 0};
    char priority[8];
    const char *const argv[] = {hook->program_path,
                                "INSTANCE",
                                hook->current_desired_state.name,
                                registry_message_hook_state_name(hook->queue.current_change.state),
                                priority,
                                NULL};

    const int r =
        registry_allowlist_lookup(context->allowlist_path, REGISTRY_ALLOWLIST_HOOK_KEYWORD,
                                  hook->program_path, &allowlist_entry, err);
    if (r < 0)
        return r;
    snprintf(priority, sizeof(priority), "%u", hook->current_desired_state.priority);
    build_environment(&environment, hook);
    const struct registry_program_runner_job job = {.user = allowlist_entry.user,
                                                    .argv = argv,
                                                    .environment = environment.envp,
                                                    .timeout_ns =
                                                        hook->current_desired_state.timeout_ns};
    return registry_program_runner_start(&hook->runner, &job, now, err);
}

static size_t split_program_list(const struct registry_hook_desired_state *desired_state,
                                 const char *programs[REGISTRY_STRING_LIST_ITEMS_MAX + 1])
{
    return registry_validation_split_string_list(desired_state->programs,
                                                 desired_state->programs_bytes, programs);
}

static void run_next_program(struct hook *hook, struct monotime now)
{
    const struct registry_hook_state_change previous_change = hook->queue.current_change;
    const bool had_all_programs_run = hook->queue.have_all_programs_run;
    const char *programs[REGISTRY_STRING_LIST_ITEMS_MAX + 1];
    struct err err;
    size_t i;

    size_t count = split_program_list(&hook->latest_desired_state, programs);
    while (registry_hook_queue_next_program(&hook->queue, count, &i)) {
        if (i == 0) {
            hook->current_desired_state = hook->latest_desired_state;
            log_info("running hooks (notify scripts) for a state change",
                     "vrouter=%s state=%s programs=%zu", hook->latest_desired_state.name,
                     registry_message_hook_state_name(hook->queue.current_change.state), count);
        }
        count = split_program_list(&hook->current_desired_state, programs);
        hook->program_path = programs[i];
        hook->status.run_count++;
        if (start_hook_program(hook, now, &err) == 0)
            break;
        record_hook_failure(hook, err.text);
        registry_hook_queue_record_exit(&hook->queue);
    }
    if (hook->queue.have_all_programs_run &&
        (!had_all_programs_run ||
         previous_change.changed_at_ns != hook->queue.current_change.changed_at_ns))
        write_marker_file(hook);
    send_hook_status(hook);
}

static struct hook *find_hook(const struct registry_hooks *hooks,
                              const struct registry_hook_desired_state *desired_state)
{
    for (size_t i = 0; i < hooks->count; i++)
        if (strcmp(hooks->hooks[i]->latest_desired_state.name, desired_state->name) == 0 &&
            hooks->hooks[i]->latest_desired_state.is_registry_hook ==
                desired_state->is_registry_hook)
            return hooks->hooks[i];
    return NULL;
}

static struct hook *add_hook(struct registry_hooks *hooks,
                             const struct registry_hook_desired_state *desired_state)
{
    struct hook *hook = hooks->count < REGISTRY_HOOKS_MAX ? calloc(1, sizeof(*hook)) : NULL;

    if (hook == NULL) {
        log_err("too many hooks, ignoring one", "vrouter=%s", desired_state->name);
        return NULL;
    }
    hook->hooks = hooks;
    hook->latest_desired_state = *desired_state;
    memcpy(hook->status.name, desired_state->name, sizeof(hook->status.name));
    hook->status.is_registry_hook = desired_state->is_registry_hook;
    registry_hook_queue_init(&hook->queue, read_marker_file(hook));
    registry_program_runner_init(&hook->runner, hooks->context->loop, "hook", hook);
    hook->runner.on_done = handle_program_exit;
    hooks->hooks[hooks->count++] = hook;
    return hook;
}

/*
 * Returns true if the message `desired_state` only repeats the state for which the hook was already
 * triggered. reghad sends such a repeat after it or regha-vrrp has restarted. The start of a new
 * registry process is never treated as a repeat.
 */
static bool is_repeated_state(const struct hook *hook,
                              const struct registry_hook_desired_state *desired_state)
{
    return desired_state->previous_state == REGISTRY_HOOK_STATE_NONE &&
           desired_state->state == hook->queue.latest_change.state &&
           (!desired_state->is_registry_hook || desired_state->state_changed_ns == 0);
}

static void apply_hook_desired_state(struct hook *hook,
                                     const struct registry_hook_desired_state *desired_state,
                                     struct monotime now)
{
    const uint8_t previous_state = hook->latest_desired_state.previous_state;

    hook->is_configured = true;
    if (desired_state->state == REGISTRY_HOOK_STATE_NONE)
        return;
    /*
     * The state has not changed, but store the message anyway, because a reload may have changed
     * the list of programs.
     */
    if (is_repeated_state(hook, desired_state)) {
        hook->latest_desired_state = *desired_state;
        hook->latest_desired_state.previous_state = previous_state;
        return;
    }
    hook->latest_desired_state = *desired_state;
    registry_hook_queue_push(
        &hook->queue,
        (struct registry_hook_state_change){desired_state->state, desired_state->state_changed_ns});
    run_next_program(hook, now);
}

/* Runs the hook with the state STOP, unless it never ran or STOP is already its latest state. */
static void run_hook_for_stop_state(struct hook *hook, struct monotime now)
{
    hook->is_configured = false;
    if (hook->queue.latest_change.state == REGISTRY_HOOK_STATE_NONE ||
        hook->queue.latest_change.state == REGISTRY_HOOK_STATE_STOP)
        return;
    hook->latest_desired_state.previous_state = hook->queue.latest_change.state;
    hook->latest_desired_state.state = REGISTRY_HOOK_STATE_STOP;
    registry_hook_queue_push(&hook->queue,
                             (struct registry_hook_state_change){REGISTRY_HOOK_STATE_STOP, now.ns});
    run_next_program(hook, now);
}

static bool
desired_states_contain_hook(const struct registry_hook_desired_state *const *desired_states,
                            size_t count, const struct registry_hook_desired_state *desired_state)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(desired_states[i]->name, desired_state->name) == 0 &&
            desired_states[i]->is_registry_hook == desired_state->is_registry_hook)
            return true;
    return false;
}

void registry_hooks_set_desired_states(
    struct registry_hooks *hooks, const struct registry_hook_desired_state *const *desired_states,
    size_t count, bool is_partial_update, struct monotime now)
{
    for (size_t i = 0; i < hooks->count && !is_partial_update; i++)
        if (hooks->hooks[i]->is_configured &&
            !desired_states_contain_hook(desired_states, count,
                                         &hooks->hooks[i]->latest_desired_state))
            run_hook_for_stop_state(hooks->hooks[i], now);
    remove_unconfigured_hooks(hooks);
    for (size_t i = 0; i < count; i++) {
        const char *error_message = registry_validation_check_hook_desired_state(desired_states[i]);
        if (error_message != NULL) {
            log_err("rejected invalid hook settings from reghad", "reason=\"%s\"", error_message);
            continue;
        }
        struct hook *hook = find_hook(hooks, desired_states[i]);
        if (hook == NULL)
            hook = add_hook(hooks, desired_states[i]);
        if (hook != NULL)
            apply_hook_desired_state(hook, desired_states[i], now);
    }
}

void registry_hooks_run_for_stop_state(struct registry_hooks *hooks, struct monotime now)
{
    for (size_t i = 0; i < hooks->count; i++)
        run_hook_for_stop_state(hooks->hooks[i], now);
}

bool registry_hooks_are_idle(const struct registry_hooks *hooks)
{
    for (size_t i = 0; i < hooks->count; i++)
        if (!registry_hook_queue_is_idle(&hooks->hooks[i]->queue))
            return false;
    return true;
}

const struct registry_hook_status *registry_hooks_get_status(const struct registry_hooks *hooks,
                                                             size_t i)
{
    return i < hooks->count ? &hooks->hooks[i]->status : NULL;
}

void registry_hooks_fini(struct registry_hooks *hooks)
{
    for (size_t i = 0; i < hooks->count; i++)
        free_hook(hooks->hooks[i]);
}
