/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reghactl - the operator's command-line tool; see reghactl(1). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/monotime.h"
#include "base/os/options.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/strbuf.h"
#include "base/text/command_help.h"
#include "supervisord/tools/ctl/key.h"
#include "supervisord/tools/ctl/response.h"
#include "supervisord/tools/ctl/session.h"

#define DEFAULT_SOCKET_PATH      PROCESS_RUNTIME_DIR "/control.sock"
#define DEFAULT_IDLE_TIMEOUT_NS  (10 * NS_PER_S)
#define DURATION_ARGUMENT_MAX_NS (86400 * NS_PER_S)

static const char usage[] =
    "usage: reghactl [-j] [-s SOCKET] [-t TIME] [-w TIME] [COMMAND...]\n"
    "\n"
    "  -j, --json          print JSON instead of text, where the command supports it\n"
    "  -s, --socket PATH   reghad's control socket (default " DEFAULT_SOCKET_PATH ")\n"
    "  -t, --timeout TIME  give up if reghad sends nothing for TIME (default 10s)\n"
    "  -w, --watch TIME    repeat the command every TIME, such as 500ms, 2s or 2\n"
    "  -h, --help          print this help\n"
    "  -V, --version       print the version\n"
    "\n"
    "Without a command, reghactl reads commands from standard input.\n"
    "Exit status: 0 success, 1 failure, 2 usage error, 3 reghad is not running,\n"
    "4 permission denied, 5 timeout, 6 precondition not met.\n\n";

static const char *const systemctl_verbs[] = {"status", "start", "stop", "restart", NULL};
static const char *const admin_commands[] = {"apply",  "node",    "user",   "certificate",
                                             "backup", "restore", "import", NULL};
/* regha-setup gets these names as arguments, and runs `setup` without one. */
static const char *const setup_commands[] = {"join", "adopt", "store", "reset", NULL};

struct options {
    struct ctl_session session;
    const char *socket_path, *timeout; /* As given; NULL if the option is absent. */
    int64_t watch_interval_ns;         /* Interval of --watch; 0 runs the command once. */
};

/* Parses "2s", "500ms" or a bare number of seconds. Returns 0 or -EINVAL. */
static int parse_duration_argument(const char *text, int64_t *ret_ns)
{
    char *end = NULL;
    int64_t duration_ns = 0;
    long seconds;

    if (duration_parse(text, &duration_ns) != 0) {
        errno = 0;
        seconds = strtol(text, &end, 10);
        if (end == text || *end != '\0' || errno != 0 || seconds < 0 ||
            seconds > DURATION_ARGUMENT_MAX_NS / NS_PER_S)
            return -EINVAL;
        duration_ns = seconds * NS_PER_S;
    }
    if (duration_ns < 10 * NS_PER_MS || duration_ns > DURATION_ARGUMENT_MAX_NS)
        return -EINVAL;
    *ret_ns = duration_ns;
    return 0;
}

/* Returns -1 to continue, or the exit status. */
static int parse_options(int argc, char **argv, struct options *options)
{
    const char *interval = NULL;
    const struct options_entry entries[] = {
        {"json", 'j', .flag = &options->session.use_json},
        {"socket", 's', .value = &options->socket_path},
        {"timeout", 't', .value = &options->timeout},
        {"watch", 'w', .value = &interval},
        {.name = NULL},
    };
    const struct options_table table = {"reghactl", usage, .operands = OPTIONS_OPERANDS_END_OPTIONS,
                                        entries, command_help_write_overview};
    const int r = options_read(argc, argv, &table);

    if (r != 0)
        return r == OPTIONS_EXIT_SUCCESSFULLY ? CTL_RESPONSE_SUCCESS : r;
    if (options->socket_path)
        options->session.socket_path = options->socket_path;
    const char *timeout = options->timeout ? options->timeout : getenv(PROCESS_TIMEOUT_VARIABLE);
    if (timeout && parse_duration_argument(timeout, &options->session.idle_timeout_ns) < 0)
        return options_report_error("reghactl", "invalid duration \"%s\"", timeout);
    if (interval && parse_duration_argument(interval, &options->watch_interval_ns) < 0)
        return options_report_error("reghactl", "invalid duration \"%s\"", interval);
    return -1;
}

static int run_key_command(int arg_count, char **args)
{
    const bool has_file = arg_count == 3 && args[2][0] != '-';
    struct err err;
    int result;

    if (has_file && strcmp(args[1], "create") == 0)
        result = ctl_key_create(args[2], stdout, &err);
    else if (has_file && strcmp(args[1], "check") == 0)
        result = ctl_key_check(args[2], stdout, &err);
    else {
        fprintf(stderr, "usage: reghactl key create FILE | key check FILE | key rotate\n");
        return CTL_RESPONSE_USAGE_ERROR;
    }
    if (result == 0)
        return CTL_RESPONSE_SUCCESS;
    fprintf(stderr, "reghactl: %s\n", err.text);
    return result == -EACCES ? CTL_RESPONSE_DENIED : CTL_RESPONSE_FAILED;
}

