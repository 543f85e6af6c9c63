/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-launcher - starts, stops and supervises registries, as reghad wants.
 *
 * SIGTERM and SIGINT: every registry is drained and stopped, then the launcher ends; but if systemd
 * only restarts its unit, they run on. SIGUSR2: it ends, and they run on. So they do if it is
 * killed; the next launcher adopts them.
 */
#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <linux/capability.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/os/confine.h"
#include "base/os/options.h"
#include "base/os/process.h"
#include "base/os/service.h"
#include "registry-launcher/goal_check.h"
#include "registry-launcher/goals.h"
#include "registry-launcher/policy.h"
#include "registry-launcher/supervise.h"

#define PROGRAM        "regha-launcher"
#define FOLDER         PROCESS_RUNTIME_DIR "/launcher"
#define STALL_NS       (20 * NS_PER_MS)
#define ANSWER_WAIT_NS (1 * NS_PER_S) /* of systemd, whether it restarts our unit */

struct launcher {
    struct registry_context context;
    struct service service;
    struct registry_supervise *supervise;
    struct registry_hooks *hooks;
    struct registry_exec_probes *exec_probes;
    struct registry_goals *goals; /* NULL while it starts */
    struct loop_timer answer;     /* of systemd, whether it restarts us */
    bool stopping;
    bool is_stopped; /* all registries */
    bool decided;    /* whether the registries are stopped or left */
};

static void show_status(struct launcher *launcher)
{
    char text[128];

    registry_supervise_summary(launcher->supervise, text, sizeof(text));
    service_status(&launcher->service, "%s", text);
}

/* Each hook has its deadline, so that they do not hold up the end for ever. */
static void end_if_over(struct launcher *launcher)
{
    if (launcher->is_stopped && registry_hooks_are_idle(launcher->hooks))
        loop_stop(launcher->context.loop, EXIT_SUCCESS);
}

static void handle_stopped(void *owner)
{
    struct launcher *launcher = owner;

    launcher->is_stopped = true;
    end_if_over(launcher);
}

static void handle_report(void *owner, const struct wire_layout *layout, const void *value, int fd)
{
    struct launcher *launcher = owner;

    if (launcher->goals != NULL) { /* else the first to connect gets all of it */
        registry_goals_report(launcher->goals, layout, value, fd);
        if (layout == &registry_message_status)
            show_status(launcher);
    }
    end_if_over(launcher);
}

static void stop_all(struct launcher *launcher, struct monotime now)
{
    loop_timer_cancel(launcher->context.loop, &launcher->answer);
    launcher->decided = true;
    log_info(
        "stopping: every registry is stopped first" LOG_ID("stops every registry, then itself"),
        "");
    registry_hooks_stop(launcher->hooks, now);
    registry_supervise_stop(launcher->supervise, launcher, handle_stopped, now);
}

static void leave(struct launcher *launcher)
{
    log_info("ending, the registries run on" LOG_ID("ends and leaves the registries running"), "");
    loop_stop(launcher->context.loop, EXIT_SUCCESS);
}

static void handle_answered(void *owner, bool restart, struct monotime now)
{
    struct launcher *launcher = owner;

    if (launcher->decided)
        return; /* too late */
    if (restart)
        leave(launcher);
    else
        stop_all(launcher, now);
}

static void handle_no_answer(struct loop_timer *timer, struct monotime now)
{
    stop_all(timer->owner, now);
}

static void handle_signal(void *owner, int number, struct monotime now)
{
    struct launcher *launcher = owner;

    if (launcher->stopping)
        return;
    launcher->stopping = true;
    service_stopping(&launcher->service);
    if (number == SIGUSR2) {
        leave(launcher);
    } else if (launcher->context.bus != NULL && registry_bus_is_our_manager()) {
        (void)loop_timer_set(launcher->context.loop, &launcher->answer,
                             monotime_add(now, ANSWER_WAIT_NS));
        registry_bus_ask_restart(launcher->context.bus, launcher, handle_answered);
    } else {
        stop_all(launcher, now);
    }
}

static int confine(struct err *err)
{
    const struct confine_params params = {
        .user = PROCESS_LAUNCHER_USER,
        .capabilities = {CAP_SETUID, CAP_SETGID, CAP_KILL},
        .capability_count = 3,
        .group = PROCESS_GROUP,
    };

    return confine_self(&params, err);
}

static int open_goals(struct launcher *launcher, struct err *err)
{
    struct registry_goals_params params = {.path = PROCESS_LAUNCHER_SOCKET,
                                           .supervise = launcher->supervise,
                                           .hooks = launcher->hooks,
                                           .exec_probes = launcher->exec_probes};
    gid_t gid;
    int failed = confine_lookup_user(PROCESS_REGHAD_USER, &params.user, &gid, err);
    const struct group *group = failed < 0 ? NULL : getgrnam(PROCESS_GROUP);

    params.group = group != NULL ? group->gr_gid : gid;
    if (failed == 0)
        failed = registry_goals_open(launcher->context.loop, &params, &launcher->goals, err);
    return failed;
}

