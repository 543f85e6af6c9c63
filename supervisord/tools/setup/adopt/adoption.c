/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/adoption.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/backup/freeze.h"
#include "supervisord/tools/admin/users/roles.h"
#include "supervisord/tools/setup/adopt/readiness.h"
#include "supervisord/tools/setup/adopt/reply.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/command.h"

#define DEFAULT_PORT 5000
#define MIB          (UINT64_C(1) << 20)

void setup_adoption_fini(struct setup_adoption *adoption)
{
    setup_source_fini(&adoption->source);
    setup_adopt_access_fini(&adoption->access);
    setup_adopt_record_fini(&adoption->record);
}

/* The choices. */

static bool is_own_port(const struct setup_source *source, uint16_t port)
{
    return source->process && port == source->own_port;
}

/* Docker can publish a port without a socket. */
static bool is_port_taken(const struct setup_source *source, uint16_t port)
{
    return is_own_port(source, port) || port_owner_exists("", port);
}

static uint16_t choose_first_port(const struct setup_adoption *adoption)
{
    const struct setup_adopt_access *access = &adoption->access;

    if (access->port != 0 && !access->uses_node_proxy &&
        !is_port_taken(&adoption->source, access->port))
        return access->port;
    if (!is_port_taken(&adoption->source, DEFAULT_PORT))
        return DEFAULT_PORT;
    uint16_t port = ADMIN_ROLES_DEFAULT_PORT + 1;
    while (port < UINT16_MAX && is_port_taken(&adoption->source, port))
        port++;
    return port;
}

/* realpath() would take a file inside a container for this machine's file of the same name. */
static bool resolve(const char *path, char ret_path[PATH_MAX])
{
    return path && !string_has_prefix(path, "/proc/") && realpath(path, ret_path);
}

static bool is_in_default_directory(const char *path)
{
    char real_path[PATH_MAX];

    return resolve(path, real_path) &&
           (admin_snapshot_is_below(path, SETUP_CONFIG_REGISTRY_DIR) ||
            admin_snapshot_is_below(real_path, SETUP_CONFIG_REGISTRY_DIR));
}

static bool is_default_directory_in_use(const struct setup_adoption *adoption,
                                        const struct setup_machine *machine)
{
    const struct setup_source *source = &adoption->source;
    const char *config_path = source->process
                                  ? setup_source_locate_file(source, source->process->config_path)
                                  : source->name;

    return !machine->needs_new_registry_config || is_in_default_directory(config_path) ||
           is_in_default_directory(adoption->access.users.path) ||
           is_in_default_directory(adoption->access.certificate_path) ||
           is_in_default_directory(adoption->access.key_path) ||
           setup_command_check_unit_state("is-active", SETUP_CONFIG_REGISTRY_UNIT) ||
           setup_command_check_unit_state("is-enabled", SETUP_CONFIG_REGISTRY_UNIT);
}

static void complete_record(struct setup_adoption *adoption)
{
    const struct setup_adopt_access *access = &adoption->access;
    struct setup_adopt_record *record = &adoption->record;

    setup_source_digest_access(&adoption->source, record->access_digest);
    record->has_staged_networks = record->networks.is_set;
    memcpy(record->public_name, access->public_name, sizeof(record->public_name));
    if (!resolve(access->users.path, record->users_path))
        record->users_path[0] = '\0';
    memcpy(record->users_digest, access->users.digest, sizeof(record->users_digest));
    record->stays_readonly = adoption->source.config.info.readonly;
    setup_adopt_readiness_plan_stop(&adoption->source, access->port, record);
}

int setup_adoption_prepare(struct setup_adoption *adoption, struct setup_machine *machine,
                           struct setup_choices *choices, struct err *err)
{
    const struct setup_adopt_access *access = &adoption->access;
    const bool uses_tls = access->certificate_path[0] != '\0';

