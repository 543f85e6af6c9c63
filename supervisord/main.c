/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reghad - the daemon for configuration, policy, probes, the control socket and metrics. It needs
 * no capabilities.
 */
#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/options.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/os/version.h"
#include "supervisord/commands/control.h"
#include "supervisord/commands/remote_executor.h"
#include "supervisord/configtest/configtest.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/console/http/server.h"
#include "supervisord/core/core.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/host.h"

#define DEFAULT_CONFIG_PATH "/etc/regha/regha.conf"
/* EX_CONFIG from sysexits.h: the configuration is invalid, so a restart would not help. */
#define EXIT_INVALID_CONFIG            78
#define LOOP_STALL_THRESHOLD_NS        (20 * NS_PER_MS)
#define MALLOC_RELEASE_THRESHOLD_BYTES (128 * 1024)

static const char usage[] =
    "usage: reghad [-c FILE] [--log-level LEVEL]\n"
    "       reghad [-c FILE] -t [--dump] | --policy | --describe\n"
    "       reghad --import [NAME[@ADDRESS]=]FILE ...\n"
    "\n"
    "  -c, --config FILE    configuration file, default " DEFAULT_CONFIG_PATH "\n"
    "  -t, --test           validate the configuration and list the ports to open; exit 0 or 78\n"
    "      --dump           with -t: print the effective configuration and each value's origin\n"
    "      --policy         print the local policy of regha-launcher\n"
    "      --describe       describe every configuration key\n"
    "      --import FILE    convert a keepalived.conf to a regha.conf; give one file per node\n"
    "      --log-level L    err, warning, info (default) or debug\n"
    "  -h, --help           print this help\n"
    "  -V, --version        print the version\n";

enum mode {
    MODE_RUN_DAEMON,
    MODE_TEST_CONFIG,
    MODE_PRINT_ALLOWLIST,
    MODE_DESCRIBE_CONFIG_KEYS,
    MODE_IMPORT_KEEPALIVED,
};

struct options {
    const char *config_path;
    int mode; /* An enum mode. */
    bool dump_config;
    enum log_level log_level;
    size_t import_count;
    const char *import_paths[SETTINGS_NODES_MAX];
};

static int parse_options(int argc, char **argv, struct options *options)
{
    const char *level = NULL;
    const struct options_entry entries[] = {
        {"config", 'c', .value = &options->config_path},
        {"test", 't', .mode = &options->mode, MODE_TEST_CONFIG},
        {"dump", .flag = &options->dump_config},
        {"policy", .mode = &options->mode, MODE_PRINT_ALLOWLIST},
        {"describe", .mode = &options->mode, MODE_DESCRIBE_CONFIG_KEYS},
        {"import", .list = options->import_paths, &options->import_count, SETTINGS_NODES_MAX},
        {"log-level", .value = &level},
        {.name = NULL},
    };
    const int r = options_read(
        argc, argv,
        &(struct options_table){"reghad", usage, .operands = OPTIONS_OPERANDS, .entries = entries});

    if (r != 0)
        return r;
    if (options->import_count > 0)
        options->mode = MODE_IMPORT_KEEPALIVED;
    for (; optind < argc; optind++) {
        if (options->import_count == 0)
            return options_report_error("reghad", "unexpected argument: %s", argv[optind]);
        if (options->import_count == SETTINGS_NODES_MAX)
            return options_report_error("reghad", "too many files to import: %s", argv[optind]);
        options->import_paths[options->import_count++] = argv[optind];
    }
    if (options->dump_config && options->mode != MODE_TEST_CONFIG)
        return options_report_error("reghad", "--dump requires -t");
    return options_parse_log_level("reghad", level, &options->log_level);
}

/*
 * All of reghad's state: the core that makes the failover decisions, and the servers for the
 * control socket, HTTP and commands from other nodes.
 */
struct daemon {
    struct loop *loop;
    struct core core;
    struct command_context command_context;
    struct control_server *control_server;
    struct http_server *http_server;
    struct remote_executor *remote_command_executor;
};

static void handle_signal(void *owner, int signal_number, struct monotime now)
{
    struct daemon *daemon = owner;
    char quoted_errors[2 * ERR_TEXT_BYTES];
    struct err err;

    if (signal_number == SIGHUP) {
        systemd_notify_reloading(&daemon->core.systemd_notifier, now);
        if (core_reload_config(&daemon->core, now, &err) < 0)
            log_err("reload refused", "mistakes=\"%s\"",
                    log_quote(err.text, quoted_errors, sizeof(quoted_errors)));
        systemd_notify_ready(&daemon->core.systemd_notifier);
        return;
    }
    daemon->core.world.is_stopping = true;
    systemd_notify_stopping(&daemon->core.systemd_notifier);
    loop_stop(daemon->loop, 0);
}

/*
 * Opens or updates the HTTP listener for metrics. A failure is only logged, because a busy port
 * must not keep this node from serving the virtual addresses. The next reload retries.
 */
static void open_metrics_listener(struct daemon *daemon)
{
    const struct world *world = &daemon->core.world;
    struct err err;
    const int r =
        daemon->http_server
            ? http_server_apply_settings(daemon->http_server, world->settings, &err)
            : http_server_open(daemon->loop, world, world->settings, &daemon->http_server, &err);

    if (r < 0)
        log_err("cannot apply the new metrics settings", "reason=\"%s\"", err.text);
}

