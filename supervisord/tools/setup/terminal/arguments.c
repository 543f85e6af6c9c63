/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/terminal/arguments.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/options.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/nodes.h"

#define SECRET_KEY_ENV_VAR    "REGHA_SECRET_KEY"
#define SECRET_FILE_BYTES_MAX 4096

#define NODES_HELP                                                                                 \
    "  -a, --vip ADDRESS       virtual IP for clients, unused and in the nodes' network\n"         \
    "  -n, --nodes LIST        all nodes: IP addresses or host names, each with an optional NAME=\n"

#define VRID_HELP "      --vrid N            VRRP virtual router ID, unique in the network (51)\n"

#define STORAGE_HELP                                                                               \
    "Storage:\n"                                                                                   \
    "      --create-store PATH create a Garage, with a copy of the images in PATH on each node\n"  \
    "      --garage PROGRAM    that Garage (the bundled or the installed one)\n"                   \
    "      --metadata-directory PATH  keep its metadata in PATH, on an SSD\n"                      \
    "  -k, --access-key KEY    S3 access key\n"                                                    \
    "  -f, --secret-file FILE  read the S3 secret key from FILE, or - for standard input\n"        \
    "  -m, --s3 URL            S3 endpoint (the local server); --minio is the same\n"              \
    "  -b, --bucket NAME       bucket (registry)\n"                                                \
    "      --region NAME       region (us-east-1)\n"                                               \
    "      --storage-ca FILE   CA certificate of an endpoint that uses TLS\n"                      \
    "      --garage-config FILE  Garage's configuration (/etc/garage.toml)\n"                      \
    "      --directory PATH    store the images in this directory instead of S3\n"

#define GENERAL_HELP                                                                               \
    "General:\n"                                                                                   \
    "      --open-firewall     add the missing rules to ufw or firewalld\n"                        \
    "  -y, --yes               do not prompt\n"                                                    \
    "      --dry-run           only list the changes\n"                                            \
    "      --verbose           also list the files and units of a new node\n"                      \
    "  -j, --json              print the result as JSON\n"                                         \
    "  -h, --help              print this help\n"                                                  \
    "  -V, --version           print the version\n"

static const char setup_usage[] =
    "usage: reghactl setup [OPTION...]\n"
    "\n"
    "Sets up a highly available registry, or changes the given settings of an existing one.\n"
    "Prompts for missing values, lists the changes, and makes them after confirmation.\n"
    "\n"
    "Cluster:\n"
    "      --recommended       turn on TLS, a login, roles, the shared configuration and undo\n" NODES_HELP
    "  -p, --port PORT         the registry's port (5000)\n" VRID_HELP
    "      --shared-config     share the configuration, so that any node can change it\n"
    "      --restore BACKUP    rebuild a lost cluster; reads the recovery key from standard input\n"
    "      --snapshot NAME     use this snapshot of BACKUP (the newest)\n"
    "      --drill             only test BACKUP on this machine, with its own --vip and --directory\n"
    "      --adopt             take over docker-registry in place; see also reghactl adopt\n" STORAGE_HELP
    "      --recover-store     rebuild that Garage from this node's copy, the only one left\n"
    "Security:\n"
    "      --tls               serve TLS with a certificate from the cluster's own CA\n"
    "      --public-name NAME  use this DNS name in the certificate and the login URL\n"
    "      --dns-name NAME     add NAME to the certificate; may be repeated\n"
    "      --constrain-ca      limit a new CA to these names and the VIP, as --public-name does\n"
    "      --certificate FILE  serve TLS with this certificate chain instead\n"
    "      --certificate-key FILE  its private key\n"
    "      --login USER        require a login, and add USER with a generated password\n"
    "Other forms:\n"
    "      --join FILE         the same as reghactl join, also with --keep-join-file\n"
    "      --move              the same as reghactl store move\n"
    "      --address, --folder the same as --vip and --directory\n" GENERAL_HELP "\n"
    "An interactive first setup offers what --recommended selects; --yes alone selects none of it.\n"
    "The secret key may also be in $" SECRET_KEY_ENV_VAR ", which is less safe.\n"
    "\n"
    "Example: reghactl setup --vip 10.0.0.100 --nodes \"10.0.0.11 10.0.0.12 10.0.0.13\"\n";

