/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/stage.h"

#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/cleanup.h"
#include "base/ipc/bundle_builder.h"
#include "base/net/certificate.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/issuer/token.h"
#include "supervisord/settings/host.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/syntax/value_origin.h"

/* The state behind the host callbacks, which read the snapshot instead of the disk. */
struct stage {
    const struct admin_snapshot *snapshot;
    struct settings_host_ops disk_ops;
    char dir[64]; /* Stands for "/": holds a private copy of the files below /etc/regha. */
    size_t info_count;
    struct registry_config_info infos[SETTINGS_REGISTRIES_MAX];
    struct err registry_err;
};

void admin_stage_free_settings(struct settings **settings)
{
    settings_free(*settings);
}

/*
 * Points `params` at a memory file with the snapshot's environment_file. Returns its descriptor, or
 * -1 if the file on disk is to be used.
 */
static int stage_environment_file(const struct admin_snapshot *snapshot,
                                  struct registry_params *params)
{
    const struct admin_file *file = admin_snapshot_find(snapshot, params->environment_file);
    CLEANUP(cleanup_close) int fd = file ? memfd_create("environment", MFD_CLOEXEC) : -1;

    if (fd < 0 || fchmod(fd, 0600) < 0 ||
        write(fd, file->data, file->length) != (ssize_t)file->length)
        return -1;
    snprintf(params->environment_file, sizeof(params->environment_file), "/proc/self/fd/%d", fd);
    return cleanup_take_fd(&fd);
}

int admin_stage_parse_registry(const struct admin_snapshot *snapshot,
                               const struct registry_params *params,
                               struct registry_config_info *ret_info, struct err *err)
{
    return admin_stage_parse_storage(snapshot, params, ret_info, NULL, err);
}

int admin_stage_parse_storage(const struct admin_snapshot *snapshot,
                              const struct registry_params *params,
                              struct registry_config_info *ret_info,
                              struct registry_storage *ret_storage, struct err *err)
{
    const struct admin_file *config = admin_snapshot_find(snapshot, params->config_path);
    struct registry_params staged = *params;
    CLEANUP(cleanup_close)
    int fd = stage_environment_file(snapshot, &staged);
    const int r = host_parse_registry_config(&staged, config ? config->data : NULL, ret_info,
                                             ret_storage, err);

    return r == 0 ? 0 : -EINVAL;
}

const char *admin_stage_find_default_registry(const struct admin_snapshot *snapshot,
                                              const struct settings *settings)
{
    const char *name = NULL;

    for (size_t i = 0; settings && i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        struct registry_config_info info;
        struct err ignored_err;

        if (settings->registry_count > 1 &&
            admin_stage_parse_registry(snapshot, params, &info, &ignored_err) == 0 &&
            info.is_pull_through_cache)
            continue;
        if (name)
            return NULL;
        name = params->name;
    }
    return name;
}

const char *admin_stage_find_entry_file(const struct admin_snapshot *snapshot,
                                        const struct settings *settings,
                                        const struct settings_registry *registry)
{
    const struct value_origin *origin =
        value_origin_find(settings->origins, registry->params.config_path, VALUE_ORIGIN_OF_FIELD);
    /* The origin is the stage's private copy. */
    const char *path = strstr(origin->file, ADMIN_REGHA_DIR "/");
    const struct admin_file *file = path ? admin_snapshot_find(snapshot, path) : NULL;

    return file ? file->path : ADMIN_REGHA_CONF;
}

/* Host callbacks. */

static int get_registry_info(void *owner, const struct registry_params *params,
                             const struct registry_config_info **ret_info)
{
    struct stage *stage = host_get_user_data(owner);

    if (stage->info_count == SETTINGS_REGISTRIES_MAX)
        return -ENOMEM;
    struct registry_config_info *info = &stage->infos[stage->info_count++];
    *ret_info = info;
    return admin_stage_parse_registry(stage->snapshot, params, info, &stage->registry_err);
}

static const char *get_registry_error(void *owner, const char *path)
{
    const struct stage *stage = host_get_user_data(owner);

    (void)path;
    return stage->registry_err.text;
}

static const char *map_path(const struct stage *stage, const char *path, char buffer[PATH_MAX])
{
    if (!admin_snapshot_is_below(path, ADMIN_REGHA_DIR) ||
        !admin_snapshot_find(stage->snapshot, path))
        return path;
    return strbuf_format_exact(buffer, PATH_MAX, "%s%s", stage->dir, path) < 0 ? path : buffer;
}

static int read_cluster_key(void *owner, const char *path, uint8_t key[HOST_CLUSTER_KEY_BYTES])
{
    char buffer[PATH_MAX];

    return host_read_cluster_key(map_path(host_get_user_data(owner), path, buffer), key);
}

static int read_password(void *owner, const char *path,
                         char password[VRRP_PARAMS_PASSWORD_BYTES + 1], struct err *err)
{
    const struct stage *stage = host_get_user_data(owner);
    char buffer[PATH_MAX];

    return stage->disk_ops.read_password(owner, map_path(stage, path, buffer), password, err);
}

