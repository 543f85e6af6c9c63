/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/machine.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "supervisord/setup/config.h"
#include "supervisord/setup/nodes.h"

/* The environment file of the systemd unit in MinIO's packages. */
#define MINIO_ENV_FILE_PATH      "/etc/default/minio"
#define MINIO_ENV_FILE_BYTES_MAX 65536

static void copy_answers_from_settings(const struct settings *settings,
                                       struct setup_answers *answers)
{
    const struct vrrp_params *router = &settings->routers[0].params;

    if (settings->registry_count == 0)
        return; /* Ignore a configuration that has no registry yet. */
    answers->node_count = settings->node_count;
    for (size_t i = 0; i < settings->node_count; i++) {
        struct setup_answers_node *node = &answers->nodes[i];
        snprintf(node->name, sizeof(node->name), "%s", settings->nodes[i].name);
        address_format_host(&settings->nodes[i].address, node->address);
    }
    address_format_host(vrrp_params_client_facing_address(router), answers->virtual_address);
    snprintf(answers->vrid, sizeof(answers->vrid), "%u", router->vrid);
}

/*
 * Reads the values in regha.conf. Errors are discarded, because `reghad -t` reports them. An
 * invalid file yields no values, so setup offers to replace it.
 */
static void read_regha_config(struct setup_machine *machine)
{
    const char *const supplied_text = machine->supplied_files->contents[SETUP_FILE_REGHA_CONFIG];
    struct settings *settings;
    FILE *null_stream = fopen("/dev/null", "w");
    char path[64] = SETUP_CONFIG_REGHA_PATH;

    CLEANUP(cleanup_close)
    int fd = supplied_text ? memfd_create("regha.conf", MFD_CLOEXEC) : -1;
    if (supplied_text &&
        write(fd, supplied_text, strlen(supplied_text)) == (ssize_t)strlen(supplied_text))
        snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (null_stream &&
        settings_read(path, &machine->host_ops, null_stream, null_stream, &settings) == 0) {
        copy_answers_from_settings(settings, &machine->configured_values);
        if (settings->registry_count > 0)
            machine->registry_params = settings->registries[0].params;
        settings_free(settings);
    }
    if (null_stream)
        fclose(null_stream);
}

/*
 * Copies a detected value. If it does not fit, `answer` stays empty, so that setup prompts for it.
 */
static void copy_if_fits(char *answer, size_t size_bytes, const char *value)
{
    if (strlen(value) < size_bytes)
        memcpy(answer, value, strlen(value) + 1);
}

/*
 * Copies the S3 region and credentials. Temporary credentials are skipped, because they would
 * expire in the config.yml that setup writes.
 */
static void copy_s3_settings(const struct s3_config *s3, struct setup_answers *answers)
{
    if (strcmp(s3->region, REGISTRY_STORAGE_GO_NIL_STRING) != 0)
        copy_if_fits(answers->region, sizeof(answers->region), s3->region);
    if (s3->session_token[0] != '\0')
        return;
    copy_if_fits(answers->access_key, sizeof(answers->access_key), s3->access_key);
    copy_if_fits(answers->secret_key, sizeof(answers->secret_key), s3->secret_key);
}

/*
 * Returns true if environment variables override S3 settings: `s3` differs from what `yaml` alone
 * specifies.
 */
static bool is_s3_overridden_by_env(const char *yaml, const struct s3_config *s3)
{
    const struct registry_config_source source = {.yaml = yaml, .yaml_bytes = strlen(yaml)};
    struct registry_storage storage;
    const struct s3_config *yaml_s3 = &storage.s3;
    struct err ignored_err;
    const bool is_overridden =
        registry_yaml_parse_with_environment(&source, NULL, &storage, &ignored_err) < 0 ||
        strcmp(yaml_s3->endpoint, s3->endpoint) != 0 || strcmp(yaml_s3->region, s3->region) != 0 ||
        strcmp(yaml_s3->bucket, s3->bucket) != 0 ||
        strcmp(yaml_s3->access_key, s3->access_key) != 0 ||
        strcmp(yaml_s3->secret_key, s3->secret_key) != 0 ||
        strcmp(yaml_s3->root_directory, s3->root_directory) != 0;

    explicit_bzero(&storage, sizeof(storage));
    return is_overridden;
}

