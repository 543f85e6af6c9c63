/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-init - starts and supervises regha's programs on hosts without systemd. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/macro.h"
#include "base/os/options.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/init/credential.h"
#include "supervisord/tools/init/dirs.h"
#include "supervisord/tools/init/launcher_policy.h"
#include "supervisord/tools/init/pidfile.h"
#include "supervisord/tools/init/supervisor.h"

#define LOOP_STALL_THRESHOLD_NS (20 * NS_PER_MS)

struct options {
    struct init_supervisor_params params;
    char log_level_name[sizeof("warning")];
    enum log_level log_level;
    bool write_policy_only;
};

static const char usage[] =
    "usage: regha-init [-c FILE] [--libexec DIRECTORY] [--only PROGRAM]... [--log-level LEVEL]\n"
    "       regha-init [-c FILE] --write-policy\n"
    "\n"
    "Starts regha-net, regha-vrrp, regha-launcher, reghad and regha-issuer, restarts any that\n"
    "exits, and stops them in order. For containers, where it can be PID 1. Needs root.\n"
    "See reghad(8).\n"
    "\n"
    "  -c, --config FILE        configuration file, default /etc/regha/regha.conf\n"
    "      --libexec DIRECTORY  directory of the programs, default that of regha-init\n"
    "      --only PROGRAM       start only this program; may be repeated\n"
    "      --write-policy       write the local policy of regha-launcher and exit\n"
    "      --log-level LEVEL    err, warning, info (default) or debug, for all programs\n"
    "      --help, --version\n"
    "\n"
    "SIGTERM or SIGINT stops the programs, and a second signal kills them.\n"
    "SIGHUP reloads the configuration.\n";

static int select_program(struct options *options, const char *name)
{
    for (size_t i = 0; init_supervisor_program_name(i) != NULL; i++)
        if (strcmp(name, init_supervisor_program_name(i)) == 0) {
            options->params.is_program_selected[i] = true;
            return 0;
        }
    fprintf(stderr,
            "regha-init: --only is \"%s\", must be regha-net, "
            "regha-vrrp, regha-launcher, reghad or regha-issuer\n",
            name);
    return -EINVAL;
}

/*
 * Stores `text` as an absolute path, because regha-init later changes its working directory to "/".
 */
static int resolve_absolute_path(const char *text, char path[PATH_MAX])
{
    if (realpath(text, path) != NULL)
        return 0;
    fprintf(stderr, "regha-init: %s: %s\n", text, strerror(errno));
    return -EINVAL;
}

/* Returns 0 to continue, -1 to exit successfully, or the exit status. */
static int parse_options(int argc, char **argv, struct options *options)
{
    const char *config = NULL, *libexec = NULL, *level = NULL, *programs[4 * INIT_PROGRAM_COUNT];
    size_t program_count = 0;
    const struct options_entry entries[] = {
        {"config", 'c', .value = &config},
        {"libexec", .value = &libexec},
        {"only", .list = programs, &program_count, ARRAY_SIZE(programs)},
        {"log-level", .value = &level},
        {"write-policy", .flag = &options->write_policy_only},
        {.name = NULL},
    };
    const int r =
        options_read(argc, argv, &(struct options_table){"regha-init", usage, .entries = entries});

    if (r != 0)
        return r == OPTIONS_EXIT_SUCCESSFULLY ? -1 : r;
    if ((config && resolve_absolute_path(config, options->params.config_path) < 0) ||
        (libexec && resolve_absolute_path(libexec, options->params.libexec_dir) < 0))
        return EXIT_FAILURE;
    memset(options->params.is_program_selected, program_count == 0,
           sizeof(options->params.is_program_selected));
    for (size_t i = 0; i < program_count; i++)
        if (select_program(options, programs[i]) < 0)
            return OPTIONS_USAGE_ERROR;
    if (level && strbuf_format_exact(options->log_level_name, sizeof(options->log_level_name), "%s",
                                     level) == 0)
        options->params.log_level = options->log_level_name;
    return options_parse_log_level("regha-init", level, &options->log_level);
}

static int prepare_runtime_environment(const char *pidfile_path, int *ret_pidfile_fd,
                                       struct err *err)
{
    if (geteuid() != 0)
        return err_set(
            err, EPERM,
            "regha-init must run as root, because each program switches to its own user");
    umask(0022);
    int r = init_dirs_create(err);
    if (r < 0)
        return r;
    const int pidfile_fd = init_pidfile_lock_and_kill_leftovers(pidfile_path, err);
    if (pidfile_fd < 0)
        return pidfile_fd;
    /* The PID file stays open until exit, because closing it would release its lock. */
    *ret_pidfile_fd = pidfile_fd;
    if (chdir("/") < 0)
        return err_set_from_errno(err, "cannot change the working directory to /");
    if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot become a child subreaper");
    return 0;
}