/* Adopts what runs before reghad can connect. */
static int start(struct launcher *launcher, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGUSR2, 0};
    struct registry_context *context = &launcher->context;
    int failed = loop_new(STALL_NS, &context->loop, err);

    if (failed == 0 && loop_signals(context->loop, signals, handle_signal, launcher) < 0)
        failed = err_set(err, ENOMEM, "cannot wait for signals");
    if (failed == 0 && registry_bus_is_there())
        failed = registry_bus_open(context->loop, &context->bus, err);
    if (failed < 0)
        return failed;
    if (!process_has_pidfd())
        log_warning("pidfd_open is refused here: the end of a registry is noticed a moment later",
                    "missing=\"Linux 5.3, or a container engine that allows the call\"");
    service_start(&launcher->service, context->loop);
    loop_timer_init(&launcher->answer, "restart-answer", handle_no_answer, launcher);
    context->folder = FOLDER;
    context->bundle_folder = PROCESS_BUNDLE_DIR;
    context->policy_path = REGISTRY_POLICY_PATH;
    context->own = registry_bus_is_our_manager() ? REGISTRY_BACKEND_SYSTEMD : REGISTRY_BACKEND_EXEC;
    context->owner = launcher;
    context->report = handle_report;
    registry_cgroup_find(&context->cgroups);
    failed = registry_hooks_new(context, &launcher->hooks, err);
    if (failed == 0)
        failed = registry_exec_probes_new(context, &launcher->exec_probes, err);
    if (failed == 0)
        failed = registry_supervise_new(context, &launcher->supervise, err);
    return failed < 0 ? failed : open_goals(launcher, err);
}

static void stop(struct launcher *launcher)
{
    registry_goals_close(launcher->goals);
    registry_exec_probes_free(launcher->exec_probes);
    registry_hooks_free(launcher->hooks);
    registry_supervise_free(launcher->supervise);
    registry_bus_close(launcher->context.bus);
    loop_free(launcher->context.loop);
}

static int run(void)
{
    struct launcher launcher = {.goals = NULL};
    struct err err;
    int status = EXIT_FAILURE;

    if (sodium_init() < 0) {
        log_err("cannot start", "reason=\"libsodium does not work here\"");
        return status;
    }
    process_raise_file_limit(); /* a program that runs needs two, and at a failover there are many */
    if (confine(&err) < 0 || start(&launcher, &err) < 0) {
        log_err("cannot start", "reason=\"%s\"", err.text);
    } else {
        service_ready(&launcher.service);
        show_status(&launcher);
        status = loop_run(launcher.context.loop);
    }
    stop(&launcher);
    return status;
}

/* In the unit of a registry: become it. Comes back only with a failure. */
static int become(const char *instance)
{
    char name[REGISTRY_NAME_BYTES];
    bool is_second;
    struct registry_state_file state;
    struct registry_goal goal;
    struct registry_policy policy;
    struct registry_program_failure failure = {.cause = REGISTRY_CAUSE_REFUSED};
    struct err err;

    if (!registry_unit_parse(instance, name, &is_second)) {
        fprintf(stderr, "%s: \"%.64s\" is no name of a registry\n", PROGRAM, instance);
        return REGISTRY_UNIT_STATUS;
    }
    CLEANUP(cleanup_close)
    int report = registry_unit_open_report(FOLDER, name);
    if (registry_state_file_read(FOLDER, name, &state, &goal, &err) < 0 ||
        registry_policy_read(REGISTRY_POLICY_PATH, name, NULL, &policy, &err) < 0) {
        snprintf(failure.words, sizeof(failure.words), "%.180s", err.text);
    } else if (!state.has_goal) {
        snprintf(failure.words, sizeof(failure.words),
                 "its goal was saved by another version of %s, which must be restarted", PROGRAM);
    } else {
        const struct registry_backend_start begin = {.params = &goal.params,
                                                     .policy = &policy,
                                                     .folder = PROCESS_BUNDLE_DIR,
                                                     .digest = state.bundle,
                                                     .readonly = goal.readonly,
                                                     .no_purging = goal.no_purging,
                                                     .no_cache = goal.no_cache};

        /* The stream of the second unit bears its name, and not the registry's. */
        registry_program_become(&begin, !is_second, &failure);
    }
    fprintf(stderr, "%s: the registry %s cannot be started: %s\n", PROGRAM, name, failure.words);
    if (report >= 0)
        (void)!write(report, &failure, sizeof(failure)); /* the line above says it, too */
    return REGISTRY_UNIT_STATUS;
}

int main(int argc, char **argv)
{
    enum log_level level;

    if (argc == 3 && strcmp(argv[1], "--exec") == 0)
        return become(argv[2]);
    const int done =
        options_parse(argc, argv, PROGRAM,
                      "Starts, stops and keeps registries as reghad wants. With --exec "
                      "NAME, in the unit\nof a registry: becomes it.",
                      &level);
    if (done == OPTIONS_DONE)
        return EXIT_SUCCESS;
    if (done != 0)
        return done;
    log_open(PROGRAM, level);
    return run();
}
