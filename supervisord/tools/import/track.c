/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/keepalived/token.h"
#include "supervisord/tools/import/rule.h"
#include "supervisord/tools/import/translate.h"

/* Maximum number of arguments of a probe's command. */

#define PROBE_ARGUMENTS_MAX     16
#define PROCESS_NAME_LENGTH_MAX 15 /* The kernel truncates process names to this length. */
#define SHELL_METACHARACTERS    "|&;<>()$`*?[]{}~"
#define NO_SHELL_WARNING                                                                           \
    "; keepalived 2 uses no shell here, and passes the shell's special characters to the "         \
    "program as arguments"

/* Appends an argument to the probe's command. */
static void add_probe_argument(struct import_source_file *source, struct import_probe *probe,
                               const char *argument, const struct keepalived_statement *statement)
{
    if (probe->arguments.count == PROBE_ARGUMENTS_MAX)
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
                             "an exec probe takes at most 16 arguments; use a wrapper script");
    import_model_list_push(source->arena, &probe->arguments,
                           import_model_quote_string(source->arena, argument), statement->loc);
}

/* Reads the next word of a command. Returns false at its end. */
static bool next_word(const char **rest, char word[KEEPALIVED_TREE_TOKEN_BYTES])
{
    return keepalived_token_next_shell_style(rest, word, KEEPALIVED_TREE_TOKEN_BYTES) !=
           KEEPALIVED_TOKEN_END_OF_LINE;
}

/*
 * Returns true if the command contains shell syntax. Quoted tokens are ignored, and so are
 * characters that are normal in a URL.
 */
static bool needs_shell(const char *command)
{
    char token[KEEPALIVED_TREE_TOKEN_BYTES];
    enum keepalived_token_kind kind;

    while ((kind = keepalived_token_next_shell_style(&command, token, sizeof(token))) !=
           KEEPALIVED_TOKEN_END_OF_LINE)
        if (kind == KEEPALIVED_TOKEN_UNQUOTED && strpbrk(token, SHELL_METACHARACTERS) != NULL &&
            (strstr(token, "://") == NULL || strpbrk(token, "$`;|<>") != NULL))
            return true;
    return false;
}

/*
 * Returns true if the command uses bash-only syntax. Other shells would, for example, read "&>" as
 * "run in the background", so the check would never fail.
 */
static bool needs_bash(const char *command)
{
    static const char *const bashisms[] = {"&>", "|&", "[[", "<<<", "<(", "/dev/tcp/", "/dev/udp/"};
    size_t i = 0;

    while (i < ARRAY_SIZE(bashisms) && strstr(command, bashisms[i]) == NULL)
        i++;
    return i < ARRAY_SIZE(bashisms);
}

static void set_shell_command(struct import_source_file *source, struct import_probe *probe,
                              const char *command, const struct keepalived_statement *statement)
{
    const bool uses_bash = needs_bash(command);

    probe->program = uses_bash ? "/bin/bash" : "/bin/sh";
    add_probe_argument(source, probe, "-c", statement);
    add_probe_argument(source, probe, command, statement);
    /*
     * No warning is needed if the command starts with a redirection, because keepalived then uses a
     * shell too.
     */
    const char *const reason = import_model_format_string(
        source->arena, "the command now runs through %s -c%s", probe->program,
        strchr("<>", command[0]) ? "" : NO_SHELL_WARNING);
    if (reason != NULL)
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_CHANGED, statement, reason);
}

static void set_probe_program(struct import_source_file *source, struct import_probe *probe,
                              const char *name, const struct keepalived_statement *statement)
{
    char path[KEEPALIVED_HOST_PATH_BYTES];

    if (name[0] == '/') {
        probe->program = arena_strdup(source->arena, name);
        return;
    }
    if (source->host->find_program(source->host->owner, name, path) == 0) {
        probe->program = arena_strdup(source->arena, path);
        return;
    }
    probe->program = import_model_format_string(source->arena, "/COMPLETE/%s", name);
    import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
                         "the program was not found on this machine; fill in its absolute path");
}

/* Returns the part of a path after its last slash. */
static const char *base_name(const char *path)
{
    const char *const slash = strrchr(path, '/');

    return slash != NULL && slash[1] != '\0' ? slash + 1 : path;
}

