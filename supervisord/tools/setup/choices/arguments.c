/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/arguments.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/cli/help.h"
#include "base/cli/line.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/options.h"
#include "base/os/version.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/model/nodes.h"

#define SECRET_KEY_ENV_VAR    "REGHA_SECRET_KEY"
#define SECRET_FILE_BYTES_MAX 4096

struct parser {
    struct setup_options *options;
    struct cli_line line;
};

static bool is_command(const struct cli_line *line, const char *name)
{
    return strcmp(line->command->name, name) == 0;
}

static const char *get_join_source(const struct cli_line *line)
{
    if (!is_command(line, "join"))
        return cli_line_get(line, "--join");
    return line->arguments[0] ? line->arguments[0] : "-";
}

static enum setup_request get_request(const struct cli_line *line)
{
    if (cli_line_has(line, "--recover-store"))
        return SETUP_REQUEST_RECOVER_STORE;
    if (get_join_source(line))
        return SETUP_REQUEST_JOIN;
    if (cli_line_has(line, "--restore"))
        return SETUP_REQUEST_RESTORE;
    if (cli_line_has(line, "--move") || is_command(line, "store move"))
        return SETUP_REQUEST_MOVE;
    if (is_command(line, "adopt"))
        return SETUP_REQUEST_ADOPT;
    return is_command(line, "reset") ? SETUP_REQUEST_RESET : SETUP_REQUEST_SET_UP;
}

static struct setup_options get_options(const struct cli_line *line)
{
    return (struct setup_options){
        .command = line->command->name,
        .request = get_request(line),
        .join_source = get_join_source(line),
        .keeps_join_file = cli_line_has(line, "--keep-join-file"),
        .restore_source = cli_line_get(line, "--restore"),
        .restore_snapshot = cli_line_get(line, "--snapshot"),
        .is_drill = cli_line_has(line, "--drill"),
        .forces_reset = cli_line_has(line, "--force"),
        .prepares_node = cli_line_has(line, "--prepare"),
        .checks_node = cli_line_has(line, "--check-node"),
        .opens_firewall = cli_line_has(line, "--open-firewall"),
        .assume_yes = cli_line_has(line, "--yes"),
        .dry_run = cli_line_has(line, "--dry-run"),
        .prints_json = cli_line_has(line, "--json"),
        .is_verbose = cli_line_has(line, "--verbose"),
        .given.server.program = cli_line_get(line, "--garage"),
        .given.garage_config_path = cli_line_get(line, "--garage-config"),
        .given.storage_ca_path = cli_line_get(line, "--storage-ca"),
        .given.certificate_path = cli_line_get(line, "--certificate"),
        .given.private_key_path = cli_line_get(line, "--certificate-key"),
        .given.uses_node_proxy = is_command(line, "setup") && cli_line_has(line, "--node-proxy"),
        .given.selects_recommended = cli_line_has(line, "--recommended"),
        .given.enables[SETUP_FEATURE_SHARED_CONFIG] = cli_line_has(line, "--shared-config"),
        .given.enables[SETUP_FEATURE_TLS] = cli_line_has(line, "--tls"),
        .given.declines[SETUP_FEATURE_TLS] = cli_line_has(line, "--no-tls"),
        .given.declines[SETUP_FEATURE_LOGIN] =
            is_command(line, "setup") && cli_line_has(line, "--open"),
        .given.declines[SETUP_FEATURE_ROLES] = cli_line_has(line, "--no-roles"),
        .adopt.source = is_command(line, "adopt") ? line->arguments[0] : NULL,
        .adopt.users_path = cli_line_get(line, "--users"),
        .adopt.allows_open_access = cli_line_has(line, "--open"),
        .adopt.keeps_apr1 = cli_line_has(line, "--keep-apr1"),
        .adopt.uses_node_proxy = cli_line_has(line, "--node-proxy"),
        .adopt.skips_broken_images = cli_line_has(line, "--skip-broken"),
        .adopt.cuts_over = cli_line_has(line, "--cutover"),
        .adopt.proxy_url = cli_line_get(line, "--keep-proxy"),
        .adopt.proxy_addresses = cli_line_get(line, "--proxy-address"),
        .adopt.proxy_login_path = cli_line_get(line, "--proxy-login"),
        .adopt.proxy_code = cli_line_get(line, "--proxy-code"),
        .adopt.allowed_networks = cli_line_get(line, "--allow-from"),
        .adopt.allows_bypass = cli_line_has(line, "--allow-bypass"),
        .adopt.changes_compose = cli_line_has(line, "--compose"),
        .adopt.drops_rules = cli_line_has(line, "--drop-rules"),
    };
}