    if (machine->settings)
        return err_set(err, EEXIST,
                       ADMIN_REGHA_CONF
                       " exists; adopt needs a machine that regha does not use yet");
    /* Behind a proxy, the cluster keeps its first port, so the backend can change before the stop. */
    if (access->port == 0)
        adoption->access.port = choose_first_port(adoption);
    if (adoption->record.proxy.url[0] != '\0' && is_port_taken(&adoption->source, access->port))
        return err_set(
            err, EADDRINUSE,
            "behind a kept proxy, the cluster needs a free port, but %u is in use; omit --port",
            access->port);
    if (is_default_directory_in_use(adoption, machine))
        snprintf(machine->registry_path, sizeof(machine->registry_path),
                 SETUP_CONFIG_SEPARATE_REGISTRY_PATH);
    machine->needs_new_registry_config = true;
    machine->has_login = false;
    machine->registry = (struct registry_config_info){.port = 0};
    machine->configured_values = (struct setup_answers){.node_count = 0};

    choices->adoption = adoption;
    snprintf(choices->answers.port, sizeof(choices->answers.port), "%u",
             choose_first_port(adoption));
    snprintf(choices->public_name, sizeof(choices->public_name), "%s", access->public_name);
    choices->certificate_path = uses_tls ? access->certificate_path : NULL;
    choices->private_key_path = uses_tls ? access->key_path : NULL;
    choices->enables[SETUP_FEATURE_TLS] = uses_tls;
    choices->enables[SETUP_FEATURE_SHARED_CONFIG] = true;
    choices->enables[SETUP_FEATURE_ROLES] = access->users.uses_roles;
    complete_record(adoption);
    return 0;
}

/* The checks. */

/* Resolves the longest part of `path` that exists. */
static void resolve_existing_part(const char *path, char ret_path[PATH_MAX])
{
    char part[PATH_MAX];

    snprintf(part, sizeof(part), "%s", path);
    while (!realpath(part, ret_path)) {
        char *slash = strrchr(part, '/');

        if (!slash) {
            snprintf(ret_path, PATH_MAX, "/");
            return;
        }
        *slash = '\0';
    }
}

