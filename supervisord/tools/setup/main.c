/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-setup - the program behind `reghactl setup` and `reghactl reset`; see reghactl(1). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/options.h"
#include "base/os/secrets.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/session.h"
#include "supervisord/tools/setup/nodes.h"
#include "supervisord/tools/setup/reset/command.h"
#include "supervisord/tools/setup/setup.h"
#include "supervisord/tools/setup/ssh/join.h"
#include "supervisord/tools/setup/terminal/interrupt.h"
#include "supervisord/tools/setup/terminal/password.h"

#define SECRET_KEY_ENV_VAR    "REGHA_SECRET_KEY"
#define SECRET_FILE_BYTES_MAX 4096

static const char usage[] =
    "usage: reghactl setup [OPTION...]\n"
    "\n"
    "Sets up a highly available registry, or changes the given settings of an existing one.\n"
    "Prompts for missing values, lists the changes, and makes them after confirmation.\n"
    "\n"
    "Cluster:\n"
    "      --recommended       turn on TLS, a login, roles, the shared configuration and undo\n"
    "  -a, --address ADDRESS   virtual IP for clients, unused and in the nodes' network\n"
    "  -n, --nodes LIST        all nodes: IP addresses or host names, each with an optional NAME=\n"
    "  -p, --port PORT         the registry's port (5000)\n"
    "      --vrid N            VRRP virtual router ID, unique in the network (51)\n"
    "      --shared-config     share the configuration, so that any node can change it\n"
    "      --join FILE         join a cluster; with -, read a token from standard input\n"
    "      --keep-join-file    do not remove FILE after the join\n"
    "      --restore BACKUP    rebuild a lost cluster; reads the recovery key from standard input\n"
    "      --snapshot NAME     use this snapshot of BACKUP (the newest)\n"
    "      --adopt             take over this machine's registry, with its images and users\n"
    "      --open-firewall     add the missing rules to ufw or firewalld\n"
    "Storage:\n"
    "      --create-store PATH create a Garage, with a copy of the images in PATH on each node\n"
    "      --garage PROGRAM    that Garage (/usr/local/bin/garage or /usr/bin/garage)\n"
    "      --recover-store     rebuild that Garage from this node's copy, the only one left\n"
    "  -k, --access-key KEY    S3 access key\n"
    "  -f, --secret-file FILE  read the S3 secret key from FILE, or - for standard input\n"
    "  -m, --s3 URL            S3 endpoint (the local server); --minio is the same\n"
    "  -b, --bucket NAME       bucket (registry)\n"
    "      --region NAME       region (us-east-1)\n"
    "      --storage-ca FILE   CA certificate of an endpoint that uses TLS\n"
    "      --garage-config FILE  Garage's configuration (/etc/garage.toml)\n"
    "      --folder PATH       store the images in this directory instead of S3\n"
    "      --move              move the images to the storage that these options name\n"
    "Security:\n"
    "      --tls               serve TLS with a certificate from the cluster's own CA\n"
    "      --public-name NAME  use this DNS name in the certificate and the login URL\n"
    "      --dns-name NAME     add NAME to the certificate; may be repeated\n"
    "      --constrain-ca      limit a new CA to these names and the VIP, as --public-name does\n"
    "      --certificate FILE  serve TLS with this certificate chain instead\n"
    "      --certificate-key FILE  its private key\n"
    "      --login USER        require a login, and add USER with a generated password\n"
    "General:\n"
    "  -y, --yes               do not prompt\n"
    "      --dry-run           only list the changes\n"
    "      --verbose           also list the files and units of a new node\n"
    "  -j, --json              print the result as JSON\n"
    "  -h, --help              print this help\n"
    "  -V, --version           print the version\n"
    "\n"
    "An interactive first setup offers what --recommended selects; --yes alone selects none of it.\n"
    "The secret key may also be in $" SECRET_KEY_ENV_VAR ", which is less safe.\n"
    "\n"
    "Example: reghactl setup --address 10.0.0.100 --nodes \"10.0.0.11 10.0.0.12 10.0.0.13\"\n";

