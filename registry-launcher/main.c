/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-launcher - starts, stops and supervises registries on behalf of reghad.
 *
 * On SIGTERM or SIGINT the launcher drains and stops all registries and then exits. It leaves the
 * registries running, for the next launcher to adopt, in three cases: systemd is only restarting
 * the launcher's unit, the launcher receives SIGUSR2, or it is killed.
 */
#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <linux/capability.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/os/options.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/os/systemd_notify.h"
#include "base/strbuf.h"
#include "registry-launcher/ipc_server.h"
#include "registry-launcher/spawn/allowlist.h"
#include "registry-launcher/supervisor.h"

#define PROGRAM_NAME            "regha-launcher"
#define STATE_DIR               PROCESS_RUNTIME_DIR "/launcher"
#define LOOP_STALL_THRESHOLD_NS (20 * NS_PER_MS)
/* Time to wait at shutdown for systemd to report whether it is restarting the launcher's unit. */
#define SYSTEMD_RESTART_QUERY_TIMEOUT_NS (1 * NS_PER_S)

struct launcher {
    struct registry_launcher_context context;
    struct systemd_notifier systemd_notifier;
    struct registry_supervisor supervisor;
    struct registry_hooks hooks;
    struct registry_exec_probes exec_probes;
    /* The socket server for reghad; NULL during startup. */
    struct registry_ipc_server *ipc_server;
    /* Limits the wait for systemd to report whether it is restarting the launcher's unit. */
    struct loop_timer restart_query_timer;
    bool is_stopping;
    bool registries_stopped; /* All registries have stopped. */
    /*
     * At shutdown: the launcher has decided whether to stop the registries or leave them running.
     */
    bool shutdown_mode_decided;
};

static void update_systemd_status(struct launcher *launcher)
{
    char text[128];

    registry_supervisor_format_summary(&launcher->supervisor, text, sizeof(text));
    systemd_notify_status(&launcher->systemd_notifier, "%s", text);
}

/*
 * Exits once all registries and hooks have finished. Hooks have timeouts, so they cannot delay this
 * forever.
 */
static void exit_if_done(struct launcher *launcher)
{
    if (launcher->registries_stopped && registry_hooks_are_idle(&launcher->hooks))
        loop_stop(launcher->context.loop, EXIT_SUCCESS);
}

static void handle_registries_stopped(void *owner)
{
    struct launcher *launcher = owner;

    launcher->registries_stopped = true;
    exit_if_done(launcher);
}

static void send_to_reghad(void *owner, const struct wire_layout *layout, const void *value, int fd)
{
    struct launcher *launcher = owner;

    /* During startup there are no clients; they get the full state on connect. */
    if (launcher->ipc_server != NULL) {
        registry_ipc_server_broadcast(launcher->ipc_server, layout, value, fd);
        if (layout == &registry_message_status_layout)
            update_systemd_status(launcher);
    }
    exit_if_done(launcher);
}

static void stop_all_registries(struct launcher *launcher, struct monotime now)
{
    loop_timer_cancel(launcher->context.loop, &launcher->restart_query_timer);
    launcher->shutdown_mode_decided = true;
    log_info("shutting down after stopping all registries", "");
    registry_hooks_run_for_stop_state(&launcher->hooks, now);
    registry_supervisor_stop(&launcher->supervisor, launcher, handle_registries_stopped, now);
}

static void exit_leaving_registries_running(struct launcher *launcher)
{
    log_info("exiting and leaving the registries running", "");
    loop_stop(launcher->context.loop, EXIT_SUCCESS);
}

static void handle_restart_query_reply(void *owner, bool is_unit_restarting, struct monotime now)
{
    struct launcher *launcher = owner;

    if (launcher->shutdown_mode_decided)
        return; /* The reply came after the timeout. */
    if (is_unit_restarting)
        exit_leaving_registries_running(launcher);
    else
        stop_all_registries(launcher, now);
}

static void handle_restart_query_timeout(struct loop_timer *timer, struct monotime now)
{
    stop_all_registries(timer->owner, now);
}

