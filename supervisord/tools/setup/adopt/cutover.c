/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/cutover.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/port_owner.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/backup/adoption.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/setup/adopt/compose/services.h"
#include "supervisord/tools/setup/adopt/pull.h"
#include "supervisord/tools/setup/adopt/reply.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/adopt/source/proxy.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/probe_image.h"
#include "supervisord/tools/setup/system/terminal/interrupt.h"

#define PROXY_UNIT      "regha-proxy.service"
#define STOP_TIMEOUT_NS (60 * NS_PER_S)

static int disable_node_proxy(struct err *err)
{
    return setup_command_check_unit_state("is-enabled", PROXY_UNIT)
               ? setup_command_run(err, "systemctl --quiet disable --now " PROXY_UNIT)
               : 0;
}

static void reload_kept_proxy(const struct setup_adopt_record *record)
{
    struct url url;

    if (record->compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE &&
        url_parse(record->proxy.url, &url) == URL_OK)
        setup_proxy_reload_container(url.port);
}

/* The way back. */

static int restart_old_registry(struct setup_adopt_record *record, struct err *err)
{
    int r = disable_node_proxy(err);

    if (r == 0)
        r = setup_compose_services_undo(&record->compose, err);
    if (r == 0)
        r = setup_stop_undo(&record->stop, err);
    if (r < 0) {
        fprintf(stderr, "The old registry could not be started: %s\nThese commands start it:\n",
                err->text);
        setup_compose_services_print_undo_commands(&record->compose, stderr);
        setup_stop_print_undo_commands(&record->stop, stderr);
        return err_set(err, -r, "the old registry is not running");
    }
    reload_kept_proxy(record);
    if (record->stop.manual_steps[0] != '\0')
        fprintf(stderr, "The old registry has all images. To use it, undo these steps:\n%s",
                record->stop.manual_steps);
    else
        fputs("The old registry was started again. It has all images.\n", stderr);
    if (record->proxy.url[0] != '\0')
        fputs("If you have changed the proxy's backend, pushes fail until you change it back.\n",
              stderr);
    return setup_adopt_record_enter(record, SETUP_ADOPT_PHASE_IMPORTING, err);
}

/* `verifier` may be NULL. */
static int undo_up_to(enum setup_adopt_phase last_phase, struct setup_adopt_verifier *verifier,
                      struct err *err)
{
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    int r = setup_adopt_record_load(&record, err);

    if (r < 0 || record.phase == SETUP_ADOPT_PHASE_IMPORTING || record.phase > last_phase)
        return r == -ENOENT ? 0 : r;
    r = restart_old_registry(&record, err);
    if (r == 0 && verifier)
        setup_adopt_pull_after_undo(verifier, record.stop.manual_steps[0] == '\0');
    return r;
}

bool setup_adopt_cutover_can_undo(void)
{
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    struct err ignored_err;

    return setup_adopt_record_load(&record, &ignored_err) == 0 &&
           record.phase < SETUP_ADOPT_PHASE_OPENING;
}

int setup_adopt_cutover_undo(struct err *err)
{
    return undo_up_to(SETUP_ADOPT_PHASE_SERVING, NULL, err);
}

int setup_adopt_cutover_abandon(const struct setup_options *options, struct err *err)
{
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    CLEANUP(setup_machine_free) struct setup_machine machine = {.storage_ca_fd = -1};
    CLEANUP(setup_adopt_verify_fini)
    struct setup_adopt_verifier verifier = {options, &machine, .record = &record};
    int r = setup_adopt_record_load(&record, err);

    if (r == 0)
        r = setup_adopt_cutover_undo(err);
    if (r < 0)
        return r;
    /* Even before the stop, the proxy's backend may have been changed. */
    if (setup_machine_inspect(&machine, NULL, err) == 0 && setup_machine_is_configured(&machine))
        setup_adopt_pull_after_undo(&verifier, record.phase != SETUP_ADOPT_PHASE_IMPORTING &&
                                                   record.stop.manual_steps[0] == '\0');
    return 0;
}

/* A child that outlives Ctrl-C, a lost ssh connection and a crash. It wakes when the pipe closes. */
struct guard {
    struct setup_adopt_verifier *verifier;
    int pipe_fds[2], exit_fd;
    sigset_t signal_mask; /* Of the command. */
};

