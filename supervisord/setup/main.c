/* SPDX-License-Identifier: GPL-2.0-or-later */
/* regha-setup - the program behind `reghactl setup`; see reghactl(1). */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "supervisord/setup/nodes.h"
#include "supervisord/setup/setup.h"

#define EXIT_USAGE            2
#define SECRET_KEY_ENV_VAR    "REGHA_SECRET_KEY"
#define SECRET_FILE_BYTES_MAX 4096

static const char usage[] =
    "usage: reghactl setup [OPTION...]\n"
    "\n"
    "Brings a registry on MinIO under one address: asks what it cannot find, lists what it would\n"
    "change, and asks before it does.\n"
    "\n"
    "  -a, --address ADDRESS   a free one of the nodes' network, for clients\n"
    "  -n, --nodes LIST        addresses of all nodes: \"10.0.0.11 10.0.0.12\"; or NAME=ADDRESS\n"
    "  -k, --access-key KEY    of MinIO\n"
    "  -f, --secret-file FILE  its secret key is the first line there; -: of standard input\n"
    "  -m, --minio URL         http://127.0.0.1:9000\n"
    "  -b, --bucket NAME       registry\n"
    "      --region NAME       us-east-1\n"
    "  -p, --port PORT         of the registry, 5000\n"
    "      --vrid N            number of the virtual router, free in this network, 51\n"
    "      --certificate FILE  for TLS, PEM, with those above it; else clients speak plain HTTP\n"
    "      --certificate-key FILE  its private key, PEM\n"
    "      --join FILE         what setup has made on another node: as there, and asks nothing else\n"
    "  -y, --yes               ask nothing: for scripts\n"
    "      --dry-run           only list what would be changed\n"
    "  -h, --help              this\n"
    "  -V, --version           the version\n"
    "\n"
    "Without a terminal the secret key may also be in $" SECRET_KEY_ENV_VAR
    ", which is less safe.\n";

enum long_option {
    OPTION_REGION = 256,
    OPTION_VRID,
    OPTION_DRY_RUN,
    OPTION_CERTIFICATE,
    OPTION_PRIVATE_KEY,
    OPTION_JOIN,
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
            report_usage_error("others may read the file of the secret key: chmod 600 it first");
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

/* Handles the options that name files. */
static int handle_file_option(int option, struct setup_options *options)
{
    switch (option) {
    case 'f':
        return read_secret_key(optarg, &options->answers);
    case OPTION_CERTIFICATE:
        options->certificate_path = optarg;
        return 0;
    case OPTION_PRIVATE_KEY:
        options->private_key_path = optarg;
        return 0;
    case OPTION_JOIN:
        options->join_path = optarg;
        return 0;
    default:
        return report_usage_error("see --help");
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
    case OPTION_REGION:
        return copy_argument(optarg, answers->region, sizeof(answers->region));
    case OPTION_VRID:
        return copy_argument(optarg, answers->vrid, sizeof(answers->vrid));
    case OPTION_DRY_RUN:
        options->dry_run = true;
        return 0;
    case 'y':
        options->assume_yes = true;
        return 0;
    case 'h':
    case 'V':
        fputs(option == 'h' ? usage : "regha-setup " REGHA_VERSION "\n", stdout);
        return -1;
    default:
        return handle_file_option(option, options);
    }
}

static int parse_options(int argc, char **argv, struct setup_options *options)
{
    static const struct option long_options[] = {
        {"address", required_argument, NULL, 'a'},
        {"nodes", required_argument, NULL, 'n'},
        {"access-key", required_argument, NULL, 'k'},
        {"secret-file", required_argument, NULL, 'f'},
        {"minio", required_argument, NULL, 'm'},
        {"bucket", required_argument, NULL, 'b'},
        {"region", required_argument, NULL, OPTION_REGION},
        {"port", required_argument, NULL, 'p'},
        {"vrid", required_argument, NULL, OPTION_VRID},
        {"certificate", required_argument, NULL, OPTION_CERTIFICATE},
        {"certificate-key", required_argument, NULL, OPTION_PRIVATE_KEY},
        {"join", required_argument, NULL, OPTION_JOIN},
        {"yes", no_argument, NULL, 'y'},
        {"dry-run", no_argument, NULL, OPTION_DRY_RUN},
        {"help", no_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'V'},
        {NULL, 0, NULL, 0},
    };
    int option, status = 0;

    while (status == 0 &&
           (option = getopt_long(argc, argv, "a:n:k:f:m:b:p:yhV", long_options, NULL)) >= 0)
        status = handle_option(option, options);
    if (status == 0 && optind < argc)
        status = report_usage_error("it takes options alone; see --help");
    return status;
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
    if (geteuid() != 0)
        return report_usage_error("be root: it writes to /etc, and reads secrets there") - 1;
    umask(022);
    if (setup_run(&options, &err) == 0)
        return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
    fflush(stdout);
    fprintf(stderr, "reghactl setup: %s\n", err.text);
    return EXIT_FAILURE;
}
