/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-issuer - gives the clients of registries with roles a token for what their user may do.
 *
 * It has no capabilities and reads no file: reghad sends the users and the keys.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sysexits.h>

#include "base/ipc/channel.h"
#include "base/os/options.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/os/systemd_notify.h"
#include "supervisord/issuer/service.h"

#define LOOP_STALL_THRESHOLD_NS (20 * NS_PER_MS)
#define STOP_TIMEOUT_NS         (2 * NS_PER_S)
#define STOP_POLL_NS            (10 * NS_PER_MS)

struct issuer {
    struct loop *loop;
    struct issuer_logins logins;
    struct issuer_service services[ISSUER_SERVICES_MAX];
    struct systemd_notifier systemd_notifier;
    struct log_limit error_log_limit;
    struct channel_server *server;
    struct issuer_push_report push_report;
    struct issuer_statistics statistics;
    bool are_counters_wanted;
    bool is_stopping;
    struct monotime stop_deadline;
    struct loop_timer stop_timer;
};

static void send_sockets(const struct issuer *issuer, struct channel_peer *peer)
{
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++) {
        const struct issuer_service *service = &issuer->services[i];
        const struct issuer_socket message = {service->context.settings.port};

        if (service->listener)
            (void)channel_send(peer, &issuer_message_socket_layout, &message, service->socket_fd);
    }
}

static void handle_connection(void *owner, struct channel_peer *peer)
{
    struct issuer *issuer = owner;

    issuer->are_counters_wanted = false;
    send_sockets(issuer, peer);
}

static void send_push_report(const struct issuer *issuer)
{
    channel_broadcast(issuer->server, &issuer_message_push_report_layout, &issuer->push_report);
}

static void send_counters(const struct issuer *issuer)
{
    if (issuer->are_counters_wanted)
        channel_broadcast(issuer->server, &issuer_message_counters_layout,
                          &issuer->statistics.counters);
}

static void handle_report_timer(struct loop_timer *timer, struct monotime now)
{
    struct issuer *issuer = timer->owner;

    (void)now;
    issuer->statistics.has_unreported_change = false;
    send_counters(issuer);
}

static void handle_push_grant(void *owner, uint32_t token_lifetime_s)
{
    struct issuer *issuer = owner;
    const int64_t validity_ns = ((int64_t)token_lifetime_s + ISSUER_TOKEN_LEEWAY_S) * NS_PER_S;
    const struct monotime valid_until = monotime_add(monotime_now(), validity_ns);

    if (valid_until.ns <= issuer->push_report.valid_until_ns)
        return;
    /* The additional second limits the reports to one per second. */
    issuer->push_report.valid_until_ns = valid_until.ns + NS_PER_S;
    send_push_report(issuer);
}

static struct issuer_service *find_service(struct issuer *issuer, const char *name)
{
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        if (strcmp(issuer->services[i].context.settings.name, name) == 0)
            return &issuer->services[i];
    return NULL;
}

static struct issuer_service *find_closed_service(struct issuer *issuer)
{
    return find_service(issuer, "");
}

static bool is_desired(const struct channel_desired_state *set, const char *name)
{
    for (size_t i = 0; i < set->count; i++)
        if (set->messages[i].layout == &issuer_message_desired_state_layout &&
            strcmp(((const struct issuer_desired_state *)set->messages[i].value)->name, name) == 0)
            return true;
    return false;
}

static int find_socket(const struct channel_desired_state *set, uint16_t port)
{
    for (size_t i = 0; i < set->count; i++)
        if (set->messages[i].layout == &issuer_message_socket_layout &&
            ((const struct issuer_socket *)set->messages[i].value)->port == port)
            return set->messages[i].fd;
    return -1;
}

/* These apply whatever happens to the registry's files. */
static void take_regha_conf_settings(struct issuer_desired_state *settings,
                                     const struct issuer_desired_state *desired)
{
    settings->allows_anonymous_pull = desired->allows_anonymous_pull;
    memcpy(settings->anonymous_repositories, desired->anonymous_repositories,
           sizeof(settings->anonymous_repositories));
    settings->token_lifetime_s = desired->token_lifetime_s;
}

static void apply_message(struct issuer *issuer, const struct channel_desired_state *set,
                          const struct channel_message *message, struct monotime now)
{
    const struct issuer_desired_state *desired = message->value;
    struct issuer_service *service = find_service(issuer, desired->name);
    struct err err;

    issuer->are_counters_wanted = desired->wants_counters;
    if (service)
        take_regha_conf_settings(&service->context.settings, desired);
    const bool keeps_its_files = desired->files_bytes == 0 || (service && desired->is_unconfirmed);
    if (keeps_its_files)
        return;
    if (!service)
        service = find_closed_service(issuer);
    const int r =
        service ? issuer_service_apply(service, desired, message->fd,
                                       find_socket(set, desired->port), &err)
                : err_set(&err, E2BIG, "more than %d registries have roles", ISSUER_SERVICES_MAX);
    if (r < 0)
        log_limited(LOG_LEVEL_ERR, &issuer->error_log_limit, NS_PER_MINUTE, now,
                    "cannot issue tokens with this configuration", "registry=%s reason=\"%s\"",
                    desired->name, err.text);
}

