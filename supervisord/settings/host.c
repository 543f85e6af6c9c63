/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/host.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/registry_environment_file.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/settings/host_file.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/networks.h"
#include "supervisord/settings/settings.h"

#define KEY_FILE_BYTES_MAX 256

/*
 * Mode bits that a secret file must not have. A systemd credential may be group-readable, because
 * systemd grants access through an ACL, whose mask appears in the group bits.
 */
#define SECRET_FILE_FORBIDDEN_MODE        (S_IRWXG | S_IRWXO)
#define SYSTEMD_CREDENTIAL_FORBIDDEN_MODE (S_IWGRP | S_IRWXO)

struct registry_info_entry {
    char path[REGISTRY_PATH_BYTES];
    int result;
    struct registry_config_info info;
    struct err err;
};

struct host {
    struct networks *networks;
    void *user_data;
    size_t registry_entry_count;
    struct registry_info_entry registry_entries[SETTINGS_REGISTRIES_MAX];
};

int host_new(struct host **ret_host, struct err *err)
{
    struct host *host = calloc(1, sizeof(*host));

    if (!host)
        return err_set(err, ENOMEM, "out of memory");
    const int r = networks_new(&host->networks, err);
    if (r < 0) {
        free(host);
        return r;
    }
    *ret_host = host;
    return 0;
}

void host_free(struct host *host)
{
    if (!host)
        return;
    networks_free(host->networks);
    free(host);
}

void host_set_user_data(struct host *host, void *owner)
{
    host->user_data = owner;
}

void *host_get_user_data(const struct host *host)
{
    return host->user_data;
}

static int find_interface_by_address(void *owner, const struct address *address,
                                     char interface[IFNAMSIZ])
{
    const struct host *host = owner;

    return networks_find_interface_by_address(host->networks, address, interface);
}

static int find_interface_by_prefix(void *owner, const struct address *address,
                                    char interface[IFNAMSIZ])
{
    const struct host *host = owner;

    return networks_find_interface_by_prefix(host->networks, address, interface);
}

static int resolve_interface_name(void *owner, const char *name, char ret_name[IFNAMSIZ])
{
    const struct host *host = owner;
    char primary_name[IF_NAMESIZE];

    if (networks_has_interface(host->networks, name)) {
        snprintf(ret_name, IFNAMSIZ, "%s", name);
        return 0;
    }
    /*
     * Try an alternative name (see ip-link(8)), which the kernel resolves but getifaddrs() does not
     * list.
     */
    if (!if_indextoname(if_nametoindex(name), primary_name))
        return -ENODEV;
    memcpy(ret_name, primary_name, IFNAMSIZ);
    return 0;
}

static uint32_t exclude_vips(void *owner, const struct settings *settings)
{
    const struct host *host = owner;

    return networks_exclude_vips(host->networks, settings) < 0 ? 0 : networks_hash(host->networks);
}

/*
 * Parses config.yml together with the registry's environment. If the environment file is
 * unreadable, a rejected config.yml yields -EACCES instead of -EINVAL, because that file may supply
 * the missing settings.
 */
static int parse_config_with_environment(const struct registry_params *params,
                                         const struct file *config,
                                         struct registry_config_info *info,
                                         struct registry_storage *storage, struct err *err)
{
    char environment_text[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1];
    struct registry_environment environment;
    const struct registry_config_source source = {
        config->bytes, config->length_bytes, environment.variables,
        registry_binary_detect_major_version(params->argv)};
    struct err environment_err;
    const int environment_result =
        registry_environment_file_load_and_merge(REGISTRY_PARAMS_ENVIRONMENT_SOURCE(params),
                                                 environment_text, &environment, &environment_err);
    const bool is_invalid = environment_result == -EINVAL || environment_result == -EFBIG;
    const int r = is_invalid ? err_set(err, EINVAL, "%s", environment_err.text)
                             : registry_yaml_parse_with_environment(&source, info, storage, err);