static void handle_signal(void *owner, int signal_number, struct monotime now)
{
    struct launcher *launcher = owner;

    if (launcher->is_stopping)
        return;
    launcher->is_stopping = true;
    systemd_notify_stopping(&launcher->systemd_notifier);
    if (signal_number == SIGUSR2) {
        exit_leaving_registries_running(launcher);
    } else if (launcher->context.bus != NULL && registry_dbus_runs_in_launcher_unit()) {
        (void)loop_timer_set(launcher->context.loop, &launcher->restart_query_timer,
                             monotime_add(now, SYSTEMD_RESTART_QUERY_TIMEOUT_NS));
        registry_dbus_query_launcher_restart(launcher->context.bus, launcher,
                                             handle_restart_query_reply);
    } else {
        stop_all_registries(launcher, now);
    }
}

static int drop_privileges(struct err *err)
{
    const struct privileges_params params = {
        .user = PROCESS_LAUNCHER_USER,
        .capabilities = {CAP_SETUID, CAP_SETGID, CAP_KILL},
        .capability_count = 3,
        .group = PROCESS_SOCKET_GROUP,
    };

    return privileges_drop(&params, err);
}

static int open_ipc_server(struct launcher *launcher, struct err *err)
{
    struct registry_ipc_server_params params = {.socket_path = PROCESS_LAUNCHER_SOCKET,
                                                .supervisor = &launcher->supervisor,
                                                .hooks = &launcher->hooks,
                                                .exec_probes = &launcher->exec_probes};
    gid_t gid;
    int r = privileges_lookup_user(PROCESS_REGHAD_USER, &params.allowed_uid, &gid, err);
    const struct group *group = r < 0 ? NULL : getgrnam(PROCESS_SOCKET_GROUP);

    params.socket_gid = group != NULL ? group->gr_gid : gid;
    if (r == 0)
        r = registry_ipc_server_open(launcher->context.loop, &params, &launcher->ipc_server, err);
    return r;
}

/* Sets up all subsystems. Running registries are adopted before the socket for reghad is opened. */
static int start_launcher(struct launcher *launcher, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGUSR2, 0};
    struct registry_launcher_context *context = &launcher->context;
    int r = loop_new(LOOP_STALL_THRESHOLD_NS, &context->loop, err);

    if (r == 0 && loop_watch_signals(context->loop, signals, handle_signal, launcher) < 0)
        r = err_set(err, ENOMEM, "cannot set up signal handling");
    if (r == 0 && registry_dbus_has_systemd())
        r = registry_dbus_open(context->loop, &context->bus, err);
    if (r < 0)
        return r;
    if (!process_is_pidfd_supported())
        log_warning("pidfd_open is not available: registry exits are detected with a short delay",
                    "missing=\"Linux 5.3, or a container engine that allows the call\"");
    systemd_notify_init(&launcher->systemd_notifier, context->loop);
    loop_timer_init(&launcher->restart_query_timer, "restart-answer", handle_restart_query_timeout,
                    launcher);
    context->state_dir = STATE_DIR;
    context->bundle_dir = PROCESS_CONFIG_BUNDLE_DIR;
    context->allowlist_path = REGISTRY_ALLOWLIST_PATH;
    context->default_backend =
        registry_dbus_runs_in_launcher_unit() ? REGISTRY_BACKEND_SYSTEMD : REGISTRY_BACKEND_EXEC;
    context->owner = launcher;
    context->send_to_reghad = send_to_reghad;
    registry_cgroup_find_parent_dir(&context->cgroups);
    launcher->hooks.context = launcher->exec_probes.context = context;
    r = registry_supervisor_init(&launcher->supervisor, context, err);
    return r < 0 ? r : open_ipc_server(launcher, err);
}

static void stop_launcher(struct launcher *launcher)
{
    registry_ipc_server_close(launcher->ipc_server);
    registry_exec_probes_fini(&launcher->exec_probes);
    registry_hooks_fini(&launcher->hooks);
    registry_supervisor_fini(&launcher->supervisor);
    registry_dbus_close(launcher->context.bus);
    loop_free(launcher->context.loop);
}

