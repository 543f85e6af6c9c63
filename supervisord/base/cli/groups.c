/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/cli/groups.h"

/* clang-format off */
const struct cli_option_group cli_groups_cluster = {"Cluster", CLI_OPTIONS(
    {"--vip", "ADDRESS", .letter = 'a', .alias = "--address",
     .help = "the virtual IP for clients, unused and in the nodes' network"},
    {"--nodes", "LIST", .letter = 'n',
     .help = "the addresses or host names of all nodes, each with an optional NAME="},
    {"--vrid", "NUMBER", .help = "the VRRP virtual router ID, unique in the network (default 51)"})};

const struct cli_option_group cli_groups_clients = {"Clients", CLI_OPTIONS(
    {"--port", "PORT", .letter = 'p',
     .help = "the port that clients use (default 5000)"},
    {"--public-name", "NAME", .help = "the DNS name that clients use"},
    {"--certificate", "FILE", CLI_PATH, .help = "serve TLS with this certificate chain"},
    {"--certificate-key", "FILE", CLI_PATH, .help = "that certificate's private key"})};

const struct cli_option_group cli_groups_storage = {"Storage", CLI_OPTIONS(
    {"--create-store", "DIRECTORY", CLI_PATH,
     .help = "create a Garage that keeps three copies of each image, in DIRECTORY on the nodes"},
    {"--directory", "PATH", CLI_PATH, .alias = "--folder",
     .help = "store the images in this directory instead of S3"},
    {"--s3", "URL", .letter = 'm', .alias = "--minio",
     .help = "the S3 endpoint (default: the local server)"},
    {"--access-key", "KEY", .letter = 'k',
     .help = "the S3 access key, with read and write access to the bucket"},
    {"--secret-file", "FILE", CLI_PATH, .letter = 'f',
     .help = "read the S3 secret key from FILE, or - for standard input"},
    {"--bucket", "NAME", .letter = 'b', .help = "the S3 bucket (default \"registry\")"},
    {"--region", "NAME",
     .help = "the S3 region (default: that of Garage, or \"us-east-1\")"},
    {"--storage-ca", "FILE", CLI_PATH, .help = "the certificate of the S3 endpoint's private CA"})};

const struct cli_option_group cli_groups_node = {"This node", CLI_OPTIONS(
    {"--garage", "PROGRAM", CLI_PATH, .help = "the program for a Garage that setup creates"},
    {"--metadata-directory", "PATH", CLI_PATH,
     .help = "keep that Garage's metadata in PATH/meta, on an SSD"},
    {"--garage-config", "FILE", CLI_PATH,
     .help = "the configuration file of an existing Garage"},
    {"--open-firewall", .help = "add the missing rules to an active ufw or firewalld"},
    {"--verbose",
     .help = "list each file and unit, and trace the storage requests and the programs"})};

const struct cli_option_group cli_groups_registry = {"General", CLI_OPTIONS(
    {"--registry", "NAME", CLI_REGISTRY, .help = "the registry, if regha.conf has several"})};

const struct cli_option_group cli_groups_trace = {"General", CLI_OPTIONS(
    {"--verbose", .help = "trace the storage requests and the programs, without secrets"})};

const struct cli_option_group cli_groups_version_change = {NULL, CLI_OPTIONS(
    {"--confirm",
     .help = "accept the listed settings and images, or that the images could not be checked"},
    {"--force",
     .help = "do not require every node to be reachable, or the registry to serve afterwards"})};

static const struct cli_option_group general = {"General", CLI_OPTIONS(
    {"--json", .letter = 'j', .may_precede_value = true, .help = "print the result as JSON"},
    {"--yes", .letter = 'y', .is_hidden = true,
     .help = "no effect, because the command does not prompt"})};

static const struct cli_option_group general_for_systemctl = {"General", CLI_OPTIONS(
    {"--yes", .letter = 'y', .is_hidden = true,
     .help = "no effect, because the command does not prompt"})};

static const struct cli_option_group general_for_admin = {"General", CLI_OPTIONS(
    {"--dry-run", .may_precede_value = true,
     .help = "validate and show the change, but do not make it"},
    {"--json", .letter = 'j', .may_precede_value = true, .help = "print the result as JSON"},
    {"--force", .is_hidden = true, .may_precede_value = true,
     .help = "override a refusal whose message names this option"},
    {"--yes", .letter = 'y', .is_hidden = true,
     .help = "no effect, because the command does not prompt"})};

static const struct cli_option_group general_for_setup = {"General", CLI_OPTIONS(
    {"--yes", .letter = 'y', .help = "do not prompt"},
    {"--dry-run", .help = "only list the changes"},
    {"--json", .letter = 'j', .help = "print the result as JSON"},
    {"--help", .letter = 'h', .help = "print this help"},
    {"--version", .letter = 'V', .help = "print the version"})};
/* clang-format on */

const struct cli_option_group *cli_groups_get_general(enum cli_program program)
{
    switch (program) {
    case CLI_ADMIN:
    case CLI_SERVICE:
        return &general_for_admin;
    case CLI_SETUP:
        return &general_for_setup;
    case CLI_SYSTEMCTL:
        return &general_for_systemctl;
    case CLI_REGHAD:
    case CLI_REGHACTL:
        break;
    }
    return &general;
}