    explicit_bzero(environment_text, sizeof(environment_text));
    if (environment_result == 0 || is_invalid)
        return r;
    const unsigned version = source.major_version == 2   ? REGISTRY_2
                             : source.major_version == 3 ? REGISTRY_3
                                                         : 0;
    if (r < 0 || (info && (info->rejecting_version_mask & version) != 0))
        return err_set(err, EACCES, "cannot be validated without the environment_file (%s)",
                       environment_err.text);
    *err = environment_err;
    return HOST_ENVIRONMENT_FILE_UNREADABLE;
}

int host_parse_registry_config(const struct registry_params *params, const char *yaml,
                               struct registry_config_info *ret_info,
                               struct registry_storage *ret_storage, struct err *err)
{
    CLEANUP(file_free)
    struct file file = {.bytes = yaml ? strdup(yaml) : NULL,
                        .length_bytes = yaml ? strlen(yaml) : 0};

    if (yaml && !file.bytes)
        return err_set(err, ENOMEM, "out of memory");
    const int r = yaml ? 0 : file_read(params->config_path, REGISTRY_YAML_BYTES_MAX, &file, err);
    return r < 0 ? r : parse_config_with_environment(params, &file, ret_info, ret_storage, err);
}

static int read_registry_info(struct registry_info_entry *entry,
                              const struct registry_params *params)
{
    struct registry_config_info *info = &entry->info;
    char warning[ERR_TEXT_BYTES + 48];
    const int r = host_parse_registry_config(params, NULL, info, NULL, &entry->err);

    if (r != HOST_ENVIRONMENT_FILE_UNREADABLE)
        return r == -EAGAIN ? -EIO : r;
    snprintf(warning, sizeof(warning), "validated without the environment_file: %s",
             entry->err.text);
    (void)string_list_add(info->warnings, &info->warnings_bytes, sizeof(info->warnings), warning);
    return 0;
}

static struct registry_info_entry *find_registry_info_entry(struct host *host, const char *path)
{
    for (size_t i = 0; i < host->registry_entry_count; i++)
        if (strcmp(host->registry_entries[i].path, path) == 0)
            return &host->registry_entries[i];
    return NULL;
}

static int get_registry_info(void *owner, const struct registry_params *params,
                             const struct registry_config_info **ret_info)
{
    struct host *host = owner;
    struct registry_info_entry *entry = find_registry_info_entry(host, params->config_path);

    if (!entry && host->registry_entry_count == SETTINGS_REGISTRIES_MAX)
        return -ENOMEM;
    if (!entry) {
        entry = &host->registry_entries[host->registry_entry_count++];
        snprintf(entry->path, sizeof(entry->path), "%s", params->config_path);
        entry->result = read_registry_info(entry, params);
    }
    if (entry->result == 0)
        *ret_info = &entry->info;
    return entry->result;
}

int host_get_registry_info_stub(void *owner, const struct registry_params *params,
                                const struct registry_config_info **ret_info)
{
    (void)owner;
    (void)params;
    (void)ret_info;
    return -EAGAIN;
}

static const char *get_registry_error(void *owner, const char *path)
{
    const struct registry_info_entry *entry = find_registry_info_entry(owner, path);

    return entry && entry->result < 0 ? entry->err.text : NULL;
}

static int decode_cluster_key(const struct file *file, mode_t forbidden_mode,
                              uint8_t key[HOST_CLUSTER_KEY_BYTES])
{
    const size_t bom_bytes = string_bom_bytes(file->bytes);
    const char *end;
    size_t decoded_bytes;

    /*
     * "none" is the dummy value that SetCredential= in etc/systemd/regha-credentials provides if
     * there is no key.
     */
    if (strcmp(file->bytes, "none") == 0)
        return -ENOENT;
    if (file->stat.st_mode & forbidden_mode)
        return -EPERM;
    if (sodium_hex2bin(key, HOST_CLUSTER_KEY_BYTES, file->bytes + bom_bytes,
                       file->length_bytes - bom_bytes, NULL, &decoded_bytes, &end) < 0 ||
        decoded_bytes != HOST_CLUSTER_KEY_BYTES || end[strspn(end, " \r\n")] != '\0')
        return -EINVAL;
    return 0;
}