static const char join_usage[] =
    "usage: reghactl join [OPTION...] [FILE]\n"
    "\n"
    "Makes this machine a node of a cluster. Reads the join line that `reghactl setup` or\n"
    "`reghactl node add` printed from standard input. A cluster without a shared configuration\n"
    "has a join FILE instead.\n"
    "\n"
    "      --keep-join-file    do not remove FILE after the join\n"
    "      --garage PROGRAM    this node's program for a Garage that setup created\n"
    "      --metadata-directory PATH  where this node keeps that Garage's metadata\n"
    "      --garage-config FILE  Garage's configuration (/etc/garage.toml)\n" GENERAL_HELP "\n"
    "Example: reghactl join --open-firewall\n";

static const char adopt_usage[] =
    "usage: reghactl adopt [OPTION...] [SOURCE]\n"
    "\n"
    "Builds a cluster beside an existing registry, imports the images while that registry serves,\n"
    "and replaces it with the same name, port and passwords. Repeat the command to continue.\n"
    "SOURCE is a docker or podman container, a service, a config.yml or a directory. The default\n"
    "is the registry that runs on this machine.\n"
    "\n"
    "Cluster:\n" NODES_HELP VRID_HELP STORAGE_HELP
    "Clients, if SOURCE or its nginx does not show this:\n"
    "      --public-name NAME  the DNS name that they use\n"
    "  -p, --port PORT         the port that they use\n"
    "      --certificate FILE  the certificate chain that they get\n"
    "      --certificate-key FILE  its private key\n"
    "      --users FILE        the htpasswd file with their passwords\n"
    "Decisions, which --yes does not imply:\n"
    "      --open              let anyone pull and push\n"
    "      --keep-apr1         accept apr1 passwords, which needs roles and a second port\n"
    "      --node-proxy        run nginx on every node, so that those clients need only port 443\n"
    "      --skip-broken       leave out the images that the old registry cannot serve either\n"
    "      --cutover           stop the old registry for good, and replace it\n" GENERAL_HELP "\n"
    "Example: reghactl adopt registry --vip 10.0.0.100 --nodes 10.0.0.11,10.0.0.12,10.0.0.13\n";

static const char move_usage[] =
    "usage: reghactl store move OPTION...\n"
    "\n"
    "Copies the images to the empty storage that the options name, and switches to it. Pulls\n"
    "continue; pushes are refused during the last copy. Repeat the command after an interruption.\n"
    "\n" STORAGE_HELP
    "      --end               end an interrupted move, and keep the storage that is in use\n" GENERAL_HELP
    "\n"
    "Example: reghactl store move --create-store /var/lib/garage\n";

static const char reset_usage[] =
    "usage: reghactl reset [--yes] [--dry-run] [--force] [--json]\n"
    "\n"
    "Stops regha on this node and moves its files aside, so that setup can start over.\n";

/* Earlier releases accepted these. tests/kept finds those that a new option makes necessary. */
static const struct options_abbreviation setup_abbreviations[] = {
    {"ad", "address"},
    {"d", "dry-run"},
    {"dr", "dry-run"},
    {"f", "folder"},
    {"fo", "folder"},
    {"g", "garage-config"},
    {"ga", "garage-config"},
    {"gar", "garage-config"},
    {"gara", "garage-config"},
    {"garag", "garage-config"},
    {"j", "join"},
    {"m", "minio"},
    {"p", "port"},
    {"r", "region"},
    {"re", "region"},
    {"rec", "recommended"},
    {"reco", "recommended"},
    {"s", "secret-file"},
    {"ve", "version"},
    {"ver", "version"},
    {.prefix = NULL},
};

struct parser {
    struct setup_options *options;
    struct options_entry entries[OPTIONS_ENTRIES_MAX + 1];
    size_t entry_count;

    /* Arguments that `options` has in another form. */
    const char *nodes, *secret_path;
    bool adopts, moves, ends_move, recovers_store;
};

/* The options of each command. */