static int check_credential_file(void *owner, const char *name, struct err *err)
{
    const struct stage *stage = host_get_user_data(owner);
    char path[PATH_MAX];

    if (strbuf_format_exact(path, sizeof(path), ADMIN_CREDENTIALS_DIR "/%s", name) < 0)
        return err_set(err, ENAMETOOLONG, "the name %s is too long", name);
    const struct admin_file *file = admin_snapshot_find(stage->snapshot, path);
    if (!file)
        return err_set(err, ENOENT, "%s does not exist", path);
    if (file->mode & (S_IWGRP | S_IRWXO))
        return err_set(err, EPERM, "%s must have mode 0600 or 0640", path);
    return file->length > 0 ? 0 : err_set(err, EINVAL, "%s is empty", path);
}

static int check_file_readable(void *owner, const char *path, struct err *err)
{
    const struct stage *stage = host_get_user_data(owner);
    char buffer[PATH_MAX];

    return stage->disk_ops.check_file_readable(owner, map_path(stage, path, buffer), err);
}

static int check_executable(void *owner, const char *path)
{
    const struct stage *stage = host_get_user_data(owner);
    const struct admin_file *file = admin_snapshot_find(stage->snapshot, path);

    if (!file)
        return stage->disk_ops.check_executable(owner, path);
    return file->mode & S_IXUSR ? 0 : -EACCES;
}

static bool can_user_execute(void *owner, const char *user, const char *path)
{
    const struct stage *stage = host_get_user_data(owner);

    return admin_snapshot_find(stage->snapshot, path) ||
           stage->disk_ops.can_user_execute(owner, user, path);
}

static struct settings_host_ops get_callbacks(const struct stage *stage, bool is_full_check)
{
    struct settings_host_ops ops = stage->disk_ops;

    ops.get_registry_info = is_full_check ? get_registry_info : host_get_registry_info_stub;
    ops.get_registry_error = get_registry_error;
    ops.read_cluster_key = ops.read_http_secret = read_cluster_key;
    ops.read_password = read_password;
    ops.check_credential_file = is_full_check ? check_credential_file : NULL;
    ops.check_file_readable = is_full_check ? check_file_readable : NULL;
    ops.check_executable = check_executable;
    ops.can_user_execute = can_user_execute;
    ops.check_file_as_user = NULL; /* It only warns, and about the files on disk. */
    return ops;
}

/* The private copy. */

static int copy_files(const struct stage *stage, struct err *err)
{
    char path[PATH_MAX];

    ADMIN_SNAPSHOT_FOR_EACH (file, stage->snapshot) {
        const struct file_replace_params params = {.path = path,
                                                   .mode = file->mode,
                                                   .flags = FILE_REPLACE_IGNORE_UMASK |
                                                            FILE_SAVE_MAKE_PARENTS};

        if (!admin_snapshot_is_below(file->path, ADMIN_REGHA_DIR))
            continue;
        if (strbuf_format_exact(path, sizeof(path), "%s%s", stage->dir, file->path) < 0)
            return err_set(err, ENAMETOOLONG, "the path is too long: %s", file->path);
        const int r = file_save_bytes(&params, file->data, file->length, err);
        if (r < 0)
            return r;
    }
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *ftw)
{
    (void)status;
    (void)type;
    (void)ftw;
    return remove(path);
}

/* Prints the errors with the paths that the operator knows. */
static int report_errors(const struct stage *stage, char *errors, FILE *out, struct err *err)
{
    const size_t length = strlen(stage->dir);

    for (char *match; (match = strstr(errors, stage->dir));)
        memmove(match, match + length, strlen(match + length) + 1);
    fputs(errors, out);
    return err_set(err, EINVAL, "invalid configuration: %.*s", (int)strcspn(errors, "\n"), errors);
}

static int read_copy(struct stage *stage, bool is_full_check, FILE *out,
                     struct settings **ret_settings, struct err *err)
{
    char path[PATH_MAX], *errors = NULL;
    size_t errors_bytes;
    struct host *host;
    int r = host_new(&host, err);

    if (r < 0)
        return r;
    host_set_user_data(host, stage);
    stage->disk_ops = host_get_callbacks(host);
    const struct settings_host_ops ops = get_callbacks(stage, is_full_check);
    snprintf(path, sizeof(path), "%s" ADMIN_REGHA_CONF, stage->dir);
    FILE *stream = open_memstream(&errors, &errors_bytes);
    r = stream ? settings_read(path, &ops, stream, NULL, ret_settings) : -ENOMEM;
    if (stream)
        fclose(stream);
    if (r < 0)
        r = errors ? report_errors(stage, errors, out, err) : err_set(err, ENOMEM, "out of memory");
    free(errors);
    host_free(host);
    return r;
}

static int read_settings(const struct admin_snapshot *snapshot, bool is_full_check, FILE *out,
                         struct settings **ret_settings, struct err *err)
{
    const char *parent = getenv("REGHA_STAGE_DIR"); /* For a unit that cannot write to /run. */
    struct stage *stage = calloc(1, sizeof(*stage));
    int r;