static bool is_one_of(const char *word, const char *const *words)
{
    for (; *words; words++)
        if (strcmp(word, *words) == 0)
            return true;
    return false;
}

/*
 * Replaces this process with "systemctl VERB reghad.service", so reghactl exits with systemctl's
 * status.
 */
static int exec_systemctl(char *verb)
{
    char program[] = "systemctl", unit[] = "reghad.service";
    char *const arguments[] = {program, verb, unit, NULL};

    execvp(program, arguments);
    fprintf(stderr,
            "reghactl: cannot run systemctl: %s; on a host without systemd, use "
            "regha-init to start and stop reghad\n",
            strerror(errno));
    return CTL_RESPONSE_FAILED;
}

/* Replaces this process with `program`. It receives `args`, followed by -j if `use_json` is set. */
static int exec_root_program(const char *program, char **args, int arg_count, bool use_json)
{
    static char json_option[] = "-j";
    char path[PATH_MAX], **argv = calloc((size_t)arg_count + 3, sizeof(*argv));
    struct err err = {"out of memory"};

    if (argv && process_find_program("", program, path, &err) == 0) {
        argv[0] = path;
        memcpy(argv + 1, args, (size_t)arg_count * sizeof(*argv));
        argv[arg_count + 1] = use_json ? json_option : NULL;
        execv(path, argv);
        err_set_from_errno(&err, "cannot run %s", path);
    }
    free(argv);
    fprintf(stderr, "reghactl: %s\n", err.text);
    return CTL_RESPONSE_FAILED;
}

/* Handles `help` and --help. Returns the exit status, or -1 for any other command line. */
static int run_help(int arg_count, char **args)
{
    const bool is_help_command = strcmp(args[0], "help") == 0;
    bool wants_help = is_help_command;
    char help[] = "--help", join[] = "join", adopt[] = "adopt", store[] = "store", move[] = "move";
    char topic[LINE_MAX];
    struct strbuf words = strbuf_from_buffer(topic, sizeof(topic));

    for (int i = is_help_command; i < arg_count; i++) {
        if (strcmp(args[i], "--help") == 0 || strcmp(args[i], "-h") == 0)
            wants_help = true;
        else
            strbuf_add_item(&words, " ", "%s", args[i]);
    }
    if (!wants_help || (is_help_command && strchr(topic, ';')))
        return -1;
    if (command_help_starts_with(topic, "setup"))
        return exec_root_program("regha-setup", (char *[]){help}, 1, false);
    if (command_help_starts_with(topic, "join"))
        return exec_root_program("regha-setup", (char *[]){join, help}, 2, false);
    if (command_help_starts_with(topic, "adopt"))
        return exec_root_program("regha-setup", (char *[]){adopt, help}, 2, false);
    if (command_help_starts_with(topic, "store move"))
        return exec_root_program("regha-setup", (char *[]){store, move, help}, 3, false);
    if (arg_count == 1 && is_help_command) {
        command_help_write_overview(stdout);
        return CTL_RESPONSE_SUCCESS;
    }
    if (strcmp(topic, "--all") == 0) {
        command_help_write_all(stdout);
        return CTL_RESPONSE_SUCCESS;
    }
    if (topic[0] == '\0')
        strbuf_add(&words, "help");
    if (!command_help_write_topic(topic, stdout)) {
        command_help_write_unknown(topic, stderr);
        return CTL_RESPONSE_USAGE_ERROR;
    }
    if (is_one_of(args[is_help_command], admin_commands))
        fputs(COMMAND_HELP_ADMIN_OPTIONS, stdout);
    return CTL_RESPONSE_SUCCESS;
}

/*
 * Reports a mistyped command that reghad need not see, because it may not be running. reghad
 * resolves abbreviations and splits a line that is given as one argument.
 */
static bool report_mistyped_command(int arg_count, char **args)
{
    const bool has_verb = arg_count > 1 && args[1][0] != '-';
    const bool is_root_command = is_one_of(args[0], admin_commands) || strcmp(args[0], "key") == 0;
    char line[LINE_MAX];

    strbuf_format_message(line, sizeof(line), "%s%s%s", args[0], has_verb ? " " : "",
                          has_verb ? args[1] : "");
    if (strpbrk(args[0], " \t\r\n;\"\\") || args[0][0] == '-' || command_help_find(line))
        return false;
    for (const struct command_help *entry = command_help_entries; entry->summary; entry++)
        if (entry->name && string_has_prefix(entry->name, args[0]) &&
            !(is_root_command && has_verb))
            return false;
    command_help_write_unknown(line, stderr);
    return true;
}