/* The values. The functions that take the parser return 0 or an exit status. */

static int report_usage_error(const struct parser *parser, const char *text)
{
    fprintf(stderr, "reghactl %s: %s\n", parser->options->command, text);
    return OPTIONS_USAGE_ERROR;
}

static int store_secret_key(const struct parser *parser, const char *text)
{
    struct setup_answers *answers = &parser->options->given.answers;

    text += string_bom_bytes(text);
    const size_t length = strcspn(text, "\r\n");
    if (length == 0 || length >= sizeof(answers->secret_key))
        return report_usage_error(parser, "the secret key is empty or too long");
    memcpy(answers->secret_key, text, length);
    return 0;
}

static int read_secret_key(const struct parser *parser)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const char *path = cli_line_get(&parser->line, "--secret-file"),
               *variable = getenv(SECRET_KEY_ENV_VAR);
    char line[SETUP_ANSWERS_S3_KEY_BYTES + 1] = "";
    struct err err;

    if (!path)
        return variable && !cli_line_has(&parser->line, "--end")
                   ? store_secret_key(parser, variable)
                   : 0;
    if (strcmp(path, "-") == 0)
        return store_secret_key(parser, fgets(line, sizeof(line), stdin) ? line : "");
    if (file_read(path, SECRET_FILE_BYTES_MAX, &file, &err) < 0) {
        fprintf(stderr, "reghactl %s: %s %s\n", parser->options->command, path, err.text);
        return EXIT_FAILURE;
    }
    if (file.stat.st_mode & (S_IRWXG | S_IRWXO))
        return report_usage_error(
            parser, "the secret file is readable by other users; run chmod 600 on it");
    return store_secret_key(parser, file.bytes);
}

static int copy_values(const struct cli_line *line, struct setup_choices *given, struct err *err)
{
    struct setup_answers *answers = &given->answers;
    const struct {
        const char *option;
        char *buffer;
        size_t size;
    } copies[] = {
        {"--vip", answers->virtual_address, sizeof(answers->virtual_address)},
        {"--port", answers->port, sizeof(answers->port)},
        {"--vrid", answers->vrid, sizeof(answers->vrid)},
        {"--access-key", answers->access_key, sizeof(answers->access_key)},
        {"--s3", answers->minio_url, sizeof(answers->minio_url)},
        {"--bucket", answers->bucket, sizeof(answers->bucket)},
        {"--region", answers->region, sizeof(answers->region)},
        {"--storage-ca", answers->storage_ca_path, sizeof(answers->storage_ca_path)},
        {"--directory", answers->directory, sizeof(answers->directory)},
        {"--create-store", given->store_directory, sizeof(given->store_directory)},
        {"--metadata-directory", given->server.metadata_directory,
         sizeof(given->server.metadata_directory)},
        {"--public-name", given->public_name, sizeof(given->public_name)},
        {"--login", given->login_user, sizeof(given->login_user)},
    };
    const char *nodes = cli_line_get(line, "--nodes"), *value;

    for (size_t i = 0; i < ARRAY_SIZE(copies); i++) {
        value = cli_line_get(line, copies[i].option);
        if (value && strbuf_format_exact(copies[i].buffer, copies[i].size, "%s", value) < 0)
            return err_set(err, EINVAL, "the value of %s is too long", copies[i].option);
    }
    for (size_t cursor = 0; (value = cli_line_get_next(line, "--dns-name", &cursor));) {
        if (given->dns_name_count == SETUP_CHOICES_DNS_NAMES_MAX)
            return err_set(err, E2BIG, "--dns-name is given more than %d times",
                           SETUP_CHOICES_DNS_NAMES_MAX);
        given->dns_names[given->dns_name_count++] = value;
    }
    return nodes ? setup_nodes_parse(nodes, answers, err) : 0;
}

static int convert_values(const struct parser *parser)
{
    struct setup_choices *given = &parser->options->given;
    struct err err;

    if (copy_values(&parser->line, given, &err) < 0)
        return report_usage_error(parser, err.text);
    setup_answers_normalize_url(&given->answers);
    setup_answers_remove_trailing_slashes(given->server.metadata_directory);
    given->enables[SETUP_FEATURE_TLS] |=
        given->certificate_path || given->dns_name_count > 0 || given->public_name[0] != '\0';
    given->enables[SETUP_FEATURE_LOGIN] = given->login_user[0] != '\0';
    const int status = read_secret_key(parser);
    if (status == 0 && is_command(&parser->line, "store move") &&
        setup_choices_name_storage(given) == cli_line_has(&parser->line, "--end"))
        return report_usage_error(
            parser, "give either a new storage (--create-store, --directory or --s3) or --end");
    return status;
}