static int check_directory(const struct setup_adoption *adoption, const struct backup_location *old,
                           const char *directory, struct err *err)
{
    char path[PATH_MAX];
    struct statvfs disk;

    resolve_existing_part(directory, path);
    if (backup_location_is_directory(old) &&
        (strcmp(path, old->storage.directory) == 0 ||
         admin_snapshot_is_below(path, old->storage.directory)))
        return err_set(err, EINVAL,
                       "%s is in the old registry's storage, which adopt never changes", directory);
    if (backup_location_is_directory(old) &&
        admin_snapshot_is_below(old->storage.directory, directory))
        return err_set(err, EINVAL,
                       "%s contains the old registry's storage; choose another directory",
                       directory);
    const uint64_t free_bytes =
        statvfs(path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : UINT64_MAX;
    if (free_bytes < adoption->images.size_bytes)
        return err_set(err, ENOSPC,
                       "the images need %" PRIu64 " MiB, but %s has only %" PRIu64 " MiB free",
                       adoption->images.size_bytes / MIB, path, free_bytes / MIB);
    return 0;
}

/* One server can have many addresses, so only the name shows that a bucket is another one. */
static int check_bucket(const struct backup_location *old, const char *bucket, struct err *err)
{
    if (!backup_location_is_directory(old) && strcmp(bucket, old->storage.s3.bucket) == 0)
        return err_set(
            err, EINVAL,
            "the old registry's bucket is also called %s; give the cluster another one with --bucket",
            bucket);
    return 0;
}

static int check_storage(const struct setup_choices *choices, struct err *err)
{
    const struct setup_answers *answers = &choices->answers;
    const char *directory =
        choices->store_directory[0] != '\0' ? choices->store_directory : answers->directory;
    struct backup_location old;
    int r = setup_adopt_record_locate_storage(&choices->adoption->record, &old, err);

    if (r == 0)
        r = directory[0] != '\0' ? check_directory(choices->adoption, &old, directory, err)
                                 : check_bucket(&old, answers->bucket, err);
    explicit_bzero(&old, sizeof(old));
    return r;
}

int setup_adoption_complete(const struct setup_machine *machine,
                            const struct setup_choices *choices, struct err *err)
{
    const struct setup_adopt_access *access = &choices->adoption->access;
    const int r = check_storage(choices, err);

    setup_adopt_record_set_target(&choices->adoption->record, choices->answers.virtual_address,
                                  access->port);
    return r < 0 ? r : setup_ports_check_other_nodes(machine, &choices->answers, access->port, err);
}

/* The files. */

static int stage_token_file(const struct setup_source *source, struct admin_target *target,
                            const char *key, struct err *err)
{
    const char *old_path = setup_source_config_get(&source->config, key);
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char path[PATH_MAX];

    if (old_path[0] == '\0')
        return 0;
    old_path = setup_source_locate_file(source, old_path);
    if (!old_path)
        return err_set(err, ENOMEM, "out of memory");
    int r = file_read(old_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err);
    if (r < 0)
        return err_set(err, -r, "%s %s", old_path, err->text);
    const struct admin_target_key keys[] = {
        {.path = key, .value = admin_target_format_path(target, key + strlen("auth."), path)},
        {.path = NULL}};
    r = admin_target_put_file(target, path, file.bytes, ADMIN_ACCESS_REGISTRY, err);
    return r < 0 ? r : admin_target_set_keys(target, keys, err);
}

static int stage_old_settings(const struct setup_source *source, struct admin_target *target,
                              struct err *err)
{
    const char *path = target->registry->params.config_path;
    CLEANUP(cleanup_free_string) char *text = NULL;

    if (!source->config.root)
        return 0;
    int r = admin_target_copy_file(target, path, &text, err);
    if (r == 0)
        r = setup_source_config_carry_over(&source->config, &text, err);
    if (r == 0)
        r = admin_target_put_file(target, path, text, ADMIN_ACCESS_REGISTRY, err);
    for (const char *const *key = setup_source_config_token_files; *key && r >= 0; key++)
        r = stage_token_file(source, target, *key, err);
    return r;
}

static int stage_freeze(const struct setup_adopt_access *access, struct admin_target *target,
                        struct err *err)
{
    char port[sizeof("65535")];
    const struct admin_target_key keys[] = {
        {.path = ADMIN_FREEZE_SECTION "." REGISTRY_YAML_ADOPTION_NODE_KEY,
         .value = settings_get_local_node_name(target->settings)},
        {ADMIN_FREEZE_SECTION "." REGISTRY_YAML_ADOPTION_PORT_KEY, port, true},
        {ADMIN_FREEZE_SECTION "." REGISTRY_YAML_ADOPTION_PROXY_KEY,
         access->uses_node_proxy ? "true" : NULL, true},
        {.path = NULL}};

    snprintf(port, sizeof(port), "%u", access->port);
    const int r = admin_freeze_set(target, true, err);
    return r < 0 ? r : admin_target_set_keys(target, keys, err);
}

/* Without http.host, the registry builds the URLs of uploads from the proxy's headers. */
static int stage_kept_proxy(const struct setup_adoption *adoption, struct admin_target *target,
                            struct err *err)
{
    const char *url = adoption->source.config.info.external_url;
    char code[sizeof(adoption->record.proxy.code) + sizeof("['']")];
    const struct admin_target_key keys[] = {
        {"http.headers." SETUP_ADOPT_REPLY_HEADER, code, true},
        {.path = "http.host", .value = url[0] != '\0' ? url : NULL},
        {.path = NULL}};

    snprintf(code, sizeof(code), "['%s']", adoption->record.proxy.code);
    return admin_target_set_keys(target, keys, err);
}

int setup_adoption_stage(const struct setup_adoption *adoption, struct admin_change *change,
                         struct err *err)
{
    const struct setup_adopt_access *access = &adoption->access;
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    int r = admin_target_open(change, NULL, &target, err);

    if (r == 0)
        r = stage_old_settings(&adoption->source, &target, err);
    if (r >= 0)
        r = stage_freeze(access, &target, err);
    if (r >= 0 && adoption->record.proxy.url[0] != '\0')
        r = stage_kept_proxy(adoption, &target, err);
    if (r >= 0 && adoption->record.has_private_port)
        r = setup_adopt_rules_stage(&adoption->record, &target, err);
    if (r >= 0 && access->users.list.count > 0)
        r = admin_import_stage_users(change, NULL, &access->users.list, err);
    if (r >= 0 && access->uses_certbot)
        r = admin_certbot_stage_settings(change, NULL, &access->certbot, err);
    return r;
}
