/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-setup - the program behind `reghactl setup`; see reghactl(1). */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "supervisord/distribution/text_splice.h"
#include "supervisord/tools/setup/nodes.h"
#include "supervisord/tools/setup/setup.h"

#define EXIT_USAGE            2
#define SECRET_KEY_ENV_VAR    "REGHA_SECRET_KEY"
#define SECRET_FILE_BYTES_MAX 4096

static const char usage[] =
    "usage: reghactl setup [OPTION...]\n"
    "\n"
    "Sets up a highly available registry, or changes the given settings of an existing one.\n"
    "Prompts for missing values, lists the changes, and makes them after confirmation.\n"
    "\n"
    "Cluster:\n"
    "  -a, --address ADDRESS   virtual IP for clients, unused and in the nodes' network\n"
    "  -n, --nodes LIST        all nodes, as \"10.0.0.11 10.0.0.12\" or NAME=ADDRESS\n"
    "  -p, --port PORT         the registry's port (5000)\n"
    "      --vrid N            VRRP virtual router ID, unique in the network (51)\n"
    "      --shared-config     share the configuration, so that any node can change it\n"
    "      --join FILE         join a cluster; with -, read a token from standard input\n"
    "      --keep-join-file    do not remove FILE after the join\n"
    "      --open-firewall     add the missing rules to ufw or firewalld\n"
    "Storage:\n"
    "  -k, --access-key KEY    S3 access key\n"
    "  -f, --secret-file FILE  read the S3 secret key from FILE, or - for standard input\n"
    "  -m, --s3 URL            S3 endpoint (the local server); --minio is the same\n"
    "  -b, --bucket NAME       bucket (registry)\n"
    "      --region NAME       region (us-east-1)\n"
    "      --storage-ca FILE   CA certificate of an endpoint that uses TLS\n"
    "      --garage-config FILE  Garage's configuration (/etc/garage.toml)\n"
    "      --folder PATH       store the images in this directory instead of S3\n"
    "Security:\n"
    "      --tls               serve TLS with a certificate from the cluster's own CA\n"
    "      --dns-name NAME     add NAME to that certificate; may be repeated\n"
    "      --certificate FILE  serve TLS with this certificate chain instead\n"
    "      --certificate-key FILE  its private key\n"
    "      --login USER        require a login, and add USER with a generated password\n"
    "General:\n"
    "  -y, --yes               do not prompt\n"
    "      --dry-run           only list the changes\n"
    "  -j, --json              print the result as JSON\n"
    "  -h, --help              print this help\n"
    "  -V, --version           print the version\n"
    "\n"
    "An interactive first setup offers --shared-config, --tls and --login; --yes implies none.\n"
    "The secret key may also be in $" SECRET_KEY_ENV_VAR ", which is less safe.\n";

enum long_option {
    OPTION_REGION = 256,
    OPTION_VRID,
    OPTION_DRY_RUN,
    OPTION_CERTIFICATE,
    OPTION_PRIVATE_KEY,
    OPTION_JOIN,
    OPTION_KEEP_JOIN_FILE,
    OPTION_SHARED_CONFIG,
    OPTION_TLS,
    OPTION_DNS_NAME,
    OPTION_LOGIN,
    OPTION_STORAGE_CA,
    OPTION_OPEN_FIREWALL,
    OPTION_GARAGE_CONFIG,
    OPTION_DIRECTORY,
};

static int report_usage_error(const char *text)
{
    fprintf(stderr, "reghactl setup: %s\n", text);
    return EXIT_USAGE;
}

static int copy_argument(const char *value, char *destination, size_t size_bytes)
{
    if (strlen(value) >= size_bytes || value[0] == '\0')
        return report_usage_error(value[0] ? "a value is too long; see --help"
                                           : "a value is empty; see --help");
    memcpy(destination, value, strlen(value) + 1);
    return 0;
}