static int run_guard(void *argument)
{
    static const int ignored_signals[] = {SIGINT, SIGHUP, SIGPIPE};
    const struct guard *guard = argument;
    struct err err;
    char byte;

    (void)setsid();
    guard->verifier->is_login_settled = true; /* This process has no terminal. */
    for (size_t i = 0; i < ARRAY_SIZE(ignored_signals); i++)
        sigaction(ignored_signals[i], &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    /* A container that the guard starts would inherit the blocked signals. */
    setup_interrupt_restore(&guard->signal_mask);
    while (read(guard->pipe_fds[0], &byte, sizeof(byte)) < 0 && errno == EINTR)
        continue;
    return undo_up_to(SETUP_ADOPT_PHASE_STOPPING, guard->verifier, &err) < 0 ? EXIT_FAILURE
                                                                             : EXIT_SUCCESS;
}

static int start_guard(struct guard *guard, int lock_fd, struct err *err)
{
    if (pipe2(guard->pipe_fds, O_CLOEXEC) < 0)
        return err_set_from_errno(err, "cannot create a pipe");
    fflush(NULL);
    guard->signal_mask = setup_interrupt_block();
    guard->exit_fd =
        process_start_child(run_guard, guard, KEPT_FDS(guard->pipe_fds[0], lock_fd), NULL);
    setup_interrupt_restore(&guard->signal_mask);
    if (guard->exit_fd < 0)
        return err_set(err, -guard->exit_fd, "cannot start a process: %s",
                       strerror(-guard->exit_fd));
    return 0;
}

static void release_guard(const struct guard *guard)
{
    cleanup_close(&guard->pipe_fds[0]);
    cleanup_close(&guard->pipe_fds[1]);
    if (guard->exit_fd >= 0)
        (void)process_reap_child(guard->exit_fd);
}

/* The stop. */

static bool has_client_port(const struct registry_config_info *info)
{
    return info->adoption.uses_node_proxy ? info->has_node_proxy
                                          : info->port == info->adoption.port;
}

static int check_stopped(const struct setup_adopt_record *record, struct err *err)
{
    const int r = setup_adopt_record_is_source_running(record, err);

    return r == 1 ? err_set(err, EBUSY, "%s is running, and may take pushes", record->description)
                  : r;
}

static int check_port_free(const struct registry_config_info *info, struct err *err)
{
    struct port_owner owner;

    if (has_client_port(info) || !port_owner_exists("", info->adoption.port))
        return 0;
    port_owner_find("", info->adoption.port, &owner);
    port_owner_describe(&owner, err->text, sizeof(err->text));
    return -EADDRINUSE;
}

static int stop_old_registry(const struct setup_adopt_record *record,
                             const struct registry_config_info *info, struct err *err)
{
    /* An interrupted cutover may have left the proxy on the port. */
    int r = info->has_node_proxy ? 0 : disable_node_proxy(err);

    if (r == 0 && (record->stop.action_count > 0 || record->compose.project[0] != '\0')) {
        puts("Stopping the old registry.");
        r = setup_compose_services_stop(&record->compose, record->target.text, err);
        if (r == 0)
            r = setup_stop_run(&record->stop, err);
    }
    const struct monotime deadline = monotime_add(monotime_now(), STOP_TIMEOUT_NS);
    while (r == 0 && (check_stopped(record, err) < 0 || check_port_free(info, err) < 0)) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return -EBUSY;
        admin_daemon_pause();
    }
    return r;
}

/* The changes of the cluster. */

static int run_briefly(const struct setup_adopt_images *images, admin_target_handler *handler,
                       struct err *err)
{
    struct admin_call call = *images->call;

    call.is_brief = true;
    return admin_target_run(&call, NULL, handler, images->record, err);
}

static int commit_networks(struct admin_target *target, const void *record, struct err *err)
{
    const int r = setup_adopt_rules_stage(record, target, err);

    return r <= 0 ? r : admin_change_commit(target->change, err);
}

int setup_adopt_cutover_admit_networks(const struct setup_adopt_images *images, struct err *err)
{
    struct setup_adopt_record *record = images->record;

    if (record->networks.is_set && !record->has_staged_networks) {
        const int r = run_briefly(images, commit_networks, err);

        if (r < 0)
            return r;
        record->has_staged_networks = true;
    }
    return run_briefly(images, setup_adopt_rules_print_final, err);
}

int setup_adopt_cutover_check_networks(const struct setup_adopt_images *images, struct err *err)
{
    return run_briefly(images, setup_adopt_rules_check_final, err);
}