static int run(void)
{
    struct launcher launcher = {.ipc_server = NULL};
    struct err err;
    int status = EXIT_FAILURE;

    /* Each running hook needs two file descriptors, and a failover runs many hooks at once. */
    process_raise_open_file_limit();
    if (drop_privileges(&err) < 0 || start_launcher(&launcher, &err) < 0) {
        log_err("cannot start", "reason=\"%s\"", err.text);
    } else {
        systemd_notify_ready(&launcher.systemd_notifier);
        update_systemd_status(&launcher);
        status = loop_run(launcher.context.loop);
    }
    stop_launcher(&launcher);
    return status;
}

/*
 * Implements --exec: replaces this process with the registry, inside the registry's systemd unit.
 * Returns only on failure.
 */
static int exec_registry(const char *instance)
{
    char name[REGISTRY_NAME_BYTES];
    uint8_t slot;
    struct registry_state_file state;
    struct registry_desired_state desired_state;
    struct registry_allowlist_entry allowlist_entry;
    struct registry_program_exec_failure failure = {.cause = REGISTRY_EXIT_START_REFUSED};
    struct err err;

    if (!registry_unit_parse_instance_name(instance, name, &slot)) {
        fprintf(stderr, "%s: invalid registry name \"%s\"\n", PROGRAM_NAME, instance);
        return REGISTRY_UNIT_EXIT_STATUS_EXEC_FAILED;
    }
    CLEANUP(cleanup_close)
    int report_fd = registry_unit_open_exec_failure_file(STATE_DIR, name);
    if (registry_state_file_read(STATE_DIR, name, &state, &desired_state, &err) < 0 ||
        registry_allowlist_lookup(REGISTRY_ALLOWLIST_PATH, name, NULL, &allowlist_entry, &err) <
            0) {
        strbuf_format_message(failure.detail, sizeof(failure.detail), "%s", err.text);
    } else if (!state.has_desired_state) {
        snprintf(failure.detail, sizeof(failure.detail),
                 "the start parameters were saved by another version of %s; restart that service",
                 PROGRAM_NAME);
    } else {
        const struct registry_backend_start_params start = {
            .params = &desired_state.params,
            .allowlist_entry = &allowlist_entry,
            .bundle_dir = PROCESS_CONFIG_BUNDLE_DIR,
            .bundle_digest = state.bundle_dir_digest,
            .readonly = desired_state.readonly,
            .disable_upload_purging = desired_state.disable_upload_purging,
            .disable_descriptor_cache = desired_state.disable_descriptor_cache,
            .disable_redirects = desired_state.disable_redirects,
            .disable_debug_server = state.disable_debug_server};

        /*
         * In NAME:2 and the later units, systemd would label the log lines with that unit's name.
         * To keep one label, these units open their own journal stream under the registry's name.
         */
        registry_program_exec(&start, slot == 0, &failure);
    }
    fprintf(stderr, "%s: cannot start registry \"%s\": %s\n", PROGRAM_NAME, name, failure.detail);
    /* A failed write is harmless: the error was also printed above. */
    if (report_fd >= 0)
        (void)!write(report_fd, &failure, sizeof(failure));
    return REGISTRY_UNIT_EXIT_STATUS_EXEC_FAILED;
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    enum log_level level;

    if (argc == 3 && strcmp(argv[1], "--exec") == 0)
        return exec_registry(argv[2]);
    const int r = options_parse(
        argc, argv, PROGRAM_NAME,
        "Starts, stops and monitors registries for reghad. With --exec NAME, which the\n"
        "registry's systemd unit uses, executes the registry NAME.",
        &level);
    if (r == OPTIONS_EXIT_SUCCESSFULLY)
        return EXIT_SUCCESS;
    if (r != 0)
        return r;
    log_open(PROGRAM_NAME, level);
    return run();
}
