/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/machine.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <string.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/tcp_probe.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/model/minio_volumes.h"

/* The environment file of the systemd unit in MinIO's packages. */
#define MINIO_ENV_FILE_PATH      "/etc/default/minio"
#define SILO_ENV_FILE_PATH       "/etc/default/silo" /* Silo reads it after MinIO's file. */
#define MINIO_ENV_FILE_BYTES_MAX 65536

#define DEBIAN_EXAMPLE_DIRECTORY "/var/lib/docker-registry"

bool setup_machine_is_configured(const struct setup_machine *machine)
{
    return machine->settings && machine->settings->registry_count > 0;
}

bool setup_machine_has_state(const struct setup_machine *machine, enum cli_state state)
{
    if (!setup_machine_is_configured(machine))
        return false;
    struct settings_registry registry = machine->settings->registries[0];
    cluster_state_copy_marks(&registry, &machine->registry);
    return cluster_state_is(&registry, state);
}

bool setup_machine_is_being_rebuilt(const struct setup_machine *machine)
{
    if (!machine->settings || machine->join || machine->is_reghad_running)
        return false;
    for (size_t i = 0; i < machine->settings->registry_count; i++)
        if (cluster_state_is(&machine->settings->registries[i], CLI_STATE_REBUILD) ||
            cluster_state_is(&machine->settings->registries[i], CLI_STATE_DRILL))
            return true;
    return false;
}

bool setup_machine_has_foreign_gateway(const struct setup_machine *machine)
{
    const struct settings_host_ops *host = &machine->host_ops;
    char interface[IFNAMSIZ];

    if (!setup_machine_is_being_rebuilt(machine))
        return false;
    const struct address *gateway = &machine->settings->policy.gateway;
    return gateway->family != 0 &&
           host->find_interface_by_prefix(host->owner, gateway, interface) < 0;
}

bool setup_machine_has_other_storage(const struct setup_machine *machine,
                                     const struct setup_answers *answers)
{
    const struct setup_answers *old = &machine->configured_values;

    if (answers->directory[0] != '\0')
        return strcmp(answers->directory, old->directory) != 0;
    return setup_answers_find_s3_difference(answers, old) != NULL;
}

bool setup_machine_is_listening(uint16_t port)
{
    const struct address loopback = address_from_ipv4((struct in_addr){htonl(INADDR_LOOPBACK)});

    return port != 0 && tcp_probe_connect(&loopback, port) == TCP_PROBE_CONNECTED;
}

static void copy_regha_values(struct setup_machine *machine)
{
    const struct settings *settings = machine->settings;
    struct setup_answers *answers = &machine->configured_values;

    answers->node_count = settings->node_count;
    for (size_t i = 0; i < settings->node_count; i++) {
        snprintf(answers->nodes[i].name, sizeof(answers->nodes[i].name), "%s",
                 settings->nodes[i].name);
        address_format_host(&settings->nodes[i].address, answers->nodes[i].address);
    }
    const struct vrrp_params *router = &settings->routers[0].params;
    for (size_t i = settings->router_count; settings->registry_count > 0 && i-- > 0;)
        if (strcmp(settings->routers[i].params.name, settings->registries[0].router_name) == 0)
            router = &settings->routers[i].params;
    address_format_host(vrrp_params_client_facing_address(router), answers->virtual_address);
    snprintf(answers->vrid, sizeof(answers->vrid), "%u", router->vrid);
}

/* A value that does not fit is left empty, so that setup never uses a truncated one. */
static void copy_if_fits(char *answer, size_t size_bytes, const char *value)
{
    if (strlen(value) < size_bytes)
        memcpy(answer, value, strlen(value) + 1);
}

void setup_machine_copy_registry_values(const struct registry_config_info *info,
                                        const struct registry_storage *storage,
                                        struct setup_answers *answers)
{
    const struct s3_config *s3 = &storage->s3;