static int read_key_file(const char *path, mode_t forbidden_mode,
                         uint8_t key[HOST_CLUSTER_KEY_BYTES])
{
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};
    struct err err;
    int result = file_read(path, KEY_FILE_BYTES_MAX, &file, &err);

    if (result == -EFBIG || result == -EISDIR)
        return -EINVAL;
    if (result == 0) {
        result = decode_cluster_key(&file, forbidden_mode, key);
        sodium_memzero(file.bytes, file.length_bytes);
    }
    return result;
}

int host_read_cluster_key(const char *path, uint8_t key[HOST_CLUSTER_KEY_BYTES])
{
    const char *credentials_dir = getenv("CREDENTIALS_DIRECTORY");
    const char *name = strrchr(path, '/');
    char credential_path[PATH_MAX];

    if (credentials_dir && name &&
        strbuf_format_exact(credential_path, sizeof(credential_path), "%s%s", credentials_dir,
                            name) == 0 &&
        access(credential_path, F_OK) == 0)
        return read_key_file(credential_path, SYSTEMD_CREDENTIAL_FORBIDDEN_MODE, key);
    return read_key_file(path, SECRET_FILE_FORBIDDEN_MODE, key);
}

static int read_cluster_key(void *owner, const char *path, uint8_t key[HOST_CLUSTER_KEY_BYTES])
{
    (void)owner;
    return host_read_cluster_key(path, key);
}

static int check_non_root_user_exists(void *owner, const char *name)
{
    const struct passwd *user = getpwnam(name);

    (void)owner;
    if (!user)
        return -ENOENT;
    return user->pw_uid == 0 ? -EPERM : 0;
}

static int check_executable(void *owner, const char *path)
{
    struct stat status;

    (void)owner;
    if (stat(path, &status) < 0)
        return -errno;
    return S_ISREG(status.st_mode) && access(path, X_OK) == 0 ? 0 : -EACCES;
}

static int check_file_as_user(void *owner, const char *user, const char *path,
                              int64_t *ret_cert_validity_s)
{
    (void)owner;
    return host_file_check_as_user(user, path, ret_cert_validity_s);
}

static int detect_registry_version(void *owner, const char *path)
{
    (void)owner;
    return registry_binary_detect_major_version(path);
}

static bool has_permission(const struct stat *status, const struct passwd *user, mode_t permission)
{
    gid_t groups[64];
    int count = ARRAY_SIZE(groups);

    if (status->st_uid == user->pw_uid)
        return status->st_mode & permission << 6;
    /* The user is in more than 64 groups: ignore the groups and use the "other" permission bits. */
    if (getgrouplist(user->pw_name, user->pw_gid, groups, &count) < 0)
        count = 0;
    for (int i = 0; i < count; i++)
        if (groups[i] == status->st_gid)
            return status->st_mode & permission << 3;
    return status->st_mode & permission;
}

static bool can_user_execute(void *owner, const char *name, const char *path)
{
    const struct passwd *user = getpwnam(name);
    char dir[PATH_MAX];
    struct stat status;

    (void)owner;
    if (!user || user->pw_uid == 0 || strlen(path) >= sizeof(dir))
        return true; /* A missing or root user is reported elsewhere. */
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        snprintf(dir, sizeof(dir), "%.*s", (int)(slash - path + 1), path);
        if (stat(dir, &status) < 0 || !has_permission(&status, user, S_IXOTH))
            return false;
    }
    return stat(path, &status) == 0 && has_permission(&status, user, S_IXOTH);
}

static bool has_storage_driver(void *owner, const char *path, const char *driver)
{
    (void)owner;
    return registry_binary_has_storage_driver(path, driver);
}