/*
 * Makes the probe check with pgrep -x whether a process with this name is running. The name is
 * truncated like the kernel's process name.
 */
static void set_pgrep_command(struct import_source_file *source, struct import_probe *probe,
                              const char *name, const struct keepalived_statement *statement)
{
    probe->program = "/usr/bin/pgrep";
    add_probe_argument(source, probe, "-x", statement);
    add_probe_argument(
        source, probe,
        import_model_format_string(source->arena, "%.*s", PROCESS_NAME_LENGTH_MAX, base_name(name)),
        statement);
}

/*
 * Recognizes "killall -0 NAME" and "pidof NAME" and returns NAME, otherwise NULL. These are
 * converted to pgrep, because an unprivileged user cannot send even signal 0 to another user's
 * process.
 */
static const char *parse_process_check_command(const char *command,
                                               char token[KEEPALIVED_TREE_TOKEN_BYTES])
{
    const char *rest = command;

    if (!next_word(&rest, token))
        return NULL;
    const bool is_killall = strcmp(base_name(token), "killall") == 0;
    if (!is_killall && strcmp(base_name(token), "pidof") != 0)
        return NULL;
    if (is_killall && (!next_word(&rest, token) || strcmp(token, "-0") != 0))
        return NULL;
    if (!next_word(&rest, token) || token[0] == '-' ||
        *keepalived_token_skip_whitespace(rest) != '\0')
        return NULL;
    return token;
}

/*
 * Recognizes bash's port check "</dev/tcp/127.0.0.1/80", with or without exec, and returns it as a
 * tcp:// URL. Returns NULL if the command does anything else.
 */
static const char *parse_port_check_command(const struct import_source_file *source,
                                            const char *command)
{
    static const char tcp_prefix[] = "/dev/tcp/";
    const char *const match = strstr(command, tcp_prefix);
    const char *const redirection_end =
        match != NULL ? command + strspn(command, "exc 0123456789<>") : NULL;
    char host[64], port[8];
    int length = 0;

    if (match == NULL || redirection_end != match ||
        sscanf(match + strlen(tcp_prefix), "%63[^/ ]/%7[0-9]%n", host, port, &length) != 2 ||
        *keepalived_token_skip_whitespace(match + strlen(tcp_prefix) + length) != '\0')
        return NULL;
    return import_model_format_string(
        source->arena, strchr(host, ':') ? "tcp://[%s]:%s" : "tcp://%s:%s", host, port);
}

static void convert_script_command(struct import_source_file *source, struct import_probe *probe,
                                   const char *command,
                                   const struct keepalived_statement *statement)
{
    char token[KEEPALIVED_TREE_TOKEN_BYTES];
    const char *rest = command;

    probe->arguments = (struct import_list){0};
    probe->script = NULL;
    if (keepalived_token_has_curly_quote(command)) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                             KEEPALIVED_TOKEN_CURLY_QUOTES_WARNING);
        return;
    }
    probe->tcp_url = parse_port_check_command(source, command);
    if (probe->tcp_url != NULL) {
        probe->program = probe->tcp_url;
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
                             "imported as a tcp probe");
        return;
    }
    if (needs_shell(command)) {
        probe->script = arena_strdup(source->arena, command);
        set_shell_command(source, probe, command, statement);
        return;
    }
    const char *const process_name = parse_process_check_command(command, token);
    if (process_name != NULL) {
        set_pgrep_command(source, probe, process_name, statement);
        return;
    }
    if (!next_word(&rest, token))
        return;
    probe->script = arena_strdup(source->arena, command);
    set_probe_program(source, probe, token, statement);
    while (next_word(&rest, token))
        add_probe_argument(source, probe, token, statement);
}

/*
 * Handles a "script" statement. The command is usually one quoted token.
 * Several tokens are joined, and those with whitespace are quoted again.
 */
