/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reghactl - the operator's command-line tool; see reghactl(1). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cli/help.h"
#include "base/duration.h"
#include "base/monotime.h"
#include "base/os/options.h"
#include "base/os/process.h"
#include "base/os/secrets.h"
#include "base/strbuf.h"
#include "supervisord/tools/ctl/completion.h"
#include "supervisord/tools/ctl/help.h"
#include "supervisord/tools/ctl/key.h"
#include "supervisord/tools/ctl/response.h"
#include "supervisord/tools/ctl/session.h"

#define DEFAULT_SOCKET_PATH      PROCESS_RUNTIME_DIR "/control.sock"
#define DEFAULT_IDLE_TIMEOUT_NS  (10 * NS_PER_S)
#define DURATION_ARGUMENT_MAX_NS (86400 * NS_PER_S)

static const char usage[] =
    "usage: reghactl [-j] [-s SOCKET] [-t TIME] [-w TIME] [COMMAND...]\n"
    "\n"
    "  -j, --json          print JSON instead of text\n"
    "  -s, --socket PATH   reghad's control socket (default " DEFAULT_SOCKET_PATH ")\n"
    "  -t, --timeout TIME  give up if reghad sends nothing for TIME (default 10s)\n"
    "  -w, --watch TIME    repeat the command every TIME, such as 500ms, 2s or 2\n"
    "  -h, --help          print this help\n"
    "  -V, --version       print the version\n"
    "\n"
    "Without a command, reghactl reads commands from standard input.\n"
    "Exit status: 0 success, 1 failure, 2 usage error, 3 reghad is not running,\n"
    "4 permission denied, 5 timeout, 6 precondition not met.\n\n";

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
                                        entries, cli_help_write_overview};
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

static int run_key_command(const struct cli_line *line)
{
    const bool as_json = cli_line_has(line, "--json");
    struct err err;
    const int result = strcmp(line->command->name, "key create") == 0
                           ? ctl_key_create(line->arguments[0], as_json, stdout, &err)
                           : ctl_key_check(line->arguments[0], as_json, stdout, &err);

    if (result == 0)
        return CTL_RESPONSE_SUCCESS;
    fprintf(stderr, "reghactl: %s\n", err.text);
    return result == -EACCES ? CTL_RESPONSE_DENIED : CTL_RESPONSE_FAILED;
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

/* reghad resolves abbreviations, and splits a line that is given as one argument. */
static bool may_be_for_reghad(const char *first_word)
{
    bool is_abbreviation = false;

    if (strpbrk(first_word, " \t\r\n;\"\\") || first_word[0] == '-')
        return true;
    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (command->program == CLI_REGHAD)
            is_abbreviation |= string_has_prefix(command->name, first_word);
        else if (first_word[0] != '\0' && cli_help_starts_with(command->name, first_word))
            return false;
    }
    return is_abbreviation;
}

static int report_unknown_command(int arg_count, char **args)
{
    const bool has_verb = arg_count > 1 && args[1][0] != '-';
    char line[LINE_MAX];

    strbuf_format_message(line, sizeof(line), "%s%s%s", args[0], has_verb ? " " : "",
                          has_verb ? args[1] : "");
    cli_help_write_unknown(line, stderr);
    if (!has_verb)
        (void)cli_help_write_topic(args[0], stderr);
    return CTL_RESPONSE_USAGE_ERROR;
}

/* With a shared configuration, only root can publish, because it must sign the files. */
static bool is_shared_publication(const struct cli_line *line)
{
    return strcmp(line->command->name, "bundle publish") == 0 && line->err.text[0] == '\0' &&
           access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0;
}

static int exec_publication(const struct cli_line *line, bool use_json)
{
    char apply[] = "apply", option[LINE_MAX] = "";

    if (line->argument_count > 0)
        strbuf_format_message(option, sizeof(option), "--registry=%s", line->arguments[0]);
    return exec_root_program("regha-admin", (char *[]){apply, option},
                             1 + (int)line->argument_count,
                             use_json || cli_line_has(line, "--json"));
}

static bool is_for_reghad(const struct cli_line *line)
{
    const char *word = line->surplus_word;

    /* As in `registry upgrade restart`, because a registry may have the name "upgrade". */
    if (word && cli_help_starts_with(line->command->name, "registry") &&
        cli_line_is_listed(cli_table_find("registry")->arguments[1].placeholder, word,
                           strcspn(word, " ;")))
        return true;
    return line->command->program == CLI_REGHAD && !is_shared_publication(line);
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

/* Runs a command that reghad does not run, and returns its exit status. */
static int run_local_command(const struct options *options, const struct cli_line *line,
                             int arg_count, char **args)
{
    const enum cli_program program = line->command->program;
    const bool use_json = options->session.use_json;
    const int status = export_options(options, args[0]);

    if (status != 0)
        return status;
    if (is_shared_publication(line))
        return exec_publication(line, use_json);
    if (program == CLI_ADMIN || program == CLI_SETUP)
        return exec_root_program(program == CLI_ADMIN ? "regha-admin" : "regha-setup", args,
                                 arg_count, use_json);
    if (line->err.text[0] != '\0') {
        cli_help_write_usage_error(line->command, line->err.text, stderr);
        return CTL_RESPONSE_USAGE_ERROR;
    }
    if (program == CLI_REGHACTL)
        return run_key_command(line);
    if (strcmp(options->session.socket_path, DEFAULT_SOCKET_PATH) != 0)
        return options_report_error("reghactl", "%s runs systemctl, so --socket does not apply",
                                    args[0]);
    return exec_systemctl(args[0]);
}

static int run_command(const struct options *options, int arg_count, char **args)
{
    const struct cli_line_input input = {args, (size_t)arg_count,
                                         .programs = args[0][0] == '-' ? CLI_REGHAD
                                                                       : CLI_PROGRAMS_OF_REGHACTL};
    struct cli_line line;

    if (strcmp(args[0], "complete") == 0 && (arg_count != 2 || strcmp(args[1], "--help") != 0))
        return ctl_completion_print(args + 1, input.count - 1);
    (void)cli_line_parse(&input, &line); /* The program that runs the command reports an error. */
    const int help_status = ctl_help_run(&line, arg_count, args);
    if (help_status >= 0)
        return help_status;
    if (!line.command && !may_be_for_reghad(args[0]))
        return report_unknown_command(arg_count, args);
    if (line.command && !is_for_reghad(&line))
        return run_local_command(options, &line, arg_count, args);
    /* reghad would not see such a word, because it gets the words joined with spaces. */
    for (int i = 0; i < arg_count; i++)
        if (cli_line_is_blank(args[i]))
            return options_report_error("reghactl", "word %d of the command is empty", i + 1);
    if (options->watch_interval_ns > 0)
        return ctl_session_repeat_command(&options->session, args, arg_count,
                                          options->watch_interval_ns);
    return ctl_session_run_command(&options->session, args, arg_count);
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
    return run_command(&options, arg_count, args);
}