/* Moves the control socket and the HTTP listener if the new settings require it. */
static void handle_settings_change(void *owner)
{
    struct daemon *daemon = owner;
    const struct settings *settings = daemon->core.world.settings;
    struct err err;

    if (control_apply_socket_path(daemon->control_server, settings->control.socket_path, &err) < 0)
        log_err("cannot move the control socket; the previous path stays in use", "reason=\"%s\"",
                err.text);
    open_metrics_listener(daemon);
}

static int open_listeners(struct daemon *daemon, struct err *err)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP, 0};
    int r = loop_watch_signals(daemon->loop, signals, handle_signal, daemon);

    if (r < 0)
        return err_set(err, -r, "cannot set up signal handling");
    daemon->command_context.core = &daemon->core;
    const struct control_params params = {
        .context = &daemon->command_context,
        .path = daemon->core.world.settings->control.socket_path,
    };
    r = remote_executor_new(&daemon->command_context, &daemon->remote_command_executor, err);
    if (r == 0)
        r = control_server_open(daemon->loop, &params, &daemon->control_server, err);
    if (r < 0)
        return r;
    daemon->core.on_settings_changed = handle_settings_change;
    daemon->core.owner = daemon;
    open_metrics_listener(daemon);
    return 0;
}

static int run_daemon(const struct options *options)
{
    const struct privileges_params privilege_params = {.user = PROCESS_REGHAD_USER,
                                                       .group = PROCESS_SOCKET_GROUP};
    struct daemon *daemon = calloc(1, sizeof(*daemon));
    struct err err = {{0}};
    int status = EXIT_FAILURE;

    if (!daemon)
        return EXIT_FAILURE;
    if (privileges_drop(&privilege_params, &err) < 0 ||
        loop_new(LOOP_STALL_THRESHOLD_NS, &daemon->loop, &err) < 0) {
        log_err("cannot start", "reason=\"%s\"", err.text);
        free(daemon);
        return EXIT_FAILURE;
    }
    process_raise_open_file_limit(); /* Raise the limit because each probe keeps a connection open. */
    /*
     * Metrics pages and configuration texts are large and short-lived, so return their memory to
     * the kernel at once.
     */
    (void)mallopt(M_MMAP_THRESHOLD, MALLOC_RELEASE_THRESHOLD_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, MALLOC_RELEASE_THRESHOLD_BYTES);
    const int open_result = core_open(&daemon->core, daemon->loop, options->config_path, stderr);
    if (open_result < 0) {
        log_err("cannot start with this configuration", "file=%s", options->config_path);
        /*
         * -EINVAL means an invalid configuration, for which a restart would not help. Other errors
         * may be transient, so exit with a status that lets systemd restart reghad.
         */
        status = open_result == -EINVAL ? EXIT_INVALID_CONFIG : EXIT_FAILURE;
    } else if (open_listeners(daemon, &err) < 0) {
        log_err("cannot start", "reason=\"%s\"", err.text);
    } else {
        log_info("started", "version=%s configuration=%s", version_get(), options->config_path);
        systemd_notify_ready(&daemon->core.systemd_notifier);
        status = loop_run(daemon->loop);
        log_info("stopped", "status=%d", status);
    }
    http_server_close(daemon->http_server);
    control_server_close(daemon->control_server);
    remote_executor_free(daemon->remote_command_executor);
    core_close(&daemon->core);
    error_counters_free_snapshot(daemon->command_context.error_counts_at_last_clear);
    loop_free(daemon->loop);
    free(daemon);
    return status;
}

static int print_allowlist(const char *path)
{
    struct settings *settings;

    /* An error in a registry's own files must not prevent the launcher's allowlist. */
    const int r = host_read_settings(path, stderr, stderr, &settings);
    if (r < 0)
        return r == -EINVAL ? EXIT_INVALID_CONFIG : EXIT_FAILURE;
    settings_write_allowlist(settings, stdout);
    settings_free(settings);
    return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/*
 * Executes regha-import to convert keepalived.conf files. It is a separate program, so that its
 * parser is not part of the daemon that holds the cluster key.
 */
static int import_keepalived_files(struct options *options)
{
    char path[PATH_MAX], end_of_options[] = "--";
    char *arguments[SETTINGS_NODES_MAX + 3] = {path, end_of_options};
    struct err err;

    memcpy(arguments + 2, options->import_paths, sizeof(options->import_paths));
    if (process_find_program("", "regha-import", path, &err) == 0) {
        execv(path, arguments);
        err_set_from_errno(&err, "cannot run %s", path);
    }
    fprintf(stderr, "reghad: %s\n", err.text);
    return EXIT_INVALID_CONFIG;
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    struct options options = {.config_path = DEFAULT_CONFIG_PATH};
    const int parse_result = parse_options(argc, argv, &options);

    if (parse_result != 0)
        return parse_result == OPTIONS_EXIT_SUCCESSFULLY ? EXIT_SUCCESS : parse_result;
    log_open("reghad", options.log_level);
    switch ((enum mode)options.mode) {
    case MODE_TEST_CONFIG:
        return configtest_run(options.config_path, options.dump_config, stdout, stderr);
    case MODE_PRINT_ALLOWLIST:
        return print_allowlist(settings_applied_select(options.config_path));
    case MODE_DESCRIBE_CONFIG_KEYS:
        settings_write_key_reference(stdout);
        return EXIT_SUCCESS;
    case MODE_IMPORT_KEEPALIVED:
        return import_keepalived_files(&options);
    case MODE_RUN_DAEMON:
        return run_daemon(&options);
    }
    return EXIT_FAILURE;
}