static void parse_script_command_statement(struct import_source_file *source,
                                           const struct keepalived_statement *statement)
{
    const char *command = keepalived_tree_get_token(statement, 1);

    for (size_t i = 2; i < statement->token_count && command != NULL; i++) {
        const char *const token = statement->tokens[i];
        const char *const usable_quote = strchr(token, '\'') == NULL ? "'" : "\"";
        const char *const quote = strpbrk(token, " \t") == NULL ? "" : usable_quote;
        command =
            import_model_format_string(source->arena, "%s %s%s%s", command, quote, token, quote);
    }
    if (statement->token_count > 2)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "the whole line is imported as the command, although keepalived 2 runs only "
            "the first word of an unquoted command");
    if (command != NULL)
        convert_script_command(source, source->probe, command, statement);
}

/* Limits for the probes that are generated from tracked scripts, processes and interfaces. */

#define US_PER_S              1000000
#define PROBE_INTERVAL_MIN_US 100000
#define PROBE_INTERVAL_MAX_US (3600LL * US_PER_S)
#define PROBE_TIMEOUT_MAX_US  (300LL * US_PER_S)
#define PROBE_TIMEOUT_MIN_US  10000
#define RISE_FALL_COUNT_MAX   100

static struct import_probe *create_probe(struct import_source_file *source,
                                         const struct keepalived_statement *statement,
                                         const char *original_name)
{
    struct import_probe *const probe = arena_allocate(source->arena, 1, sizeof(*probe));

    if (probe == NULL)
        return NULL;
    *probe = (struct import_probe){
        .name = import_model_is_usable_name(original_name)
                    ? import_model_sanitize_name(source->arena, original_name)
                    : import_model_format_string(source->arena, "script-%u", statement->loc.line),
        .original_name = original_name,
        .loc = statement->loc,
        .interval_us = US_PER_S,
        .rise = 1,
        .fall = 1,
    };
    if (probe->name != NULL && strcmp(probe->name, original_name) != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "renamed, because a name may have at most 31 letters, digits, '.', '_' and '-'");
    return probe->name != NULL ? probe : NULL;
}

static void parse_script_user_statement(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    source->probe->user = keepalived_tree_get_token(statement, 1);
}

static int64_t clamp(int64_t value, int64_t min, int64_t max)
{
    return MIN(MAX(value, min), max);
}

static void parse_interval_statement(struct import_source_file *source,
                                     const struct keepalived_statement *statement)
{
    int64_t interval_us;

    if (import_rule_parse_seconds(source, statement, &interval_us) && interval_us > 0)
        source->probe->interval_us =
            clamp(interval_us, PROBE_INTERVAL_MIN_US, PROBE_INTERVAL_MAX_US);
}

static void parse_timeout_statement(struct import_source_file *source,
                                    const struct keepalived_statement *statement)
{
    int64_t timeout_us;

    if (import_rule_parse_seconds(source, statement, &timeout_us) && timeout_us > 0)
        source->probe->timeout_us = timeout_us;
}

static void parse_rise_or_fall_statement(struct import_source_file *source,
                                         const struct keepalived_statement *statement)
{
    int64_t *const field =
        strcmp(statement->tokens[0], "rise") == 0 ? &source->probe->rise : &source->probe->fall;
    int64_t count;

    if (import_rule_parse_number(source, statement, &count))
        *field = clamp(count, 1, RISE_FALL_COUNT_MAX);
}

static bool is_reverse_keyword(const struct keepalived_statement *statement, size_t i)
{
    const char *const token = keepalived_tree_get_token(statement, i);

    return token != NULL && strcmp(token, "reverse") == 0;
}

static void warn_weight_unsupported(struct import_source_file *source,
                                    const struct keepalived_statement *statement)
{
    import_rule_add_diag(
        source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
        "weights are not supported; while a required probe fails, any healthy node "
        "takes over, regardless of priorities");
}

static void warn_reverse_weight_unsupported(struct import_source_file *source,
                                            const struct keepalived_statement *statement)
{
    import_rule_add_diag(
        source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
        "reverse is not supported, so the probe was not added to the requires list; use a "
        "script that inverts the exit status");
}