static int store_secret_key(const char *text, struct setup_answers *answers)
{
    text += text_splice_bom_bytes(text);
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

static int parse_nodes(const char *value, struct setup_answers *answers)
{
    struct err err;

    return setup_nodes_parse(value, answers, &err) < 0 ? report_usage_error(err.text) : 0;
}

static int handle_flag(int option, struct setup_options *options)
{
    switch (option) {
    case OPTION_DRY_RUN:
        options->dry_run = true;
        return 0;
    case 'y':
        options->assume_yes = true;
        return 0;
    case 'j':
        options->prints_json = true;
        return 0;
    case OPTION_TLS:
        options->enables_tls = true;
        return 0;
    case OPTION_SHARED_CONFIG:
        options->enables_shared_config = true;
        return 0;
    case OPTION_OPEN_FIREWALL:
        options->opens_firewall = true;
        return 0;
    case OPTION_KEEP_JOIN_FILE:
        options->keeps_join_file = true;
        return 0;
    case 'h':
    case 'V':
        fputs(option == 'h' ? usage : "regha-setup " REGHA_VERSION "\n", stdout);
        return -1;
    default:
        return report_usage_error("see --help");
    }
}

static int handle_security_option(int option, struct setup_options *options)
{
    switch (option) {
    case 'f':
        return read_secret_key(optarg, &options->answers);
    case OPTION_CERTIFICATE:
        options->certificate_path = optarg;
        return handle_flag(OPTION_TLS, options);
    case OPTION_PRIVATE_KEY:
        options->private_key_path = optarg;
        return 0;
    case OPTION_DNS_NAME:
        if (options->dns_name_count == SETUP_OPTIONS_DNS_NAMES_MAX)
            return report_usage_error("too many DNS names");
        options->dns_names[options->dns_name_count++] = optarg;
        return handle_flag(OPTION_TLS, options);
    case OPTION_LOGIN:
        return copy_argument(optarg, options->login_user, sizeof(options->login_user));
    case OPTION_STORAGE_CA:
        options->storage_ca_path = optarg;
        return copy_argument(optarg, options->answers.storage_ca_path,
                             sizeof(options->answers.storage_ca_path));
    case OPTION_JOIN:
        options->join_source = optarg;
        return 0;
    default:
        return handle_flag(option, options);
    }
}

/* Returns 0 to continue, -1 to exit successfully (--help, --version), or an exit status. */
static int handle_option(int option, struct setup_options *options)
{
    struct setup_answers *answers = &options->answers;

    switch (option) {
    case 'a':
        return copy_argument(optarg, answers->virtual_address, sizeof(answers->virtual_address));
    case 'n':
        return parse_nodes(optarg, answers);
    case 'k':
        return copy_argument(optarg, answers->access_key, sizeof(answers->access_key));
    case 'm':
        return copy_argument(optarg, answers->minio_url, sizeof(answers->minio_url));
    case 'b':
        return copy_argument(optarg, answers->bucket, sizeof(answers->bucket));
    case 'p':
        return copy_argument(optarg, answers->port, sizeof(answers->port));
    case OPTION_DIRECTORY:
        return copy_argument(optarg, answers->directory, sizeof(answers->directory));
    case OPTION_REGION:
        return copy_argument(optarg, answers->region, sizeof(answers->region));
    case OPTION_GARAGE_CONFIG:
        options->garage_config_path = optarg;
        return 0;
    case OPTION_VRID:
        return copy_argument(optarg, answers->vrid, sizeof(answers->vrid));
    default:
        return handle_security_option(option, options);
    }
}

static int parse_options(int argc, char **argv, struct setup_options *options)
{
    static const struct option long_options[] = {
        {"address", required_argument, NULL, 'a'},
        {"nodes", required_argument, NULL, 'n'},
        {"access-key", required_argument, NULL, 'k'},
        {"secret-file", required_argument, NULL, 'f'},
        {"s3", required_argument, NULL, 'm'},
        {"folder", required_argument, NULL, OPTION_DIRECTORY},
        {"garage-config", required_argument, NULL, OPTION_GARAGE_CONFIG},
        {"minio", required_argument, NULL, 'm'},
        {"bucket", required_argument, NULL, 'b'},
        {"region", required_argument, NULL, OPTION_REGION},
        {"port", required_argument, NULL, 'p'},
        {"vrid", required_argument, NULL, OPTION_VRID},
        {"certificate", required_argument, NULL, OPTION_CERTIFICATE},
        {"certificate-key", required_argument, NULL, OPTION_PRIVATE_KEY},
        {"join", required_argument, NULL, OPTION_JOIN},
        {"keep-join-file", no_argument, NULL, OPTION_KEEP_JOIN_FILE},
        {"shared-config", no_argument, NULL, OPTION_SHARED_CONFIG},
        {"tls", no_argument, NULL, OPTION_TLS},
        {"dns-name", required_argument, NULL, OPTION_DNS_NAME},
        {"login", required_argument, NULL, OPTION_LOGIN},
        {"storage-ca", required_argument, NULL, OPTION_STORAGE_CA},
        {"open-firewall", no_argument, NULL, OPTION_OPEN_FIREWALL},
        {"json", no_argument, NULL, 'j'},
        {"yes", no_argument, NULL, 'y'},
        {"dry-run", no_argument, NULL, OPTION_DRY_RUN},
        {"help", no_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'V'},
        {NULL, 0, NULL, 0},
    };
    int option, status = 0;

    while (status == 0 &&
           (option = getopt_long(argc, argv, "a:n:k:f:m:b:p:yjhV", long_options, NULL)) >= 0)
        status = handle_option(option, options);
    if (status == 0 && optind < argc)
        status = report_usage_error("unexpected argument; see --help");
    return status;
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
    int r = setup_run(options, call, err);
    json_object_object_add(call->json, "changed", json_object_new_boolean(call->is_changed));
    if (r < 0)
        json_object_object_add(call->json, "error", json_object_new_string(err->text));
    const char *text = json_object_to_json_string_ext(call->json, JSON_C_TO_STRING_NOSLASHESCAPE);
    if (dprintf(stdout_fd, "%s\n", text) < 0 && r == 0)
        r = err_set_from_errno(err, "cannot print the result");
    json_object_put(call->json);
    return r;
}

static int run(struct setup_options *options, struct err *err)
{
    struct admin_call call = {.is_dry_run = options->dry_run, .out = stdout};

    if (geteuid() != 0)
        return err_set(err, EPERM, "this command must run as root");
    if (sodium_init() < 0)
        return err_set(err, EIO, "cannot initialize libsodium");
    umask(022);
    setvbuf(stdout, NULL, _IOLBF, 0); /* Progress must appear in order with errors. */
    return options->prints_json ? run_with_json(options, &call, err)
                                : setup_run(options, &call, err);
}

int main(int argc, char **argv)
{
    struct setup_options options = {.assume_yes = false};
    struct err err;
    int status = parse_options(argc, argv, &options);
    const char *secret = getenv(SECRET_KEY_ENV_VAR);

    if (status == 0 && secret && options.answers.secret_key[0] == '\0')
        status = store_secret_key(secret, &options.answers);
    unsetenv(SECRET_KEY_ENV_VAR); /* Keep the secret out of the environment of child processes. */
    if (status != 0)
        return status < 0 ? EXIT_SUCCESS : status;
    if (run(&options, &err) == 0)
        return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    fprintf(stderr, "reghactl setup: %s\n", err.text);
    return EXIT_FAILURE;
}