static void handle_desired_state(void *owner, struct channel_peer *peer,
                                 const struct channel_desired_state *set, struct monotime now)
{
    struct issuer *issuer = owner;

    if (issuer->is_stopping)
        return;
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        if (!is_desired(set, issuer->services[i].context.settings.name))
            issuer_service_close(&issuer->services[i]);
    for (size_t i = 0; i < set->count; i++)
        if (set->messages[i].layout == &issuer_message_desired_state_layout)
            apply_message(issuer, set, &set->messages[i], now);
    (void)channel_send(peer, &issuer_message_socket_layout, &(struct issuer_socket){0}, -1);
    send_sockets(issuer, peer);
    send_push_report(issuer);
    send_counters(issuer);
}

static bool has_connections(const struct issuer *issuer)
{
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        if (http_listener_has_connections(issuer->services[i].listener) ||
            http_listener_has_connections(issuer->services[i].former_listener))
            return true;
    return false;
}

static void stop_when_idle(struct loop_timer *timer, struct monotime now)
{
    struct issuer *issuer = timer->owner;

    if (!has_connections(issuer) || monotime_is_deadline_reached(issuer->stop_deadline, now) ||
        loop_timer_set(issuer->loop, timer, monotime_add(now, STOP_POLL_NS)) < 0)
        loop_stop(issuer->loop, EXIT_SUCCESS);
}

/* The open requests are finished. New clients wait in the socket, which reghad holds for the next issuer. */
static void handle_signal(void *owner, int signal_number, struct monotime now)
{
    struct issuer *issuer = owner;

    (void)signal_number;
    if (issuer->is_stopping)
        return;
    issuer->is_stopping = true;
    issuer->stop_deadline = monotime_add(now, STOP_TIMEOUT_NS);
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        if (issuer->services[i].listener)
            http_listener_stop_accepting(issuer->services[i].listener);
    stop_when_idle(&issuer->stop_timer, now);
}

/* The socket inherits the group regha from its directory, so the issuer need not be a member. */
static int serve(struct issuer *issuer, struct loop *loop, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, 0};
    static const struct wire_layout *const layouts[] = {&issuer_message_desired_state_layout,
                                                        &issuer_message_socket_layout, NULL};
    struct channel_server_params params = {.path = ISSUER_SOCKET,
                                           .allowed_uid_count = 1,
                                           .group = (gid_t)-1,
                                           .desired_state_layouts = layouts,
                                           .owner = issuer,
                                           .on_connected = handle_connection,
                                           .on_desired_state_received = handle_desired_state};
    gid_t gid;

    issuer->loop = loop;
    loop_timer_init(&issuer->stop_timer, "stop", stop_when_idle, issuer);
    if (loop_watch_signals(loop, signals, handle_signal, issuer) < 0)
        return err_set(err, ENOMEM, "cannot set up signal handling");
    int r = privileges_lookup_user(PROCESS_REGHAD_USER, &params.allowed_uids[0], &gid, err);
    if (r == 0)
        r = channel_server_open(loop, &params, &issuer->server, err);
    if (r < 0)
        return r;
    issuer_login_init(&issuer->logins, loop);
    issuer->statistics.loop = loop;
    loop_timer_init(&issuer->statistics.report_timer, "counters", handle_report_timer, issuer);
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        issuer->services[i].context.shared =
            (struct issuer_shared){.logins = &issuer->logins,
                                   .statistics = &issuer->statistics,
                                   .on_push_granted = handle_push_grant,
                                   .owner = issuer};
    systemd_notify_init(&issuer->systemd_notifier, loop);
    systemd_notify_ready(&issuer->systemd_notifier);
    (void)loop_run(loop);
    for (size_t i = 0; i < ISSUER_SERVICES_MAX; i++)
        issuer_service_close(&issuer->services[i]);
    loop_timer_cancel(loop, &issuer->statistics.report_timer);
    channel_server_close(issuer->server);
    issuer_login_fini(&issuer->logins);
    return 0;
}

static int run(struct err *err)
{
    struct issuer *issuer = calloc(1, sizeof(*issuer));
    struct loop *loop = NULL;

    process_raise_open_file_limit();
    int r = issuer ? privileges_drop(&(struct privileges_params){.user = ISSUER_NAME}, err)
                   : err_set(err, ENOMEM, "out of memory");
    if (r == 0)
        r = loop_new(LOOP_STALL_THRESHOLD_NS, &loop, err);
    if (r == 0)
        r = serve(issuer, loop, err);
    loop_free(loop);
    free(issuer);
    return r;
}

int main(int argc, char **argv)
{
    enum log_level level;
    struct err err;

    if (secrets_init() < 0)
        return EXIT_FAILURE;
    int r = options_parse(argc, argv, ISSUER_NAME,
                          "Issues tokens to the clients of registries with roles.", &level);
    if (r != 0)
        return r == OPTIONS_EXIT_SUCCESSFULLY ? EXIT_SUCCESS : r;
    log_open(ISSUER_NAME, level);
    r = run(&err);
    if (r == 0)
        return EXIT_SUCCESS;
    log_err("cannot start", "reason=\"%s\"", err.text);
    /* A restart does not create a missing user or directory. */
    return r == -ENOENT ? EX_CONFIG : EXIT_FAILURE;
}