    snprintf(answers->port, sizeof(answers->port), "%u", info->port);
    if (storage->driver == REGISTRY_STORAGE_FILESYSTEM) {
        copy_if_fits(answers->directory, sizeof(answers->directory), storage->directory);
        setup_answers_normalize_url(answers);
    }
    if (storage->driver != REGISTRY_STORAGE_S3)
        return;
    if (strcmp(s3->region, REGISTRY_STORAGE_GO_NIL_STRING) != 0)
        copy_if_fits(answers->region, sizeof(answers->region), s3->region);
    if (info->s3_url[0] != '\0')
        copy_if_fits(answers->minio_url, sizeof(answers->minio_url), info->s3_url);
    else if (strbuf_format_exact(answers->minio_url, sizeof(answers->minio_url),
                                 "https://s3.%s.amazonaws.com", s3->region) < 0)
        return;
    setup_answers_normalize_url(answers);
    copy_if_fits(answers->bucket, sizeof(answers->bucket), info->bucket);
    copy_if_fits(answers->storage_ca_path, sizeof(answers->storage_ca_path), s3->ca_file);
    answers->skips_storage_verification = s3->skip_tls_verify;
    /* Temporary credentials do not work without their token. */
    if (s3->session_token[0] != '\0')
        return;
    copy_if_fits(answers->access_key, sizeof(answers->access_key), s3->access_key);
    copy_if_fits(answers->secret_key, sizeof(answers->secret_key), s3->secret_key);
}

/* The example in Debian 12's package names a directory as its htpasswd file. */
static bool has_usable_login(const struct registry_config_info *info)
{
    struct stat status;

    STRING_LIST_FOR_EACH (path, info->referenced_files, info->referenced_files_bytes)
        if (stat(path, &status) == 0 && S_ISDIR(status.st_mode))
            return false;
    return info->auth_backend[0] != '\0';
}

/* Debian 13's package has an empty htpasswd file instead, so nobody can log in either. */
static bool is_example_without_users(const struct registry_config_info *info,
                                     const struct registry_storage *storage)
{
    struct stat status;

    return storage->driver == REGISTRY_STORAGE_FILESYSTEM &&
           strcmp(storage->directory, DEBIAN_EXAMPLE_DIRECTORY) == 0 && !info->uses_tls &&
           stat(info->htpasswd_path, &status) == 0 && status.st_size == 0;
}

static int read_registry_config(struct setup_machine *machine, const struct admin_snapshot *files,
                                struct err *err)
{
    const bool is_configured = setup_machine_is_configured(machine);
    struct registry_params params = {.config_path = SETUP_CONFIG_REGISTRY_PATH};
    struct registry_config_info *info = &machine->registry;
    struct registry_storage storage;
    struct err cause;

    if (is_configured)
        params = machine->settings->registries[0].params;
    memcpy(machine->registry_path, params.config_path, sizeof(machine->registry_path));
    machine->needs_new_registry_config =
        !admin_snapshot_find(files, params.config_path) && access(params.config_path, F_OK) < 0;
    if (machine->needs_new_registry_config)
        return 0;
    /* Replacing a file that has only a typing error could remove its login. */
    if (admin_stage_parse_storage(files, &params, info, &storage, &cause) < 0)
        return err_set(err, EINVAL, "correct or remove %s first: %s", params.config_path,
                       cause.text);
    machine->has_login =
        has_usable_login(info) && (is_configured || !is_example_without_users(info, &storage));
    machine->needs_new_registry_config = !is_configured && storage.driver != REGISTRY_STORAGE_S3 &&
                                         !machine->has_login && !info->uses_tls;
    if (!machine->needs_new_registry_config)
        setup_machine_copy_registry_values(info, &storage, &machine->configured_values);
    explicit_bzero(&storage, sizeof(storage));
    return 0;
}

static int read_configuration(struct setup_machine *machine, const struct admin_snapshot *files,
                              struct err *err)
{
    const int r = admin_snapshot_find(files, ADMIN_REGHA_CONF)
                      ? admin_stage_parse(files, stderr, &machine->settings, err)
                      : 0;

    if (r < 0)
        return r;
    if (machine->settings)
        copy_regha_values(machine);
    return read_registry_config(machine, files, err);
}