/* Combinations of options. */

static bool has_cluster_setting(const struct setup_choices *given)
{
    for (enum setup_feature i = 0; i < SETUP_FEATURE_COUNT; i++)
        if (given->declines[i])
            return true;
    return (given->enables[SETUP_FEATURE_TLS] && !given->certificate_path) ||
           given->enables[SETUP_FEATURE_LOGIN] || given->enables[SETUP_FEATURE_SHARED_CONFIG] ||
           given->selects_recommended || given->dns_name_count > 0 || given->public_name[0] != '\0';
}

static const char *find_drill_conflict(const struct setup_options *options)
{
    const struct setup_choices *given = &options->given;

    if (!options->restore_source || given->answers.directory[0] == '\0' ||
        given->answers.virtual_address[0] == '\0')
        return "--drill needs --restore, and a --vip and a --directory of its own";
    if (given->answers.node_count > 1)
        return "a drill has one node";
    if (has_cluster_setting(given) || given->certificate_path)
        return "--drill takes the TLS and login settings from the backup; omit those options";
    return NULL;
}

static bool has_option_for_cluster(const struct cli_line *line)
{
    static const char for_node[] = "--prepare|--node-proxy|--open-firewall|--verbose";
    const struct cli_table_options list = cli_table_list_options(line->command);

    for (size_t i = 0; i < list.specific_count; i++) {
        const char *name = list.options[i]->name;

        if (cli_line_has(line, name) && !cli_line_is_listed(for_node, name, strlen(name)))
            return true;
    }
    return false;
}

static const char *find_conflict(const struct parser *parser)
{
    const struct setup_options *options = parser->options;
    const struct setup_choices *given = &options->given;
    const bool names_s3 =
        setup_answers_has_s3_setting(&given->answers) || given->garage_config_path;
    const bool names_directory = given->answers.directory[0] != '\0';

    if (options->prepares_node && has_option_for_cluster(&parser->line))
        return "--prepare changes no setting; it takes only --node-proxy and --open-firewall";
    if (options->checks_node && options->dry_run)
        return "--check-node has no --dry-run";
    if (given->uses_node_proxy && options->request != SETUP_REQUEST_SET_UP)
        return "--node-proxy cannot be combined with --join, --restore or --move";
    if (names_directory && (names_s3 || options->join_source))
        return "--directory (--folder) cannot be combined with --join or with options for S3";
    if (given->store_directory[0] != '\0' && (names_s3 || names_directory || options->join_source))
        return "--create-store cannot be combined with --join, --directory or options for S3";
    if (options->restore_source && options->join_source)
        return "--restore cannot be combined with --join";
    if (cli_line_has(&parser->line, "--move") && (options->restore_source || options->join_source))
        return "--move cannot be combined with --restore or --join";
    if (options->restore_snapshot && !options->restore_source)
        return "--snapshot needs --restore";
    if (!given->certificate_path != !given->private_key_path)
        return "--certificate and --certificate-key must be used together";
    if (options->join_source && has_cluster_setting(given))
        return "--join takes the TLS, login and shared-configuration settings from the cluster; "
               "omit those options";
    return options->is_drill ? find_drill_conflict(options) : NULL;
}

int setup_arguments_parse(int argc, char **argv, struct setup_options *ret_options)
{
    struct cli_line_input input = {argv + 1, (size_t)argc - 1, .programs = CLI_SETUP};
    struct parser parser = {.options = ret_options};
    int r = argc > 1 && argv[1][0] != '-' ? cli_line_parse(&input, &parser.line) : -ENOENT;

    if (r == -ENOENT) {
        input =
            (struct cli_line_input){input.words, input.count, .command = cli_table_find("setup")};
        r = cli_line_parse(&input, &parser.line);
    }
    if (r < 0) {
        cli_help_write_usage_error(parser.line.command, parser.line.err.text, stderr);
        return OPTIONS_USAGE_ERROR;
    }
    if (cli_line_has(&parser.line, "--help")) {
        cli_help_write_command(parser.line.command, stdout);
        return EXIT_SUCCESS;
    }
    if (cli_line_has(&parser.line, "--version")) {
        printf("regha-setup %s\n", version_get());
        return EXIT_SUCCESS;
    }
    *ret_options = get_options(&parser.line);
    const int status = convert_values(&parser);
    unsetenv(SECRET_KEY_ENV_VAR); /* Keep the secret out of the environment of child processes. */
    ret_options->conflict = find_conflict(&parser);
    return status != 0 ? status : SETUP_ARGUMENTS_CONTINUE;
}