static void parse_weight_statement(struct import_source_file *source,
                                   const struct keepalived_statement *statement)
{
    int64_t weight;

    if (!import_rule_parse_number(source, statement, &weight))
        return;
    source->probe->weight = weight;
    source->probe->has_reverse_weight = is_reverse_keyword(statement, 2);
    if (source->probe->has_reverse_weight)
        warn_reverse_weight_unsupported(source, statement);
    else if (weight != 0)
        warn_weight_unsupported(source, statement);
}

/*
 * Applies the probe's defaults. If the timeout exceeds the interval, the interval is raised,
 * because attempts must not overlap.
 */
static void apply_probe_defaults(struct import_source_file *source, struct import_probe *probe,
                                 const struct keepalived_statement *statement)
{
    if (probe->timeout_us == 0)
        probe->timeout_us = probe->interval_us;
    probe->timeout_us = clamp(probe->timeout_us, PROBE_TIMEOUT_MIN_US, PROBE_TIMEOUT_MAX_US);
    if (probe->timeout_us > probe->interval_us) {
        probe->interval_us = probe->timeout_us;
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "the interval is raised to the timeout, because checks must not overlap");
    }
    if (probe->program == NULL) {
        probe->program = "/COMPLETE";
        import_rule_add_diag(source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
                             "no script or process is specified");
    }
}

static void parse_process_name_statement(struct import_source_file *source,
                                         const struct keepalived_statement *statement)
{
    const char *const name = keepalived_tree_get_token(statement, 1);

    if (name == NULL)
        return;
    set_pgrep_command(source, source->probe, name, statement);
    if (statement->token_count > 2)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
            "imported as pgrep -x, which matches only the process name; use pgrep -f to "
            "match arguments");
}

static const struct import_keyword_rule vrrp_script_rules[] = {
    {"script", .handler = parse_script_command_statement},
    {"interval", .handler = parse_interval_statement},
    {"timeout", .handler = parse_timeout_statement},
    {"rise fall", .handler = parse_rise_or_fall_statement},
    {"weight", .handler = parse_weight_statement},
    {"user", .handler = parse_script_user_statement, .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason = "the user is ignored, because all scripts run as hook_user (default "
               "regha-hook); keepalived skips the script if the user does not exist"},
    {"init_fail", .reason = "not supported; a probe is neither up nor down until its first result"},
    {.keyword = NULL},
};

static const struct import_keyword_rule track_process_rules[] = {
    {"process", .handler = parse_process_name_statement},
    {"weight", .handler = parse_weight_statement},
    {"quorum*", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason = "the probe succeeds if at least one process matches; use your own script to "
               "count processes"},
    {"full_command param_match", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason = "imported as pgrep -x, which matches only the process name; use pgrep -f to "
               "match arguments"},
    {"delay", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason = "the process is checked every second; adjust the probe's rise and fall to delay its "
               "reaction"},
    {"fork_delay", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason =
         "the process is checked every second; adjust the probe's rise to delay its reaction"},
    {"terminate_delay", .diag_kind = KEEPALIVED_DIAG_SETTING_CHANGED,
     .reason =
         "the process is checked every second; adjust the probe's fall to delay its reaction"},
    {.keyword = NULL},
};

void import_track_handle_probe_block(struct import_source_file *source,
                                     const struct keepalived_statement *statement)
{
    const bool is_script = strcmp(statement->tokens[0], "vrrp_script") == 0;
    const char *const fallback_name = is_script ? "script" : "process";
    const char *const original_name = keepalived_tree_get_token(statement, 1);
    struct import_probe *const probe =
        create_probe(source, statement, original_name ? original_name : fallback_name);

    if (original_name == NULL)
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                             "the name is missing, so keepalived 2 would not start");
    if (probe == NULL)
        return;
    probe->is_from_vrrp_script = is_script;
    source->probe = probe;
    import_rule_apply_to_block(is_script ? vrrp_script_rules : track_process_rules, source,
                               statement);
    apply_probe_defaults(source, probe, statement);
    import_model_add_probe(&source->probes, probe);
}

static const struct import_probe *find_probe(const struct import_source_file *source,
                                             const char *original_name)
{
    const struct import_probe *probe = source->probes;

    while (probe != NULL && strcmp(probe->original_name, original_name) != 0)
        probe = probe->next;
    return probe;
}