    if (!stage)
        return err_set(err, ENOMEM, "out of memory");
    stage->snapshot = snapshot;
    if (!parent)
        parent = "/run";
    snprintf(stage->dir, sizeof(stage->dir), "%s/regha-stage.XXXXXX", parent);
    if (mkdtemp(stage->dir)) {
        r = copy_files(stage, err);
        if (r == 0)
            r = read_copy(stage, is_full_check, out, ret_settings, err);
        (void)nftw(stage->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    } else {
        r = err_set_from_errno(err, "cannot create a directory in %s", parent);
    }
    free(stage);
    return r;
}

int admin_stage_parse(const struct admin_snapshot *snapshot, FILE *out,
                      struct settings **ret_settings, struct err *err)
{
    return read_settings(snapshot, false, out, ret_settings, err);
}

static int check_tls_pair(const struct admin_snapshot *snapshot,
                          const struct registry_config_info *info, struct err *err)
{
    const struct admin_file *certificate = admin_snapshot_find(snapshot, info->certificate_path);
    const struct admin_file *key = admin_snapshot_find(snapshot, info->key_path);
    const char *problem =
        certificate && key ? certificate_find_pair_problem(certificate->data, key->data) : NULL;
    return problem ? err_set(err, EINVAL, "the registry cannot start with %s and %s: %s",
                             certificate->path, key->path, problem)
                   : 0;
}

/* A running issuer would keep its former files, so the trial would not show this fault. */
static int check_issuer_files(const struct admin_snapshot *snapshot,
                              const struct registry_config_info *info, struct err *err)
{
    CLEANUP(issuer_token_free_signer) struct issuer_signer signer = {.key = NULL};
    const struct admin_file *key = admin_snapshot_find(snapshot, info->signing_key_path);

    return info->has_roles ? issuer_token_load_signer(key ? key->data : "", &signer, err) : 0;
}

int admin_stage_validate(const struct admin_snapshot *snapshot, FILE *out,
                         struct settings **ret_settings, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    int r = read_settings(snapshot, true, out, &settings, err);

    for (size_t i = 0; r == 0 && settings && i < settings->registry_count; i++) {
        struct registry_config_info info;

        if (admin_stage_parse_registry(snapshot, &settings->registries[i].params, &info, err) < 0)
            continue;
        r = check_tls_pair(snapshot, &info, err);
        if (r == 0)
            r = check_issuer_files(snapshot, &info, err);
    }
    if (r == 0) {
        *ret_settings = settings;
        settings = NULL;
    }
    return r;
}

/* Building a registry's bundle. registry-launcher/bundle/config_capture.c lists the same files. */

static void add_files(const struct admin_snapshot *snapshot, const struct registry_params *params,
                      struct bundle *bundle)
{
    STRING_LIST_FOR_EACH (path, params->files, params->files_bytes) {
        const struct admin_file *file = admin_snapshot_find(snapshot, path);
        struct bundle_item item = {BUNDLE_ITEM_MISSING_FILE, path, "", 0};
        struct stat status;

        if (file)
            item = (struct bundle_item){BUNDLE_ITEM_FILE, path, file->data, file->length};
        else if (stat(path, &status) == 0 && S_ISDIR(status.st_mode))
            item.kind = BUNDLE_ITEM_DIRECTORY;
        (void)bundle_add(bundle, &item); /* The string lists are shorter than a bundle. */
    }
}

int admin_stage_add_bundle(struct admin_snapshot *snapshot, struct arena *arena,
                           const struct registry_params *params, struct err *err)
{
    const struct admin_file *config = admin_snapshot_find(snapshot, params->config_path);
    char name[sizeof(ADMIN_STAGE_BUNDLE_PREFIX) + REGISTRY_NAME_BYTES];
    struct bundle bundle = {.count = 0};
    struct registry_params staged = *params;
    CLEANUP(cleanup_close)
    int fd = stage_environment_file(snapshot, &staged);
    const struct bundle_builder_command command = {staged.argv, staged.argv_bytes,
                                                   REGISTRY_PARAMS_ENVIRONMENT_SOURCE(&staged)};
    CLEANUP(file_free) struct file encoded = {.bytes = NULL};

    if (!config)
        return err_set(err, ENOENT, "%s does not exist", params->config_path);
    (void)bundle_add(
        &bundle, &(struct bundle_item){BUNDLE_ITEM_CONFIG_FILE, "", config->data, config->length});
    add_files(snapshot, params, &bundle);
    const int r = bundle_builder_encode(&bundle, &command, &encoded, err);
    if (r == -EFBIG)
        return err_set(err, EFBIG, "the files of registry %s are larger than %d KiB together",
                       params->name, BUNDLE_BYTES_MAX / 1024);
    if (r < 0)
        return r;
    snprintf(name, sizeof(name), ADMIN_STAGE_BUNDLE_PREFIX "%s", params->name);
    const struct admin_file entry = {
        .path = name, .data = encoded.bytes, .length = encoded.length_bytes};
    return admin_snapshot_put(snapshot, arena, &entry, err);
}