static bool selects_only_launcher(const struct options *options)
{
    for (size_t i = 0; i < INIT_PROGRAM_COUNT; i++)
        if (options->params.is_program_selected[i] != (i == INIT_LAUNCHER_PROGRAM_INDEX))
            return false;
    return true;
}

static int run_supervisor(struct options *options)
{
    struct init_supervisor *supervisor = calloc(1, sizeof(*supervisor));
    struct init_supervisor_params *params = &options->params;
    struct loop *loop = NULL;
    struct err err = {"out of memory"};
    int status = EXIT_FAILURE;

    params->runs_only_launcher = selects_only_launcher(options);
    params->pidfile_path =
        params->runs_only_launcher ? INIT_PIDFILE_LAUNCHER_PATH : INIT_PIDFILE_PATH;
    if (supervisor != NULL &&
        prepare_runtime_environment(params->pidfile_path, &params->pidfile_fd, &err) == 0 &&
        loop_new(LOOP_STALL_THRESHOLD_NS, &loop, &err) == 0 &&
        init_supervisor_start(supervisor, loop, params, &err) == 0)
        status = loop_run(loop);
    else
        log_err("regha-init cannot start", "reason=\"%s\"", err.text);
    loop_free(loop);
    free(supervisor);
    return status;
}

static void handle_sigchld(void *owner, int signo, struct monotime now)
{
    int wait_status;
    pid_t pid;

    (void)signo;
    while ((pid = waitpid(-1, &wait_status, WNOHANG)) > 0)
        (void)init_launcher_policy_handle_child_exit(owner, pid, wait_status, now);
}

static void handle_launcher_policy_done(void *owner, int status, struct monotime now)
{
    (void)now;
    loop_stop(owner, status);
}

/*
 * Runs `reghad --policy` and waits for it. Returns 0, reghad's exit status, or a negative errno and
 * `err`.
 */
static int generate_launcher_policy(struct loop *loop, struct options *options, struct err *err)
{
    static const int signals[] = {SIGCHLD, 0};
    struct init_launcher_policy_generator *policy_generator = calloc(1, sizeof(*policy_generator));
    char path[PATH_MAX];

    if (policy_generator == NULL)
        return err_set(err, ENOMEM, "out of memory");
    int status = process_find_program(options->params.libexec_dir, "reghad", path, err);
    if (status == 0) {
        status = loop_watch_signals(loop, signals, handle_sigchld, policy_generator);
        if (status < 0)
            err_set(err, -status, "cannot set up signal handling: %s", strerror(-status));
    }
    if (status == 0) {
        *policy_generator =
            (struct init_launcher_policy_generator){.loop = loop,
                                                    .reghad_path = path,
                                                    .config_path = options->params.config_path,
                                                    .path = INIT_LAUNCHER_POLICY_PATH,
                                                    .owner = loop,
                                                    .on_done = handle_launcher_policy_done};
        init_launcher_policy_generate(policy_generator, false, monotime_now());
        status = loop_run(loop);
    }
    free(policy_generator);
    return status;
}

/*
 * Implements --write-policy: writes the file that lists what regha-launcher may run, and starts no
 * daemons. The systemd units run this before a start or reload.
 */
static int write_launcher_policy(struct options *options)
{
    struct loop *loop = NULL;
    struct err err;
    int status = loop_new(LOOP_STALL_THRESHOLD_NS, &loop, &err);

    if (status == 0)
        status = generate_launcher_policy(loop, options, &err);
    loop_free(loop);
    /* Under regha-init, a reload also needs current copies of the secrets. */
    if (status == 0 && access(INIT_CREDENTIAL_DIR, F_OK) == 0 && init_credential_copy_all(&err) < 0)
        log_err("cannot pass all secret files to reghad", "reason=\"%s\"", err.text);
    if (status >= 0)
        return status;
    log_err("cannot write the local policy for regha-launcher", "reason=\"%s\"", err.text);
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    struct options options = {.params.config_path = "/etc/regha/regha.conf"};
    const int status = parse_options(argc, argv, &options);

    if (status != 0)
        return status < 0 ? EXIT_SUCCESS : status;
    log_open("regha-init", options.log_level);
    return options.write_policy_only ? write_launcher_policy(&options) : run_supervisor(&options);
}