static int read_own_configuration(struct setup_machine *machine, struct err *err)
{
    struct admin_call call = {.is_dry_run = true, .out = stderr};
    struct admin_change *change;
    int r = admin_change_begin(&call, &change, err);

    if (r < 0)
        return r;
    r = read_configuration(machine, &change->files, err);
    admin_change_free(change);
    return r;
}

/* Setup checks the storage before it installs the files, so libcurl gets the CA from memory. */
static int read_join_configuration(struct setup_machine *machine, struct err *err)
{
    const struct admin_snapshot *files = &machine->join->files;
    struct setup_answers *answers = &machine->configured_values;
    const int r = read_configuration(machine, files, err);
    const struct admin_file *ca = admin_snapshot_find(files, answers->storage_ca_path);

    if (r < 0 || !ca)
        return r;
    machine->storage_ca_fd = memfd_create("storage-ca", MFD_CLOEXEC);
    if (write(machine->storage_ca_fd, ca->data, ca->length) != (ssize_t)ca->length)
        return err_set_from_errno(err, "cannot copy the storage's CA");
    snprintf(answers->storage_ca_path, sizeof(answers->storage_ca_path), "/proc/self/fd/%d",
             machine->storage_ca_fd);
    return 0;
}

bool setup_machine_resolve(const struct setup_machine *machine, const char *host,
                           char ret_address[ADDRESS_TEXT_BYTES])
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct address best = {.family = 0};
    struct addrinfo *list;

    if (getaddrinfo(host, NULL, &hints, &list) != 0)
        return false;
    for (const struct addrinfo *entry = list; entry; entry = entry->ai_next) {
        struct sockaddr_storage sockaddr = {.ss_family = 0};
        memcpy(&sockaddr, entry->ai_addr, entry->ai_addrlen);
        const struct address address = address_from_sockaddr(&sockaddr);
        if (!address_is_loopback(&address) && !address_is_link_local(&address) &&
            best.family != AF_INET)
            best = address;
    }
    freeaddrinfo(list);
    /* Debian's /etc/hosts maps the machine's own name to 127.0.1.1. */
    if (best.family == 0)
        memcpy(ret_address, machine->local_address, ADDRESS_TEXT_BYTES);
    else
        address_format_host(&best, ret_address);
    return ret_address[0] != '\0';
}

static void add_guessed_node(struct setup_answers *answers, const char *address)
{
    if (!setup_answers_find_address(answers, address))
        snprintf(answers->nodes[answers->node_count++].address, sizeof(answers->nodes[0].address),
                 "%s", address);
}

/* Stores the first IPv4 address of `interface`, or of any but loopback if that is NULL. */
static void find_local_address(const char *interface, char text[ADDRESS_TEXT_BYTES])
{
    struct ifaddrs *list;

    if (getifaddrs(&list) < 0)
        return;
    for (const struct ifaddrs *entry = list; entry; entry = entry->ifa_next) {
        struct sockaddr_in ipv4;
        if (!entry->ifa_addr || entry->ifa_addr->sa_family != AF_INET ||
            entry->ifa_flags & IFF_LOOPBACK ||
            (interface && strcmp(entry->ifa_name, interface) != 0))
            continue;
        memcpy(&ipv4, entry->ifa_addr, sizeof(ipv4));
        const struct address address = address_from_ipv4(ipv4.sin_addr);
        address_format_host(&address, text);
        break;
    }
    freeifaddrs(list);
}

/* Finds this machine's address in the network of another host. Returns false if there is none. */
static bool find_address_near(const struct setup_machine *machine, const char *host,
                              char ret_address[ADDRESS_TEXT_BYTES])
{
    char text[ADDRESS_TEXT_BYTES], interface[IFNAMSIZ];
    struct address address;

    if (!setup_machine_resolve(machine, host, text) || strcmp(text, machine->local_address) == 0 ||
        address_parse(text, &address) < 0 ||
        machine->host_ops.find_interface_by_prefix(machine->host_ops.owner, &address, interface) <
            0)
        return false;
    find_local_address(interface, ret_address);
    return true;
}