/* Earlier releases accepted these. tests/kept finds those that a new option makes necessary. */
static const struct options_abbreviation abbreviations[] = {
    {"ad", "address"},
    {"d", "dry-run"},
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

static int report_usage_error(const char *text)
{
    fprintf(stderr, "reghactl setup: %s\n", text);
    return OPTIONS_USAGE_ERROR;
}

static int store_secret_key(const char *text, struct setup_answers *answers)
{
    text += string_bom_bytes(text);
    const size_t length = strcspn(text, "\r\n");

    if (length == 0 || length >= sizeof(answers->secret_key))
        return report_usage_error("the secret key is empty or too long");
    memcpy(answers->secret_key, text, length);
    return 0;
}

static int read_secret_key(const char *path, struct setup_answers *answers)
{
    char line[SETUP_ANSWERS_S3_KEY_BYTES + 1] = "";
    struct file file = {.bytes = NULL};
    struct err err;
    int status;

    if (strcmp(path, "-") == 0)
        return store_secret_key(fgets(line, sizeof(line), stdin) ? line : "", answers);
    if (file_read(path, SECRET_FILE_BYTES_MAX, &file, &err) < 0) {
        fprintf(stderr, "reghactl setup: %s %s\n", path, err.text);
        return EXIT_FAILURE;
    }
    if (file.stat.st_mode & (S_IRWXG | S_IRWXO))
        status =
            report_usage_error("the secret file is readable by other users; run chmod 600 on it");
    else
        status = store_secret_key(file.bytes, answers);
    file_free(&file);
    return status;
}

static bool store_ca_path(const char *path, struct setup_answers *answers)
{
    return path[0] != '\0' &&
           strbuf_format_exact(answers->storage_ca_path, sizeof(answers->storage_ca_path), "%s",
                               path) >= 0;
}

static void add_implied_options(struct setup_options *options)
{
    options->constrains_ca = options->requires_constrained_ca;
    options->enables[SETUP_FEATURE_TLS] |=
        options->certificate_path || options->dns_name_count > 0 ||
        options->public_name[0] != '\0' || options->constrains_ca;
    options->enables[SETUP_FEATURE_LOGIN] = options->login_user[0] != '\0';
}

static int complete_options(struct setup_options *options, const char *nodes,
                            const char *secret_path)
{
    struct setup_answers *answers = &options->answers;
    struct err err;

    if (nodes && setup_nodes_parse(nodes, answers, &err) < 0)
        return report_usage_error(err.text);
    if (options->storage_ca_path && !store_ca_path(options->storage_ca_path, answers))
        return report_usage_error("the value of --storage-ca is empty or too long");
    add_implied_options(options);
    return secret_path ? read_secret_key(secret_path, answers) : 0;
}

/* Returns 0 to continue, -1 to exit successfully (--help, --version), or an exit status. */
static int parse_options(int argc, char **argv, struct setup_options *options)
{
    struct setup_answers *answers = &options->answers;
    const char *nodes = NULL, *secret_path = NULL;
    const struct options_entry entries[] = {
        {"address", 'a', OPTIONS_BUFFER(answers->virtual_address)},
        {"nodes", 'n', .value = &nodes},
        {"access-key", 'k', OPTIONS_BUFFER(answers->access_key)},
        {"secret-file", 'f', .value = &secret_path},
        {"s3", 'm', OPTIONS_BUFFER(answers->minio_url)},
        {"minio", OPTIONS_BUFFER(answers->minio_url)},
        {"folder", OPTIONS_BUFFER(answers->directory)},
        {"create-store", OPTIONS_BUFFER(options->store_directory)},
        {"recover-store", .flag = &options->recovers_store},
        {"move", .flag = &options->moves_images},
        {"adopt", .flag = &options->adopts},
        {"garage", .value = &options->garage_program},
        {"garage-config", .value = &options->garage_config_path},
        {"bucket", 'b', OPTIONS_BUFFER(answers->bucket)},
        {"region", OPTIONS_BUFFER(answers->region)},
        {"port", 'p', OPTIONS_BUFFER(answers->port)},
        {"vrid", OPTIONS_BUFFER(answers->vrid)},
        {"certificate", .value = &options->certificate_path},
        {"certificate-key", .value = &options->private_key_path},
        {"join", .value = &options->join_source},
        {"restore", .value = &options->restore_source},
        {"snapshot", .value = &options->restore_snapshot},
        {"keep-join-file", .flag = &options->keeps_join_file},
        {"recommended", .flag = &options->selects_recommended},
        {"shared-config", .flag = &options->enables[SETUP_FEATURE_SHARED_CONFIG]},
        {"tls", .flag = &options->enables[SETUP_FEATURE_TLS]},
        {"dns-name", .list = options->dns_names, &options->dns_name_count,
         SETUP_OPTIONS_DNS_NAMES_MAX},
        {"public-name", OPTIONS_BUFFER(options->public_name)},
        {"constrain-ca", .flag = &options->requires_constrained_ca},
        {"login", OPTIONS_BUFFER(options->login_user)},
        {"storage-ca", .value = &options->storage_ca_path},
        {"open-firewall", .flag = &options->opens_firewall},
        {"json", 'j', .flag = &options->prints_json},
        {"yes", 'y', .flag = &options->assume_yes},
        {"verbose", .flag = &options->is_verbose},
        {"dry-run", .flag = &options->dry_run},
        {.name = NULL},
    };
    const struct options_table table = {"regha-setup",      usage,
                                        "reghactl setup",   OPTIONS_OPERANDS,
                                        .entries = entries, .abbreviations = abbreviations};
    const int r = options_read(argc, argv, &table);

    if (r != 0)
        return r == OPTIONS_EXIT_SUCCESSFULLY ? -1 : r;
    if (optind < argc)
        return report_usage_error("unexpected argument; see --help"); /* It may be a secret. */
    return complete_options(options, nodes, secret_path);
}

static int check_recovery_options(const struct setup_options *options, int argument_count)
{
    const int general_count = options->assume_yes + options->dry_run + options->prints_json;

    if (argument_count > 1 + general_count)
        return report_usage_error(
            "--recover-store can be combined only with --yes, --dry-run and --json");
    return 0;
}

static int parse_reset_options(int argc, char **argv, struct setup_options *options)
{
    const int r = setup_reset_command_parse(argc, argv, options);

    return r == OPTIONS_EXIT_SUCCESSFULLY ? -1 : r;
}

static const char *get_command_name(const struct setup_options *options)
{
    return options->resets ? "reset" : "setup";
}

static int run_command(struct setup_options *options, struct admin_call *call, struct err *err)
{
    return options->resets ? setup_reset_command_run(options, call, err)
                           : setup_run(options, call, err);
}

/* With -j, standard output gets only the result, and all other text goes to standard error. */
static int run_with_json(struct setup_options *options, struct admin_call *call, struct err *err)
{
    CLEANUP(cleanup_close) const int stdout_fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);

    if (stdout_fd < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
        return err_set_from_errno(err, "cannot redirect standard output");
    call->json = json_object_new_object();
    if (!call->json)
        return err_set(err, ENOMEM, "out of memory");
    int r = run_command(options, call, err);
    json_object_object_add(call->json, "changed", json_object_new_boolean(call->is_changed));
    if (r < 0)
        json_object_object_add(call->json, "error", json_object_new_string(err->text));
    const char *text = json_object_to_json_string_ext(call->json, JSON_C_TO_STRING_NOSLASHESCAPE);
    const bool is_printed = dprintf(stdout_fd, "%s\n", text) >= 0;
    if (is_printed && json_object_object_get(call->json, "password"))
        setup_password_remove_file();
    if (!is_printed && r == 0)
        r = err_set_from_errno(err, "cannot print the result");
    json_object_put(call->json);
    return r;
}

/* The values are omitted, because an access key or a URL can be a secret. */
static void describe_command(const struct setup_options *options, char **argv,
                             struct admin_call *call)
{
    struct strbuf line = strbuf_from_buffer(call->command, sizeof(call->command));

    strbuf_add(&line, get_command_name(options));
    while (*++argv)
        if (string_has_prefix(*argv, "--"))
            strbuf_format(&line, " %.*s", (int)strcspn(*argv, "="), *argv);
    if (options->login_user[0] != '\0')
        strbuf_format(&line, " (user %s)", options->login_user);
}

static int run(struct setup_options *options, char **argv, struct err *err)
{
    struct admin_invite invite = {.node_count = 0};
    struct admin_call call = {.is_dry_run = options->dry_run, .out = stdout, .invite = &invite};

    if (geteuid() != 0)
        return err_set(err, EPERM, "this command must run as root");
    umask(022);
    setup_interrupt_init();
    setvbuf(stdout, NULL, _IOLBF, 0); /* Progress must appear in order with errors. */
    describe_command(options, argv, &call);
    int r = admin_session_check_socket(err);
    if (r == 0)
        r = options->prints_json ? run_with_json(options, &call, err)
                                 : run_command(options, &call, err);
    admin_session_finish(&call, r);
    return r == 0 ? setup_ssh_join_offer(options, &invite, err) : r;
}

int main(int argc, char **argv)
{
    if (secrets_init() < 0)
        return EXIT_FAILURE;

    struct setup_options options = {.resets = argc > 1 && strcmp(argv[1], "reset") == 0};
    struct err err;
    int status = options.resets ? parse_reset_options(argc - 1, argv + 1, &options)
                                : parse_options(argc, argv, &options);
    const char *secret = getenv(SECRET_KEY_ENV_VAR);

    if (status == 0 && options.recovers_store)
        status = check_recovery_options(&options, argc - 1);
    if (status == 0 && secret && options.answers.secret_key[0] == '\0')
        status = store_secret_key(secret, &options.answers);
    unsetenv(SECRET_KEY_ENV_VAR); /* Keep the secret out of the environment of child processes. */
    if (status != 0)
        return status < 0 ? EXIT_SUCCESS : status;
    if (run(&options, argv, &err) == 0)
        return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    fprintf(stderr, "reghactl %s: %s\n", get_command_name(&options), err.text);
    return EXIT_FAILURE;
}