static void add_entries(struct parser *parser, const struct options_entry *entries, size_t count)
{
    assert(parser->entry_count + count <= OPTIONS_ENTRIES_MAX);
    memcpy(parser->entries + parser->entry_count, entries, count * sizeof(*entries));
    parser->entry_count += count;
}

static void add_general_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"yes", 'y', .flag = &parser->options->assume_yes},
        {"dry-run", .flag = &parser->options->dry_run},
        {"json", 'j', .flag = &parser->options->prints_json},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

/* These concern only this node, so they also apply to a join. */
static void add_node_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"garage", .value = &parser->options->given.garage_program},
        {"metadata-directory", OPTIONS_BUFFER(parser->options->given.metadata_directory)},
        {"garage-config", .value = &parser->options->given.garage_config_path},
        {"open-firewall", .flag = &parser->options->opens_firewall},
        {"verbose", .flag = &parser->options->is_verbose},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

static void add_storage_entries(struct parser *parser)
{
    struct setup_choices *given = &parser->options->given;
    const struct options_entry entries[] = {
        {"access-key", 'k', OPTIONS_BUFFER(given->answers.access_key)},
        {"secret-file", 'f', .value = &parser->secret_path},
        {"s3", 'm', OPTIONS_BUFFER(given->answers.minio_url)},
        {"minio", OPTIONS_BUFFER(given->answers.minio_url)},
        {"bucket", 'b', OPTIONS_BUFFER(given->answers.bucket)},
        {"region", OPTIONS_BUFFER(given->answers.region)},
        {"storage-ca", .value = &given->storage_ca_path},
        {"directory", OPTIONS_BUFFER(given->answers.directory)},
        {"folder", OPTIONS_BUFFER(given->answers.directory)},
        {"create-store", OPTIONS_BUFFER(given->store_directory)},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

/* Where and how clients reach the cluster. */
static void add_address_entries(struct parser *parser)
{
    struct setup_choices *given = &parser->options->given;
    const struct options_entry entries[] = {
        {"vip", 'a', OPTIONS_BUFFER(given->answers.virtual_address)},
        {"address", OPTIONS_BUFFER(given->answers.virtual_address)},
        {"nodes", 'n', .value = &parser->nodes},
        {"port", 'p', OPTIONS_BUFFER(given->answers.port)},
        {"vrid", OPTIONS_BUFFER(given->answers.vrid)},
        {"public-name", OPTIONS_BUFFER(given->public_name)},
        {"certificate", .value = &given->certificate_path},
        {"certificate-key", .value = &given->private_key_path},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

static void add_feature_entries(struct parser *parser)
{
    struct setup_choices *given = &parser->options->given;
    const struct options_entry entries[] = {
        {"recommended", .flag = &given->selects_recommended},
        {"shared-config", .flag = &given->enables[SETUP_FEATURE_SHARED_CONFIG]},
        {"tls", .flag = &given->enables[SETUP_FEATURE_TLS]},
        {"dns-name", .list = given->dns_names, &given->dns_name_count, SETUP_CHOICES_DNS_NAMES_MAX},
        {"constrain-ca", .flag = &given->requires_constrained_ca},
        {"login", OPTIONS_BUFFER(given->login_user)},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

static void add_join_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"keep-join-file", .flag = &parser->options->keeps_join_file},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
    add_node_entries(parser);
}

static void add_adopt_entries(struct parser *parser)
{
    struct setup_adopt_options *adopt = &parser->options->adopt;
    const struct options_entry entries[] = {
        {"users", .value = &adopt->users_path},
        {"open", .flag = &adopt->allows_open_access},
        {"keep-apr1", .flag = &adopt->keeps_apr1},
        {"node-proxy", .flag = &adopt->uses_node_proxy},
        {"skip-broken", .flag = &adopt->skips_broken_images},
        {"cutover", .flag = &adopt->cuts_over},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
    add_address_entries(parser);
    add_storage_entries(parser);
    add_node_entries(parser);
}

static void add_move_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"end", .flag = &parser->ends_move},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
    add_storage_entries(parser);
    add_node_entries(parser);
}

static void add_reset_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"force", .flag = &parser->options->forces_reset},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
}

static void add_setup_entries(struct parser *parser)
{
    const struct options_entry entries[] = {
        {"adopt", .flag = &parser->adopts},
        {"move", .flag = &parser->moves},
        {"recover-store", .flag = &parser->recovers_store},
        {"join", .value = &parser->options->join_source},
        {"restore", .value = &parser->options->restore_source},
        {"drill", .flag = &parser->options->is_drill},
        {"snapshot", .value = &parser->options->restore_snapshot},
    };

    add_entries(parser, entries, ARRAY_SIZE(entries));
    add_address_entries(parser);
    add_feature_entries(parser);
    add_storage_entries(parser);
    add_join_entries(parser);
}

static const struct command {
    const char *name;
    int word_count; /* Of the name in argv. reghactl does not pass "setup". */
    enum setup_request request;
    const char *usage;
    void (*add_entries)(struct parser *parser);
    const struct options_abbreviation *abbreviations;
} commands[] = {
    {"setup", 0, SETUP_REQUEST_SET_UP, setup_usage, add_setup_entries, setup_abbreviations},
    {"join", 1, SETUP_REQUEST_JOIN, join_usage, add_join_entries, NULL},
    {"adopt", 1, SETUP_REQUEST_ADOPT, adopt_usage, add_adopt_entries, NULL},
    {"store move", 2, SETUP_REQUEST_MOVE, move_usage, add_move_entries, NULL},
    {"reset", 1, SETUP_REQUEST_RESET, reset_usage, add_reset_entries, NULL},
};

static const struct command *find_command(int argc, char **argv)
{
    for (size_t i = 1; i < ARRAY_SIZE(commands); i++) {
        char name[32];
        struct strbuf words = strbuf_from_buffer(name, sizeof(name));

        if (argc <= commands[i].word_count)
            continue;
        for (int word = 1; word <= commands[i].word_count; word++)
            strbuf_add_item(&words, " ", "%s", argv[word]);
        if (strcmp(name, commands[i].name) == 0)
            return &commands[i];
    }
    return &commands[0];
}

/* The values. These functions return 0 or an exit status. */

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
    const char *path = parser->secret_path, *variable = getenv(SECRET_KEY_ENV_VAR);
    char line[SETUP_ANSWERS_S3_KEY_BYTES + 1] = "";
    struct err err;

    if (!path)
        return variable && !parser->ends_move ? store_secret_key(parser, variable) : 0;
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

static bool store_ca_path(const char *path, struct setup_answers *answers)
{
    return path[0] != '\0' &&
           strbuf_format_exact(answers->storage_ca_path, sizeof(answers->storage_ca_path), "%s",
                               path) >= 0;
}

static int convert_values(const struct parser *parser)
{
    struct setup_choices *given = &parser->options->given;
    struct err err;

    if (parser->nodes && setup_nodes_parse(parser->nodes, &given->answers, &err) < 0)
        return report_usage_error(parser, err.text);
    if (given->storage_ca_path && !store_ca_path(given->storage_ca_path, &given->answers))
        return report_usage_error(parser, "the value of --storage-ca is empty or too long");
    setup_answers_normalize_url(&given->answers);
    setup_answers_remove_trailing_slashes(given->metadata_directory);
    given->constrains_ca = given->requires_constrained_ca;
    given->enables[SETUP_FEATURE_TLS] |= given->certificate_path || given->dns_name_count > 0 ||
                                         given->public_name[0] != '\0' || given->constrains_ca;
    given->enables[SETUP_FEATURE_LOGIN] = given->login_user[0] != '\0';
    return read_secret_key(parser);
}

/* Combinations of options. */

static int check_usage(const struct parser *parser, const struct command *command,
                       int argument_count)
{
    const struct setup_options *options = parser->options;
    const int general_count = options->assume_yes + options->dry_run + options->prints_json;

    if (parser->recovers_store && argument_count > 1 + general_count)
        return report_usage_error(
            parser, "--recover-store can be combined only with --yes, --dry-run and --json");
    if (command->request == SETUP_REQUEST_MOVE &&
        setup_choices_name_storage(&options->given) == parser->ends_move)
        return report_usage_error(
            parser, "give either a new storage (--create-store, --directory or --s3) or --end");
    return 0;
}

static bool has_cluster_setting(const struct setup_choices *given)
{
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

static const char *find_conflict(const struct parser *parser)
{
    const struct setup_options *options = parser->options;
    const struct setup_choices *given = &options->given;
    const bool names_s3 =
        setup_answers_has_s3_setting(&given->answers) || given->garage_config_path;
    const bool names_directory = given->answers.directory[0] != '\0';

    if (names_directory && (names_s3 || options->join_source))
        return "--directory (--folder) cannot be combined with --join or with options for S3";
    if (given->store_directory[0] != '\0' && (names_s3 || names_directory || options->join_source))
        return "--create-store cannot be combined with --join, --directory or options for S3";
    if (options->restore_source && options->join_source)
        return "--restore cannot be combined with --join";
    if (parser->moves && (options->restore_source || options->join_source))
        return "--move cannot be combined with --restore or --join";
    if (parser->adopts && (options->restore_source || options->join_source || parser->moves))
        return "--adopt cannot be combined with --restore, --join or --move";
    if (options->restore_snapshot && !options->restore_source)
        return "--snapshot needs --restore";
    if (!given->certificate_path != !given->private_key_path)
        return "--certificate and --certificate-key must be used together";
    if (given->certificate_path && given->requires_constrained_ca)
        return "--constrain-ca cannot be combined with --certificate";
    if (options->join_source && has_cluster_setting(given))
        return "--join takes the TLS, login and shared-configuration settings from the cluster; "
               "omit those options";
    return options->is_drill ? find_drill_conflict(options) : NULL;
}

static enum setup_request find_request(const struct parser *parser, const struct command *command)
{
    if (parser->recovers_store)
        return SETUP_REQUEST_RECOVER_STORE;
    if (parser->options->join_source)
        return SETUP_REQUEST_JOIN;
    if (parser->options->restore_source)
        return SETUP_REQUEST_RESTORE;
    if (parser->moves)
        return SETUP_REQUEST_MOVE;
    return parser->adopts ? SETUP_REQUEST_TAKE_OVER : command->request;
}

/* Returns like options_read(). */
static int read_arguments(struct parser *parser, const struct command *command, int argc,
                          char **argv)
{
    char name[32] = "";
    const struct options_table table = {"regha-setup",
                                        command->usage,
                                        name,
                                        OPTIONS_OPERANDS,
                                        .entries = parser->entries,
                                        .abbreviations = command->abbreviations};

    strbuf_format_message(name, sizeof(name), "reghactl %s", command->name);
    add_general_entries(parser);
    command->add_entries(parser);
    const int r = options_read(argc, argv, &table);
    if (r != 0)
        return r;
    if (command->request == SETUP_REQUEST_JOIN)
        parser->options->join_source = optind < argc ? argv[optind++] : "-";
    if (command->request == SETUP_REQUEST_ADOPT && optind < argc)
        parser->options->adopt.source = argv[optind++];
    /* The argument is not printed, because it may be a secret. */
    return optind < argc ? report_usage_error(parser, "unexpected argument; see --help") : 0;
}

int setup_arguments_parse(int argc, char **argv, struct setup_options *ret_options)
{
    const struct command *command = find_command(argc, argv);
    struct parser parser = {.options = ret_options};

    *ret_options = (struct setup_options){.command = command->name};
    int status =
        read_arguments(&parser, command, argc - command->word_count, argv + command->word_count);
    if (status == OPTIONS_EXIT_SUCCESSFULLY)
        return EXIT_SUCCESS;
    if (status == 0)
        status = convert_values(&parser);
    if (status == 0)
        status = check_usage(&parser, command, argc - 1);
    unsetenv(SECRET_KEY_ENV_VAR); /* Keep the secret out of the environment of child processes. */
    ret_options->request = find_request(&parser, command);
    ret_options->conflict = find_conflict(&parser);
    return status != 0 ? status : SETUP_ARGUMENTS_CONTINUE;
}