/* Of several local addresses, prefers the one in the network of the other storage hosts. */
static void choose_local_address(struct setup_machine *machine,
                                 const struct setup_minio_volumes *volumes)
{
    for (size_t i = 0; i < volumes->host_count; i++)
        if (find_address_near(machine, volumes->hosts[i], machine->local_address))
            return;
}

int setup_machine_resolve_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                                struct err *err)
{
    struct setup_answers_node *self = NULL;

    for (size_t i = 0; i < answers->node_count; i++) {
        struct setup_answers_node *node = &answers->nodes[i];

        if (node->address[0] != '\0')
            continue;
        if (!setup_machine_resolve(machine, node->host, node->address))
            return err_set(
                err, ENOENT,
                "the host name %s does not resolve; correct it, or give the node's IP address",
                node->host);
        if (strcmp(node->address, machine->local_address) == 0)
            self = node;
    }
    for (size_t i = 0; self && i < answers->node_count; i++)
        if (find_address_near(machine, answers->nodes[i].address, self->address))
            break;
    return 0;
}

/* The configuration of a distributed MinIO lists all its nodes. */
static void guess_from_minio(struct setup_machine *machine)
{
    struct setup_answers *guess = &machine->guessed_values;
    struct setup_minio_volumes volumes;
    char address[ADDRESS_TEXT_BYTES];
    struct err ignored_err;
    CLEANUP(file_free) struct file file = {.bytes = NULL};

    if (file_read(SILO_ENV_FILE_PATH, MINIO_ENV_FILE_BYTES_MAX, &file, &ignored_err) == 0 &&
        !strstr(file.bytes, "MINIO_VOLUMES="))
        file_free(&file);
    if (!file.bytes &&
        file_read(MINIO_ENV_FILE_PATH, MINIO_ENV_FILE_BYTES_MAX, &file, &ignored_err) < 0)
        return;
    machine->minio_volumes_problem = setup_minio_volumes_parse(file.bytes, &volumes);
    choose_local_address(machine, &volumes);
    /* Without a port in its URLs, MinIO uses its default and not that of the scheme. */
    if (volumes.host_count > 0 && volumes.first_url.port != 80 && volumes.first_url.port != 443)
        snprintf(guess->minio_url, sizeof(guess->minio_url), "%s://127.0.0.1:%u",
                 volumes.first_url.scheme, volumes.first_url.port);
    for (size_t i = 0; i < volumes.host_count && !machine->minio_volumes_problem; i++) {
        if (setup_machine_resolve(machine, volumes.hosts[i], address))
            add_guessed_node(guess, address);
        else
            machine->minio_volumes_problem = "has a host name that does not resolve";
    }
    if (machine->minio_volumes_problem)
        guess->node_count = 0;
}

int setup_machine_inspect(struct setup_machine *machine, const struct admin_join *join,
                          struct err *err)
{
    *machine = (struct setup_machine){
        .join = join,
        .was_interrupted = access(SETUP_MACHINE_UNFINISHED_PATH, F_OK) == 0,
        .storage_ca_fd = -1,
        .guessed_values = {.vrid = "51",
                           .port = "5000",
                           .minio_url = "http://127.0.0.1:9000",
                           .region = "us-east-1",
                           .bucket = "registry"},
    };
    int r = host_new(&machine->host, err);
    if (r == 0)
        r = join ? read_join_configuration(machine, err) : read_own_configuration(machine, err);
    if (r < 0)
        return r;
    machine->host_ops = host_get_callbacks(machine->host);
    machine->is_reghad_running = admin_daemon_is_running(machine->settings);
    find_local_address(NULL, machine->local_address);
    if (!setup_machine_is_configured(machine))
        guess_from_minio(machine);
    if (machine->guessed_values.node_count == 0)
        add_guessed_node(&machine->guessed_values, machine->local_address);
    return 0;
}

void setup_machine_free(struct setup_machine *machine)
{
    cleanup_close(&machine->storage_ca_fd);
    settings_free(machine->settings);
    host_free(machine->host);
}