static int read_sysctl(void *owner, const char *name)
{
    char path[PATH_MAX];
    int value;

    (void)owner;
    if (strbuf_format_exact(path, sizeof(path), "/proc/sys/%s", name) < 0)
        return -ENAMETOOLONG;
    CLEANUP(cleanup_fclose) FILE *in = fopen(path, "re");
    if (!in)
        return -errno;
    return fscanf(in, "%d", &value) == 1 ? value : -EINVAL;
}

static int check_credential_file(void *owner, const char *name, struct err *err)
{
    (void)owner;
    return probe_credential_check(name, err);
}

static int check_file_readable(void *owner, const char *path, struct err *err)
{
    (void)owner;
    return access(path, R_OK) == 0 ? 0 : err_set_from_errno(err, "%s cannot be read", path);
}

/*
 * A VRRPv2 password must be printable ASCII, so that the same password can be written in other
 * routers' configurations.
 */
static bool is_valid_password(const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if (text[i] < ' ' || text[i] > '~')
            return false;
    return length >= 1 && length <= VRRP_PARAMS_PASSWORD_BYTES;
}

static int read_password(void *owner, const char *path,
                         char password[VRRP_PARAMS_PASSWORD_BYTES + 1], struct err *err)
{
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};

    (void)owner;
    const int r = file_read(path, KEY_FILE_BYTES_MAX, &file, err);
    if (r < 0)
        return r;
    const char *text = file.bytes + string_bom_bytes(file.bytes);
    const size_t length = strcspn(text, "\r\n");
    const bool is_accessible_to_others = (file.stat.st_mode & SECRET_FILE_FORBIDDEN_MODE) != 0;
    const bool is_usable = !is_accessible_to_others && is_valid_password(text, length);
    memset(password, 0, VRRP_PARAMS_PASSWORD_BYTES + 1);
    if (is_usable)
        memcpy(password, text, length);
    sodium_memzero(file.bytes, file.length_bytes);
    if (is_accessible_to_others)
        return err_set(err, EPERM, "%s is readable by other users, must have mode 0600", path);
    return is_usable
               ? 0
               : err_set(err, EINVAL,
                         "%s must contain a password of 1 to 8 printable ASCII characters", path);
}

int host_read_settings(const char *path, FILE *errors, FILE *warnings,
                       struct settings **ret_settings)
{
    struct host *host = NULL;
    struct err err;
    int r = host_new(&host, &err);

    if (r < 0) {
        fprintf(errors, "%s\n", err.text);
        return r;
    }
    struct settings_host_ops ops = host_get_callbacks(host);
    ops.get_registry_info = host_get_registry_info_stub;
    r = settings_read(path, &ops, errors, warnings, ret_settings);
    host_free(host);
    return r;
}

struct settings_host_ops host_get_callbacks(struct host *host)
{
    return (struct settings_host_ops){.owner = host,
                                      .find_interface_by_address = find_interface_by_address,
                                      .find_interface_by_prefix = find_interface_by_prefix,
                                      .resolve_interface_name = resolve_interface_name,
                                      .exclude_vips = exclude_vips,
                                      .get_registry_info = get_registry_info,
                                      .get_registry_error = get_registry_error,
                                      .read_cluster_key = read_cluster_key,
                                      .read_http_secret = read_cluster_key,
                                      .check_credential_file = check_credential_file,
                                      .check_file_readable = check_file_readable,
                                      .read_password = read_password,
                                      .check_non_root_user = check_non_root_user_exists,
                                      .check_executable = check_executable,
                                      .can_user_execute = can_user_execute,
                                      .detect_registry_version = detect_registry_version,
                                      .queues_uploads = registry_binary_queues_uploads,
                                      .has_storage_driver = has_storage_driver,
                                      .check_file_as_user = check_file_as_user,
                                      .read_sysctl = read_sysctl};
}