/* With a shared configuration, only root can publish, because it must sign the files. */
static bool is_shared_publication(int arg_count, char **args)
{
    return (arg_count == 2 || (arg_count == 3 && args[2][0] != '-')) &&
           strcmp(args[0], "bundle") == 0 && strcmp(args[1], "publish") == 0 &&
           access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0;
}

/* `registry upgrade restart` is for reghad, because a registry may have the name "upgrade". */
static bool is_version_change(int arg_count, char **args)
{
    static const char *const changes[] = {"upgrade", "downgrade", NULL};
    static const char *const actions[] = {"start",    "stop",      "restart",
                                          "readonly", "readwrite", NULL};
    const bool has_action = arg_count > 2 && (is_one_of(args[2], actions) || strchr(args[2], ';'));

    return arg_count > 1 && strcmp(args[0], "registry") == 0 && is_one_of(args[1], changes) &&
           !has_action;
}

/* Passes -s and -t on to a root program, and refuses -w. Returns 0 or the exit status. */
static int export_options(const struct options *options, const char *command)
{
    char timeout[32];

    if (options->watch_interval_ns > 0)
        return options_report_error("reghactl", "--watch cannot be used with %s", command);
    snprintf(timeout, sizeof(timeout), "%lldms",
             (long long)(options->session.idle_timeout_ns / NS_PER_MS));
    if ((options->timeout && setenv(PROCESS_TIMEOUT_VARIABLE, timeout, 1) < 0) ||
        (options->socket_path && setenv(PROCESS_SOCKET_VARIABLE, options->socket_path, 1) < 0))
        return CTL_RESPONSE_FAILED;
    return 0;
}

/* Runs a command that reghad does not run. Returns its exit status, or -1 for any other command. */
static int run_local_command(const struct options *options, int arg_count, char **args)
{
    char apply[] = "apply", registry_option[] = "--registry";
    const bool use_json = options->session.use_json, is_key = strcmp(args[0], "key") == 0;
    const bool is_publication = is_shared_publication(arg_count, args);
    const bool is_setup = strcmp(args[0], "setup") == 0;
    const bool is_setup_command = is_one_of(args[0], setup_commands);
    const bool is_admin = is_one_of(args[0], admin_commands) ||
                          is_version_change(arg_count, args) ||
                          (is_key && arg_count > 1 && strcmp(args[1], "rotate") == 0);

    if (!is_publication && !is_admin && !is_setup && !is_setup_command && !is_key &&
        !is_one_of(args[0], systemctl_verbs))
        return -1;
    const int status = export_options(options, args[0]);
    if (status != 0)
        return status;
    if (is_publication)
        return exec_root_program("regha-admin", (char *[]){apply, registry_option, args[2]},
                                 arg_count == 3 ? 3 : 1, use_json);
    if (is_admin)
        return exec_root_program("regha-admin", args, arg_count, use_json);
    if (is_setup && arg_count > 1 && is_one_of(args[1], setup_commands))
        return options_report_error("reghactl setup", "unexpected argument");
    if (strcmp(args[0], "store") == 0 && (arg_count == 1 || strcmp(args[1], "move") != 0))
        return options_report_error("reghactl store", "the command is `reghactl store move`");
    if (is_setup_command)
        return exec_root_program("regha-setup", args, arg_count, use_json);
    if (is_setup)
        return exec_root_program("regha-setup", args + 1, arg_count - 1, use_json);
    if (is_key)
        return run_key_command(arg_count, args);
    if (strcmp(options->session.socket_path, DEFAULT_SOCKET_PATH) != 0)
        return options_report_error("reghactl", "%s runs systemctl, so --socket does not apply",
                                    args[0]);
    return arg_count == 1 ? exec_systemctl(args[0])
                          : options_report_error("reghactl", "%s takes no arguments", args[0]);
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    struct options options = {.session = {.socket_path = DEFAULT_SOCKET_PATH,
                                          .idle_timeout_ns = DEFAULT_IDLE_TIMEOUT_NS}};
    const int early_exit_status = parse_options(argc, argv, &options);
    const int arg_count = argc - optind;
    char **args = argv + optind;

    if (early_exit_status >= 0)
        return early_exit_status;
    if (arg_count == 0 && options.watch_interval_ns > 0)
        return options_report_error("reghactl", "--watch needs a command");
    if (arg_count == 0)
        return ctl_session_run_stdin(&options.session);
    const int help_status = run_help(arg_count, args);
    if (help_status >= 0)
        return help_status;
    if (report_mistyped_command(arg_count, args))
        return CTL_RESPONSE_USAGE_ERROR;
    const int local_status = run_local_command(&options, arg_count, args);
    if (local_status >= 0)
        return local_status;
    if (options.watch_interval_ns > 0)
        return ctl_session_repeat_command(&options.session, args, arg_count,
                                          options.watch_interval_ns);
    return ctl_session_run_command(&options.session, args, arg_count);
}
