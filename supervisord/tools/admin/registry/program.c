/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/registry/program.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/string_list.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/stage.h"

const char *admin_registry_program_find(int major_version)
{
    const char *const *programs = registry_version_get(major_version)->programs;

    for (const char *const *path = programs; *path; path++)
        if (access(*path, X_OK) == 0)
            return *path;
    return programs[0];
}

bool admin_registry_program_is_installed(int major_version)
{
    const char *program = admin_registry_program_find(major_version);

    return access(program, X_OK) == 0 &&
           registry_binary_detect_major_version(program) == major_version;
}

struct admin_registry_program_command admin_registry_program_format_command(const char *program)
{
    struct admin_registry_program_command command;

    snprintf(command.text, sizeof(command.text),
             "( \"%s\", \"serve\", \"" REGISTRY_BUNDLE_CONFIG_PATH "\" )", program);
    return command;
}

int admin_registry_program_get_version(const struct settings_registry *registry)
{
    const char *program = registry->params.argv;

    if (!registry->has_plain_command)
        return 0;
    const int detected = registry_binary_detect_major_version(program);
    if (detected != 0)
        return detected;
    const struct registry_version *usual = registry_version_find_by_program(program);
    return usual ? usual->major : 0;
}

/* With an endpoint, 2.8 always puts the bucket into the URL's path. Version 3 needs an option. */
static int keep_path_style(struct admin_target *target, struct err *err)
{
    char path[64];
    const struct admin_target_key keys[] = {{path, "true", true}, {.path = NULL}};
    struct registry_storage storage;
    const int r = admin_stage_parse_storage(&target->change->files, &target->registry->params,
                                            &target->info, &storage, err);

    if (r < 0)
        return r;
    const bool needs_option = storage.s3.endpoint[0] != '\0' && storage.s3.use_virtual_hosted_style;
    explicit_bzero(&storage, sizeof(storage));
    if (!needs_option)
        return 0;
    snprintf(path, sizeof(path), "storage.%s.forcepathstyle", target->info.storage_driver);
    return admin_target_set_keys(target, keys, err);
}

int admin_registry_program_get_download_mib(int major_version)
{
    return major_version == 3 ? MANAGED_STORE_VERSION_3_DOWNLOAD_MIB : MANAGED_STORE_DOWNLOAD_MIB;
}

/* Replaces only the value that setup writes for the other version. */
static int adapt_download_memory(const struct admin_target *target, int major_version,
                                 struct err *err)
{
    const struct settings_store *store = &target->registry->store;
    char value[16];

    if (store->managed_directory[0] == '\0' ||
        store->download_mib != admin_registry_program_get_download_mib(major_version == 3 ? 2 : 3))
        return 0;
    snprintf(value, sizeof(value), "%d", admin_registry_program_get_download_mib(major_version));
    return admin_target_set_conf(target, "store.download_mib", value, err);
}

int admin_registry_program_select(struct admin_target *target, int major_version, struct err *err)
{
    char name[REGISTRY_NAME_BYTES];
    const char *program = admin_registry_program_find(major_version);
    int r = admin_target_set_conf(target, "command",
                                  admin_registry_program_format_command(program).text, err);

    if (r >= 0)
        r = adapt_download_memory(target, major_version, err);
    if (r < 0)
        return r;
    memcpy(name, target->registry->params.name, sizeof(name));
    admin_target_close(target);
    r = admin_target_open(target->change, name, target, err);
    if (r == 0 && major_version == 3)
        r = keep_path_style(target, err);
    return r < 0 ? r : 0;
}

static bool has_former_key_ids(const struct registry_config_info *info)
{
    STRING_LIST_FOR_EACH (path, info->referenced_files, info->referenced_files_bytes)
        if (strstr(path, ADMIN_REGISTRY_PROGRAM_KEY_SET))
            return true;
    return false;
}

/* The trial would not notice these, because the probes use no token. Returns their number. */
static int print_token_changes(const struct registry_config_info *info, FILE *out)
{
    int count = 0;

    if (strcmp(info->auth_backend, "token") == 0 && !info->has_roles && !has_former_key_ids(info)) {
        fputs(
            "auth.token: Distribution 3 rejects tokens that have only the key ID of 2.8. Check that\n"
            "the token server sends its certificate (x5c), or list its key in auth.token.jwks.\n",
            out);
        count++;
    }
    if (info->is_pull_through_cache) {
        fputs(
            "proxy.remoteurl: unless the upstream is Docker Hub, Distribution 3 takes tokens only from\n"
            "the upstream's own host and port. List any other token server in proxy.trustedrealms.\n",
            out);
        count++;
    }
    return count;
}

int admin_registry_program_check_settings(const struct admin_target *target, int major_version,
                                          struct err *err)
{
    const struct registry_config_info *info = &target->info;
    const char *name = registry_version_get(major_version)->name;
    const char *path = target->registry->params.config_path;
    FILE *out = target->change->call->out;
    int count = 0;

    if (info->unsupported.messages_bytes > 0)
        fprintf(out, "%s does not support these settings of %s:\n", name, path);
    STRING_LIST_FOR_EACH (message, info->unsupported.messages, info->unsupported.messages_bytes) {
        fprintf(out, "- %s\n", message);
        count++;
    }
    if (info->unsupported.is_truncated)
        fputs("- and more\n", out);
    if (major_version == 3)
        count += print_token_changes(info, out);
    if (info->rejecting_version_mask & (major_version == 2 ? REGISTRY_2 : REGISTRY_3))
        return err_set(err, EPERM, "%s cannot start with %s: %s", name, path, info->reject_reason);
    return count;
}