static void read_registry_config(struct setup_machine *machine)
{
    const struct registry_params *params = &machine->registry_params;
    const char *const supplied_text = machine->supplied_files->contents[SETUP_FILE_REGISTRY_CONFIG];
    struct setup_answers *answers = &machine->configured_values;
    struct registry_storage storage;
    struct registry_config_info info;
    struct err ignored_err;
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};

    if (file_read(SETUP_CONFIG_REGISTRY_PATH, REGISTRY_YAML_BYTES_MAX, &file, &ignored_err) == 0 &&
        host_parse_registry_config(params, file.bytes, &info, NULL, &ignored_err) >= 0)
        machine->has_local_images = strcmp(info.storage_driver, "filesystem") == 0;
    const char *const yaml = supplied_text ? supplied_text : file.bytes;
    if (!yaml || host_parse_registry_config(params, yaml, &info, &storage, &ignored_err) < 0)
        return;
    machine->has_tls = info.uses_tls;
    if (storage.driver != REGISTRY_STORAGE_S3)
        return;
    snprintf(answers->minio_url, sizeof(answers->minio_url), "%s", info.s3_url);
    snprintf(answers->bucket, sizeof(answers->bucket), "%s", info.bucket);
    snprintf(answers->port, sizeof(answers->port), "%u", info.port);
    copy_s3_settings(&storage.s3, answers);
    machine->has_storage_env_overrides = is_s3_overridden_by_env(yaml, &storage.s3);
    explicit_bzero(&storage, sizeof(storage));
    setup_config_find_yaml_value(yaml, "certificate", answers->certificate_path,
                                 sizeof(answers->certificate_path));
    setup_config_find_yaml_value(yaml, "key", answers->private_key_path,
                                 sizeof(answers->private_key_path));
}

/* The configuration of a distributed MinIO lists all its nodes. */
static void read_minio_config(struct setup_answers *answers)
{
    char hosts[SETUP_ANSWERS_NODES_MAX][64], node_list[SETUP_ANSWERS_NODES_MAX * 64] = "",
                                                                                 line[4096] = "";
    struct err ignored_err;
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};

    if (file_read(MINIO_ENV_FILE_PATH, MINIO_ENV_FILE_BYTES_MAX, &file, &ignored_err) < 0)
        return;
    const char *volumes = strstr(file.bytes, "\nMINIO_VOLUMES=");
    if (!volumes && strncmp(file.bytes, "MINIO_VOLUMES=", 14) == 0)
        volumes = file.bytes;
    if (!volumes)
        return;
    snprintf(line, sizeof(line), "%.*s", (int)strcspn(volumes + 1, "\n"), volumes + 1);
    const size_t count = setup_answers_expand_minio_hosts(line, hosts, SETUP_ANSWERS_NODES_MAX);
    struct strbuf text = strbuf_from_buffer(node_list, sizeof(node_list));
    for (size_t i = 0; i < count; i++)
        strbuf_add_strings(&text, hosts[i], " ", NULL);
    /*
     * If MinIO uses host names instead of addresses, parsing fails and the node list stays empty.
     */
    (void)setup_nodes_parse(node_list, answers, &ignored_err);
}

/*
 * Uses this machine's first non-loopback IPv4 address as the only node, unless the nodes are
 * already known.
 */
static void guess_local_node(struct setup_answers *answers)
{
    struct ifaddrs *ifaddr_list;

    if (getifaddrs(&ifaddr_list) < 0)
        return;
    for (const struct ifaddrs *entry = ifaddr_list; entry && answers->node_count == 0;
         entry = entry->ifa_next) {
        if (!entry->ifa_addr || entry->ifa_addr->sa_family != AF_INET ||
            entry->ifa_flags & IFF_LOOPBACK)
            continue;
        const struct sockaddr_in *ipv4 = (const struct sockaddr_in *)(const void *)entry->ifa_addr;
        inet_ntop(AF_INET, &ipv4->sin_addr, answers->nodes[0].address,
                  sizeof(answers->nodes[0].address));
        answers->node_count = 1;
    }
    freeifaddrs(ifaddr_list);
}

int setup_machine_inspect(struct setup_machine *machine,
                          const struct setup_node_files *supplied_files, struct err *err)
{
    *machine = (struct setup_machine){
        .supplied_files = supplied_files,
        .guessed_values = {.vrid = "51",
                           .port = "5000",
                           .minio_url = "http://127.0.0.1:9000",
                           .region = "us-east-1",
                           .bucket = "registry"},
    };
    const int r = host_new(&machine->host, err);
    if (r < 0)
        return r;
    machine->host_ops = host_get_callbacks(machine->host);
    machine->host_ops.get_registry_info = host_get_registry_info_stub;
    read_regha_config(machine);
    read_registry_config(machine);
    read_minio_config(&machine->guessed_values);
    guess_local_node(&machine->guessed_values);
    return 0;
}

void setup_machine_free(struct setup_machine *machine)
{
    host_free(machine->host);
}
