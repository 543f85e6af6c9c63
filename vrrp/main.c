/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-vrrp - elects, for each virtual router, the node that gets its addresses.
 *
 * It reads no configuration file; reghad sends it the desired state (ipc_server.h). Because it
 * parses packets from the network, it has no privilege to change the network: regha-net adds and
 * removes the addresses (net_client.h). It never blocks, because adverts must be sent on time.
 *
 * Self-fencing: the kernel blocks the virtual addresses' traffic if no advert is sent within a
 * timeout (the setting `guard`). If one of these processes is killed, the others keep running:
 *
 *     reghad      The state does not change. After orphan_grace (10 s by default) the node
 *                 advertises priority 1, so that a node with a working reghad takes over. If
 *                 there is none, this node keeps the addresses.
 *     regha-vrrp  The node fences itself after the timeout. regha-net renews the addresses
 *                 for another 3 s and then lets their lifetime expire (9 s; 3 s without
 *                 self-fencing). If regha-vrrp is back within both the timeout and three
 *                 intervals of its last advert, it resumes as Active and advertises first.
 *                 Otherwise it releases the addresses and listens. A stall has the same
 *                 effect.
 *     regha-net   The addresses stay until their lifetime expires; the next regha-net adopts
 *                 them. An Active node without regha-net resigns after 3 to 4 s and does not
 *                 take over again until regha-net is back.
 *     all three   As for regha-vrrp: the node fences itself, so only the node that takes
 *                 over answers. If all restart in time, the address is never lost.
 */
#include <linux/capability.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/options.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/os/systemd_notify.h"
#include "base/os/version.h"
#include "vrrp/ipc_server.h"
#include "vrrp/net_client.h"
#include "vrrp/realtime.h"

#define PROGRAM_NAME            "regha-vrrp"
#define PROGRAM_DESCRIPTION     "Runs VRRP to elect the Active node of each virtual router."
#define STATE_DIR               PROCESS_RUNTIME_DIR "/vrrp"
#define LOOP_STALL_THRESHOLD_NS (1 * NS_PER_MS)
#define STOP_TIMEOUT_NS         (1 * NS_PER_S)
/*
 * A higher scheduling priority than regha-net's (-10), so that its work on thousands of addresses
 * cannot delay adverts.
 */
#define NICE_VALUE (-15)

struct program {
    struct loop *loop;
    struct systemd_notifier systemd_notifier;
    struct vrrp_routers routers;
    struct vrrp_peers peers;
    struct vrrp_ipc_server ipc_server;
    struct vrrp_net_client net_client;
    /* At shutdown, limits the wait for regha-net to remove the addresses. */
    struct loop_timer shutdown_timer;
    /* The shortest advert interval, as last passed to vrrp_realtime_configure(). */
    int64_t min_advert_interval_ns;
    bool is_stopping;
};

/* The user IDs of reghad and regha-net, and the group of the IPC socket. */
struct ipc_users {
    uid_t reghad_uid, net_uid;
    gid_t group;
};

static void notify_systemd_status(struct program *program)
{
    unsigned state_counts[VRRP_STATE_COUNT] = {0};

    for (const struct vrrp_router *router = program->routers.first_router; router;
         router = router->next)
        state_counts[vrrp_router_state(router)]++;
    systemd_notify_status(
        &program->systemd_notifier, "active %u, backup %u, initialize %u%s%s",
        state_counts[VRRP_ACTIVE], state_counts[VRRP_BACKUP], state_counts[VRRP_INITIALIZE],
        program->routers.context.is_reghad_lost ? ", not connected to reghad" : "",
        program->routers.context.is_regha_net_ready ? "" : ", not connected to regha-net");
}

/*
 * Sends all pending output at the end of an event loop iteration. Adverts go first, because the
 * other nodes are waiting for them. Heartbeats and the messages to regha-net and reghad follow.
 */
static void handle_loop_iteration_end(void *owner, struct monotime now)
{
    struct program *program = owner;

    vrrp_outbox_flush(&program->routers.transmitter.outbox);
    vrrp_peers_send_pending_resignations(&program->peers, now);
    if (!program->routers.context.has_pending_messages)
        return;
    program->routers.context.has_pending_messages = false;
    vrrp_net_client_flush(&program->net_client);
    vrrp_ipc_server_report_changes(&program->ipc_server);
    notify_systemd_status(program);
    if (program->is_stopping && (!program->routers.context.is_regha_net_ready ||
                                 vrrp_routers_are_addresses_released(&program->routers)))
        loop_stop(program->loop, EXIT_SUCCESS);
}

static void handle_desired_states_applied(void *owner, struct monotime now)
{
    struct program *program = owner;
    const int64_t interval_ns = vrrp_routers_min_interval_ns(&program->routers);

    (void)now;
    if (interval_ns == program->min_advert_interval_ns)
        return;
    program->min_advert_interval_ns = interval_ns;
    vrrp_realtime_configure(interval_ns);
}