static int commit_port(struct admin_target *target, const void *record, struct err *err)
{
    int r = admin_adoption_stage_client_port(target, true, err);

    if (r >= 0)
        r = setup_adopt_rules_stage_final(record, target, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int take_port(const struct setup_adopt_images *images,
                     const struct registry_config_info *info, struct err *err)
{
    SETUP_INTERRUPT_BLOCK_IN_SCOPE();
    struct err ignored_err;

    printf("Giving the cluster port %u.\n", info->adoption.port);
    int r = setup_adopt_record_enter(images->record, SETUP_ADOPT_PHASE_SERVING, err);
    if (r == 0 && info->adoption.uses_node_proxy)
        r = setup_command_run(err, "systemctl --quiet enable --now " PROXY_UNIT);
    if (r == 0)
        r = run_briefly(images, commit_port, err);
    if (r == -ETIMEDOUT) /* The change may still take effect. */
        return err_set(err, ETIMEDOUT,
                       "the old registry is stopped, so repeat this command soon: %s", err->text);
    if (r < 0)
        (void)setup_adopt_record_enter(images->record, SETUP_ADOPT_PHASE_STOPPING, &ignored_err);
    return r;
}

/* The client check takes its URL from the new header, and recognizes the cluster by it. */
static int replace_code_with_url(struct admin_target *target, const char *url, struct err *err)
{
    char list[PATH_MAX];
    struct strbuf yaml = strbuf_from_buffer(list, sizeof(list));
    const struct admin_target_key keys[] = {
        {"http.headers." REGISTRY_YAML_PROXY_HEADER, list, true},
        {.path = "http.headers." SETUP_ADOPT_REPLY_HEADER},
        {.path = NULL}};

    strbuf_add(&yaml, "['");
    strbuf_add_percent_encoded(&yaml, url, strlen(url), ":/[]%");
    strbuf_add(&yaml, "']");
    return admin_target_set_keys(target, keys, err);
}

static int commit_thaw(struct admin_target *target, const void *argument, struct err *err)
{
    const struct setup_adopt_record *record = argument;

    if (!cluster_state_is(target->registry, CLI_STATE_ADOPTION))
        return 0;
    int r = admin_freeze_set(target, false, err);
    if (r == 0 && record->stays_readonly)
        r = admin_freeze_set(target, true, err);
    if (r == 0 && record->proxy.url[0] != '\0')
        r = replace_code_with_url(target, record->proxy.url, err);
    if (r >= 0)
        r = setup_adopt_rules_stage_final(record, target, err);
    return r < 0 ? r : admin_change_commit(target->change, err);
}

static int push_probe_image(struct admin_target *target, const void *unused, struct err *err)
{
    (void)unused;
    (void)err;
    setup_probe_image_push(target->settings, &target->info);
    return 0;
}

static int accept_pushes(const struct setup_adopt_images *images, struct err *err)
{
    puts("Accepting pushes.");
    int r = setup_adopt_record_enter(images->record, SETUP_ADOPT_PHASE_OPENING, err);
    if (r == 0)
        r = setup_adopt_images_end_mirror(images, err);
    if (r == 0)
        r = run_briefly(images, commit_thaw, err);
    if (r == 0)
        r = run_briefly(images, push_probe_image, err);
    if (r < 0)
        return err_set(err, -r, "pushes may be refused until you repeat this command: %s",
                       err->text);
    return setup_adopt_record_enter(images->record, SETUP_ADOPT_PHASE_FINISHED, err);
}

/* The sequence. */

static int replace_old_registry(const struct setup_adopt_images *images,
                                const struct registry_config_info *info,
                                struct setup_adopt_verifier *verifier, int lock_fd, struct err *err)
{
    struct setup_adopt_record *record = images->record;
    CLEANUP(release_guard) struct guard guard = {verifier, .pipe_fds = {-1, -1}, .exit_fd = -1};
    /* Once the cluster has taken the port, the old registry could not start. */
    const bool has_taken_port = record->phase == SETUP_ADOPT_PHASE_SERVING && has_client_port(info);
    int r = start_guard(&guard, lock_fd, err);

    if (r == 0 && !has_taken_port)
        r = setup_adopt_record_enter(record, SETUP_ADOPT_PHASE_STOPPING, err);
    if (r == 0)
        r = stop_old_registry(record, info, err);
    if (r == 0)
        r = setup_adopt_images_import(images, err);
    if (r == 0)
        r = setup_adopt_images_compare(images, err);
    if (r == 0)
        r = setup_compose_services_start(&record->compose, err);
    if (r < 0)
        return r;
    reload_kept_proxy(record);
    r = setup_adopt_verify_cluster(verifier, err);
    if (r == 0)
        r = setup_adopt_pull_after_stop(verifier, err);
    if (r == 0)
        r = check_stopped(record, err);
    if (r < 0)
        return r;
    return has_client_port(info) ? setup_adopt_record_enter(record, SETUP_ADOPT_PHASE_SERVING, err)
                                 : take_port(images, info, err);
}

int setup_adopt_cutover_run(const struct setup_adopt_images *images,
                            const struct registry_config_info *info,
                            struct setup_adopt_verifier *verifier, int lock_fd, struct err *err)
{
    int r = 0;

    if (images->record->phase < SETUP_ADOPT_PHASE_OPENING)
        r = replace_old_registry(images, info, verifier, lock_fd, err);
    else if (check_stopped(images->record, err) < 0)
        r = err_set(err, EBUSY, "%s; stop it, and add its new images with `reghactl import` later",
                    err->text);
    return r < 0 ? r : accept_pushes(images, err);
}
