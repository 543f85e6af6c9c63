/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-net - adds and announces the virtual IP addresses that regha-vrrp requests.
 *
 * It is a separate process because its requests block on kernel locks that other programs may hold
 * for a long time. Adding an address was measured to take 63 ms during a network namespace
 * teardown. An nftables transaction took 251 ms while another program loaded a large ruleset. With
 * adverts every 10 ms a Backup takes over after 34 ms of silence, so the process that sends adverts
 * must not block that long.
 *
 * Because regha-net may change the network configuration, it parses no input from other hosts;
 * regha-vrrp does that.
 */
#include <linux/capability.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/os/options.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/systemd_notify.h"
#include "base/os/version.h"
#include "vrrp/net/filter/filter.h"
#include "vrrp/net/ipc_server.h"
#include "vrrp/net/kernel_check.h"

/*
 * A callback that runs longer than this, usually waiting for a kernel lock, is counted as a stall.
 */
#define LOOP_STALL_THRESHOLD_NS (20 * NS_PER_MS)
/*
 * High priority, for moving thousands of addresses at once, but below that of regha-vrrp (-15),
 * which sends the adverts.
 */
#define NICE_VALUE (-10)

struct program {
    struct loop *loop;
    struct net_ipc_server *ipc_server;
    struct systemd_notifier systemd_notifier;
};

static void handle_signal(void *owner, int signal, struct monotime now)
{
    struct program *program = owner;

    log_info("shutting down and removing the VIPs", "signal=%d", signal);
    systemd_notify_stopping(&program->systemd_notifier);
    net_ipc_server_stop(program->ipc_server, now);
    loop_stop(program->loop, EXIT_SUCCESS);
}

/* Users are looked up before privileges are dropped; no file is read afterwards. */
static int lookup_users(struct net_ipc_server_params *params, struct err *err)
{
    gid_t group;
    uid_t user;
    int r = privileges_lookup_user(PROCESS_VRRP_DAEMON_USER, &params->vrrp_uid, &group, err);

    if (r == 0)
        r = privileges_lookup_user(PROCESS_REGHAD_USER, &params->reghad_uid, &params->group, err);
    if (r == 0)
        r = privileges_lookup_user(PROCESS_NET_DAEMON_USER, &user, &group, err);
    return r;
}

/*
 * Drops all capabilities except CAP_NET_ADMIN. With `keep_cap_net_raw`, CAP_NET_RAW is kept too,
 * for opening the raw sockets at startup.
 */
static int drop_privileges(bool keep_cap_net_raw, struct err *err)
{
    const struct privileges_params params = {
        .user = PROCESS_NET_DAEMON_USER,
        .capabilities = {CAP_NET_ADMIN, CAP_NET_RAW},
        .capability_count = keep_cap_net_raw ? 2 : 1,
        .group = PROCESS_SOCKET_GROUP,
    };

    return privileges_drop(&params, err);
}

static int start_program(struct program *program, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, 0};
    struct net_ipc_server_params params = {
        .socket_path = PROCESS_NET_DAEMON_SOCKET,
        .systemd_notifier = &program->systemd_notifier,
    };
    int r = lookup_users(&params, err);

    systemd_notify_close_stored_fds();
    process_raise_priority(NICE_VALUE);
    process_exit_on_signal(SIGUSR2);
    if (r == 0)
        r = drop_privileges(true, err);
    if (r == 0)
        r = loop_new(LOOP_STALL_THRESHOLD_NS, &program->loop, err);
    if (r < 0)
        return r;
    systemd_notify_init(&program->systemd_notifier, program->loop);
    r = net_ipc_server_open(program->loop, &params, monotime_now(), &program->ipc_server, err);
    if (r == 0)
        r = drop_privileges(false, err);
    if (r < 0)
        return r;
    r = loop_watch_signals(program->loop, signals, handle_signal, program);
    return r < 0 ? err_set(err, -r, "cannot set up signal handling: %s", strerror(-r)) : 0;
}

static int remove_filter(void)
{
    struct err err;

    if (net_filter_remove_leftover(&err) == 0)
        return EXIT_SUCCESS;
    fprintf(stderr, "regha-net: %s\n", err.text);
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    struct program program = {0};
    enum log_level level;
    struct err err;

    if (argc == 2 && strcmp(argv[1], "--check-kernel") == 0) {
        net_kernel_check_run(stdout);
        return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    }
    if (argc == 2 && strcmp(argv[1], "--remove-filter") == 0)
        return remove_filter();
    int status = options_parse(
        argc, argv, "regha-net",
        "Adds and removes the VIPs for regha-vrrp, sends gratuitous ARP and manages the\n"
        "nftables rules. With only --check-kernel, lists the missing kernel features.\n"
        "With only --remove-filter, removes the rules that allowed_networks has left.",
        &level);

    if (status != 0)
        return status == OPTIONS_EXIT_SUCCESSFULLY ? EXIT_SUCCESS : OPTIONS_USAGE_ERROR;
    log_open("regha-net", level);
    if (start_program(&program, &err) < 0) {
        log_err("regha-net cannot start", "reason=\"%s\"", err.text);
        status = EXIT_FAILURE;
    } else {
        systemd_notify_ready(&program.systemd_notifier);
        log_info("regha-net is ready", "version=%s", version_get());
        status = loop_run(program.loop);
    }
    net_ipc_server_close(program.ipc_server);
    if (program.loop != NULL)
        loop_free(program.loop);
    return status;
}