static bool is_script_defined_after_use(const struct import_probe *probe,
                                        const struct keepalived_statement *line)
{
    return probe->loc.line > line->loc.line && probe->loc.file != NULL && line->loc.file != NULL &&
           strcmp(probe->loc.file, line->loc.file) == 0;
}

/*
 * Returns the weight given in a track_script line such as "name weight -20", otherwise the weight
 * from the vrrp_script.
 */
static int64_t get_effective_weight(const struct keepalived_statement *line,
                                    const struct import_probe *probe)
{
    int64_t weight = probe->weight;

    if (line->token_count > 2 && strcmp(line->tokens[1], "weight") == 0)
        (void)keepalived_token_parse_number(line->tokens[2], &weight);
    return weight;
}

void import_track_handle_track_script(struct import_source_file *source,
                                      const struct keepalived_statement *line)
{
    const struct import_probe *const probe = find_probe(source, line->tokens[0]);

    if (probe == NULL) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, line,
                             "not imported: no script or process with this name is defined");
        return;
    }
    if (is_script_defined_after_use(probe, line))
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_CHANGED, line,
            "imported as a required probe, although keepalived ignores a script that is "
            "defined after the instance");
    if (line->token_count > 1 && strcmp(line->tokens[1], "weight") != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_INVALID_INPUT, line,
            "only the first script is imported as a required probe; keepalived ignores "
            "the whole line, because each script needs its own line");
    if (is_reverse_keyword(line, 3))
        warn_reverse_weight_unsupported(source, line);
    else if (line->token_count > 1 && get_effective_weight(line, probe) != 0)
        warn_weight_unsupported(source, line);
    if (is_reverse_keyword(line, 3) || probe->has_reverse_weight)
        return;
    import_model_list_append(source->arena, &source->router->required_probes,
                             import_model_quote_string(source->arena, probe->name), line->loc);
    if (get_effective_weight(line, probe) != 0)
        import_model_list_append(source->arena, &source->router->weighted_scripts, line->tokens[0],
                                 line->loc);
}

/*
 * Finds or creates the probe for a tracked interface. regha has no probe type for link state, so
 * this is an exec probe that reads the interface's operstate in sysfs.
 */
static const struct import_probe *
find_or_add_link_state_probe(struct import_source_file *source,
                             const struct keepalived_statement *line)
{
    static const char *const grep_args[] = {"-qx", "-e", "up", "-e", "unknown"};
    const char *const interface = line->tokens[0];
    const char *const name = import_model_format_string(source->arena, "link-%s", interface);
    const struct import_probe *const existing_probe =
        name != NULL ? find_probe(source, name) : NULL;

    if (existing_probe != NULL || name == NULL)
        return existing_probe;
    struct import_probe *const probe = create_probe(source, line, name);
    if (probe == NULL)
        return NULL;
    probe->program = "/usr/bin/grep";
    probe->timeout_us = US_PER_S;
    /* A tunnel has the operstate "unknown" while it is up. */
    for (size_t i = 0; i < ARRAY_SIZE(grep_args); i++)
        add_probe_argument(source, probe, grep_args[i], line);
    add_probe_argument(
        source, probe,
        import_model_format_string(source->arena, "/sys/class/net/%s/operstate", interface), line);
    import_model_add_probe(&source->probes, probe);
    return probe;
}

void import_track_handle_track_interface(struct import_source_file *source,
                                         const struct keepalived_statement *line)
{
    const char *const router_interface = source->router->values[IMPORT_SETTING_INTERFACE].text;

    if (router_interface != NULL &&
        strcmp(router_interface, import_model_quote_string(source->arena, line->tokens[0])) == 0) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, line,
            "not needed; a node always leaves the election when the instance's own "
            "interface loses its link");
        return;
    }
    if (is_reverse_keyword(line, 3)) {
        warn_reverse_weight_unsupported(source, line);
        return;
    }
    if (line->token_count > 1)
        warn_weight_unsupported(source, line);
    const struct import_probe *const probe = find_or_add_link_state_probe(source, line);
    if (probe != NULL)
        import_model_list_append(source->arena, &source->router->required_probes,
                                 import_model_quote_string(source->arena, probe->name), line->loc);
}