static void handle_stop_timeout(struct loop_timer *timer, struct monotime now)
{
    struct program *program = timer->owner;

    (void)now;
    log_warning("timed out waiting for regha-net to remove the VIPs", "waited_ms=%lld",
                (long long)(STOP_TIMEOUT_NS / NS_PER_MS));
    loop_stop(program->loop, EXIT_SUCCESS);
}

static void handle_signal(void *owner, int signal, struct monotime now)
{
    struct program *program = owner;

    (void)signal;
    if (program->is_stopping)
        return;
    program->is_stopping = program->ipc_server.is_stopping = true;
    systemd_notify_stopping(&program->systemd_notifier);
    log_info("shutting down and releasing all VIPs", "");
    vrrp_routers_stop(&program->routers, now);
    vrrp_peers_announce_shutdown(&program->peers, now);
    program->routers.context.has_pending_messages = true;
    (void)loop_timer_set(program->loop, &program->shutdown_timer,
                         monotime_add(now, STOP_TIMEOUT_NS));
}

/* Users are looked up before privileges are dropped; no system file is read afterwards. */
static int lookup_ipc_users(struct ipc_users *ipc_users, struct err *err)
{
    gid_t group;
    const int r =
        privileges_lookup_user(PROCESS_REGHAD_USER, &ipc_users->reghad_uid, &ipc_users->group, err);

    return r < 0
               ? r
               : privileges_lookup_user(PROCESS_NET_DAEMON_USER, &ipc_users->net_uid, &group, err);
}

static int drop_privileges(struct err *err)
{
    static const struct privileges_params params = {
        .user = PROCESS_VRRP_DAEMON_USER,
        .capabilities = {CAP_NET_RAW},
        .capability_count = 1,
        /*
         * These capabilities are effective only while a short advert interval needs real-time
         * scheduling; see realtime.h.
         */
        .optional_capabilities = {CAP_SYS_NICE, CAP_IPC_LOCK},
        .optional_capability_count = 2,
        .group = PROCESS_SOCKET_GROUP,
    };

    return privileges_drop(&params, err);
}

static int open_ipc_channels(struct program *program, const struct ipc_users *ipc_users,
                             struct err *err)
{
    const struct vrrp_ipc_socket_params socket_params = {
        .path = PROCESS_VRRP_DAEMON_SOCKET,
        .allowed_uid = ipc_users->reghad_uid,
        .group = ipc_users->group,
    };
    const int r = vrrp_ipc_server_open(&program->ipc_server, &socket_params, err);

    return r < 0 ? r
                 : vrrp_net_client_open(&program->net_client, &program->routers,
                                        PROCESS_NET_DAEMON_SOCKET, ipc_users->net_uid, err);
}

static int start_program(struct program *program, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, 0};
    struct ipc_users ipc_users;
    int r = lookup_ipc_users(&ipc_users, err);

    process_raise_priority(NICE_VALUE);
    process_exit_on_signal(SIGUSR2);
    if (r == 0)
        r = drop_privileges(err);
    if (r == 0)
        r = loop_new(LOOP_STALL_THRESHOLD_NS, &program->loop, err);
    if (r < 0)
        return r;
    r = loop_watch_signals(program->loop, signals, handle_signal, program);
    if (r < 0)
        return err_set(err, -r, "cannot set up signal handling: %s", strerror(-r));
    /* No real-time scheduling until a short advert interval is configured. */
    vrrp_realtime_configure(INT64_MAX);
    systemd_notify_init(&program->systemd_notifier, program->loop);
    loop_set_iteration_end_callback(program->loop, handle_loop_iteration_end, program);
    loop_timer_init(&program->shutdown_timer, "stop", handle_stop_timeout, program);
    vrrp_routers_init(&program->routers, program->loop, STATE_DIR);
    r = vrrp_peers_init(&program->peers, &program->routers, err);
    if (r < 0)
        return r;
    program->ipc_server = (struct vrrp_ipc_server){
        .routers = &program->routers,
        .peers = &program->peers,
        .on_desired_states_applied = handle_desired_states_applied,
        .owner = program,
    };
    return open_ipc_channels(program, &ipc_users, err);
}

static void clean_up_program(struct program *program)
{
    vrrp_net_client_close(&program->net_client);
    vrrp_ipc_server_close(&program->ipc_server);
    vrrp_peers_fini(&program->peers);
    vrrp_routers_fini(&program->routers);
    loop_free(program->loop);
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    static struct program program; /* Static because its buffers are too large for the stack. */
    enum log_level level;
    struct err err;
    int status = options_parse(argc, argv, PROGRAM_NAME, PROGRAM_DESCRIPTION, &level);

    if (status != 0)
        return status == OPTIONS_EXIT_SUCCESSFULLY ? EXIT_SUCCESS : OPTIONS_USAGE_ERROR;
    log_open(PROGRAM_NAME, level);
    if (start_program(&program, &err) < 0) {
        log_err("regha-vrrp cannot start", "reason=\"%s\"", err.text);
        return EXIT_FAILURE;
    }
    systemd_notify_ready(&program.systemd_notifier);
    log_info("regha-vrrp is ready", "version=%s", version_get());
    status = loop_run(program.loop);
    clean_up_program(&program);
    return status;
}
