/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/edits.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stddef.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/admin/migration/config.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/tls/public_name.h"
#include "supervisord/tools/admin/users/roles.h"
#include "supervisord/tools/admin/users/user.h"
#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/choices/rebuild/drill.h"
#include "supervisord/tools/setup/choices/store.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/plan/registry/program.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/garage/server.h"

#define KEY_PATH_BYTES 128
#define EDIT_BY_HAND   "edit the files by hand and run `reghactl apply`"

/* config.yml */

static const char *format_s3_path(const char *driver, const char *name, char path[KEY_PATH_BYTES])
{
    snprintf(path, KEY_PATH_BYTES, "storage.%s.%s", driver, name);
    return path;
}

static int edit_s3_options(char **text, const char *driver, const struct setup_answers *old,
                           const struct setup_answers *new, struct err *err)
{
    /* The driver uses neither key of config.yml unless both are there. */
    const bool has_new_keys = strcmp(old->access_key, new->access_key) != 0 ||
                              strcmp(old->secret_key, new->secret_key) != 0;
    char path[KEY_PATH_BYTES];
    int r = 0;

    for (const struct setup_s3_option *option = setup_answers_s3_options;
         r >= 0 && option < setup_answers_s3_options + SETUP_ANSWERS_S3_OPTION_COUNT; option++)
        if (strcmp(setup_answers_get_s3_value(old, option),
                   setup_answers_get_s3_value(new, option)) != 0 ||
            (has_new_keys && strstr(option->name, "key")))
            r = yaml_edit_set_string(text, format_s3_path(driver, option->name, path),
                                     setup_answers_get_s3_value(new, option), err);
    if (r >= 0 && strcmp(old->minio_url, new->minio_url) != 0)
        r = yaml_edit_set(text, format_s3_path(driver, "secure", path),
                          string_has_prefix(new->minio_url, "https:") ? "true" : "false", err);
    if (r >= 0 && old->skips_storage_verification != new->skips_storage_verification)
        r = yaml_edit_set(text, format_s3_path(driver, "skipverify", path),
                          new->skips_storage_verification ? "true" : "false", err);
    return r;
}

static int remove_driver(char **text, const struct registry_config_info *info, struct err *err)
{
    char path[KEY_PATH_BYTES];

    snprintf(path, sizeof(path), "storage.%s", info->storage_driver);
    return yaml_edit_remove(text, path, err);
}

static int edit_directory(char **text, const struct setup_machine *machine,
                          const struct setup_answers *answers, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;

    if (machine->needs_new_registry_config || !setup_machine_has_other_storage(machine, answers))
        return 0;
    const int r =
        yaml_edit_set_string(text, "storage.filesystem.rootdirectory", answers->directory, err);
    return r < 0 || strcmp(info->storage_driver, "filesystem") == 0
               ? r
               : remove_driver(text, info, err);
}

static int edit_s3_storage(char **text, const struct setup_machine *machine,
                           const struct setup_answers *answers, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;
    const bool uses_s3 = string_has_prefix(info->storage_driver, "s3");
    int r = edit_s3_options(text, uses_s3 ? info->storage_driver : "s3",
                            &machine->configured_values, answers, err);

    if (r < 0 || machine->needs_new_registry_config || uses_s3 || answers->bucket[0] == '\0')
        return r;
    r = yaml_edit_set(text, "storage.s3.forcepathstyle", "true", err);
    if (r >= 0)
        r = yaml_edit_set(text, "storage.redirect.disable", "true", err);
    return r < 0 ? r : remove_driver(text, info, err);
}

/* A value of the operator stays. The value that setup wrote for the previous store does not. */
static int edit_copy_threshold(char **text, const struct setup_machine *machine,
                               const struct setup_answers *answers, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;
    const enum store_kind old_kind = setup_machine_is_configured(machine)
                                         ? machine->settings->registries[0].store.kind
                                         : STORE_KIND_AUTO;
    const int64_t old_bytes = store_kind_get(old_kind)->copy_threshold_bytes;
    const int64_t new_bytes = store_kind_get(answers->store.kind)->copy_threshold_bytes;
    char path[KEY_PATH_BYTES], value[24];

    if (info->has_copy_threshold && (old_bytes == 0 || info->copy_threshold_bytes != old_bytes))
        return 0;
    format_s3_path(string_has_prefix(info->storage_driver, "s3") ? info->storage_driver : "s3",
                   "multipartcopythresholdsize", path);
    snprintf(value, sizeof(value), "%" PRId64, new_bytes);
    return new_bytes > 0 ? yaml_edit_set(text, path, value, err)
                         : yaml_edit_remove(text, path, err);
}

/* A value of the operator stays. Setup's value suits only the created Garage. */
static int edit_copy_part_size(char **text, const struct setup_machine *machine,
                               const struct setup_answers *answers, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;
    char path[KEY_PATH_BYTES], value[24];

    format_s3_path(string_has_prefix(info->storage_driver, "s3") ? info->storage_driver : "s3",
                   "multipartcopychunksize", path);
    snprintf(value, sizeof(value), "%d", MANAGED_STORE_COPY_PART_BYTES);
    if (answers->store.managed_directory[0] != '\0')
        return info->copy_part_bytes == 0 ? yaml_edit_set(text, path, value, err) : 0;
    if (setup_machine_is_configured(machine) &&
        admin_garage_files_get_directory(machine->settings) &&
        info->copy_part_bytes == MANAGED_STORE_COPY_PART_BYTES)
        return yaml_edit_remove(text, path, err);
    return 0;
}

/* Tunes a new cluster or a new store. A file that cannot be edited still works, only slower. */
static int tune_registry_config(char **text, const struct setup_machine *machine,
                                const struct setup_answers *answers, struct err *err)
{
    const bool is_new_cluster = !setup_machine_is_configured(machine);
    int r = 0;

    if (answers->directory[0] == '\0' &&
        (is_new_cluster || strcmp(answers->minio_url, machine->configured_values.minio_url) != 0)) {
        r = edit_copy_threshold(text, machine, answers, err);
        if (r != -ENOMEM)
            r = edit_copy_part_size(text, machine, answers, err);
    }
    if (r != -ENOMEM && is_new_cluster && machine->registry.uses_tls &&
        !machine->registry.has_http2_setting)
        r = yaml_edit_set(text, "http.http2.disabled", "true", err);
    return r == -ENOMEM ? r : 0;
}

static int edit_registry_config(char **text, const struct setup_machine *machine,
                                const struct setup_answers *answers, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;
    char address[REGISTRY_LISTEN_ADDRESS_BYTES + sizeof(answers->port)];
    const int r = answers->directory[0] != '\0' ? edit_directory(text, machine, answers, err)
                                                : edit_s3_storage(text, machine, answers, err);

    if (r < 0 || machine->needs_new_registry_config ||
        strcmp(answers->port, machine->configured_values.port) == 0)
        return r;
    snprintf(address, sizeof(address), "%.*s:%s",
             (int)(strrchr(info->listen_address, ':') - info->listen_address), info->listen_address,
             answers->port);
    return yaml_edit_set_string(text, "http.addr", address, err);
}

/* regha.conf */

static int edit_nodes(char **text, const struct setup_answers *old, const struct setup_answers *new,
                      struct err *err)
{
    char path[KEY_PATH_BYTES], entry[2 * KEY_PATH_BYTES];
    int r = 0;

    for (size_t i = 0; r >= 0 && i < new->node_count; i++) {
        const struct setup_answers_node node = new->nodes[i];
        const struct setup_answers_node *before = setup_answers_find_node(old, node.name);

        snprintf(path, sizeof(path), "nodes[name=%s].address", node.name);
        snprintf(entry, sizeof(entry), "{ name = \"%s\"; address = \"%s\"; }", node.name,
                 node.address);
        if (!before)
            r = settings_edit_append(text, "nodes", entry, err);
        else if (strcmp(before->address, node.address) != 0)
            r = settings_edit_set_string(text, path, node.address, err);
    }
    for (size_t i = old->node_count; r >= 0 && i-- > 0;) {
        snprintf(path, sizeof(path), "nodes[%zu]", i);
        if (!setup_answers_find_node(new, old->nodes[i].name))
            r = settings_edit_remove(text, path, err);
    }
    return r;
}

static int edit_virtual_address(char **text, const struct vrrp_params *router, const char *host,
                                struct err *err)
{
    const struct address *old = vrrp_params_client_facing_address(router);
    char value[ADDRESS_TEXT_BYTES];
    struct address new;

    if (address_parse(host, &new) < 0 || address_is_same(&new, old))
        return 0;
    if (new.family != old->family ||
        router->address_count > 1 + address_is_link_local(&router->addresses[0]))
        return err_set(
            err, ENOTSUP,
            "setup can change the virtual IP only if there is just one and the new one has the "
            "same address family; " EDIT_BY_HAND);
    new.prefix_bits = old->prefix_bits;
    if (new.prefix_bits < 8 * address_size_bytes(&new))
        host = address_format(&new, value);
    /* An IPv6 router's first address is link-local, and the file need not list it. */
    const int r = settings_edit_set_string(text, "virtual_routers[0].addresses[1]", host, err);
    return r == -ENOENT
               ? settings_edit_set_string(text, "virtual_routers[0].addresses[0]", host, err)
               : r;
}

static int edit_router(char **text, const struct setup_machine *machine,
                       const struct setup_answers *answers, struct err *err)
{
    const struct setup_answers *old = &machine->configured_values;

    if (strcmp(answers->vrid, old->vrid) == 0 &&
        strcmp(answers->virtual_address, old->virtual_address) == 0)
        return 0;
    if (machine->settings->router_count > 1)
        return err_set(err, ENOTSUP, "there are several virtual routers; " EDIT_BY_HAND);
    const int r = settings_edit_set(text, "virtual_routers[0].vrid", answers->vrid, err);
    return r < 0 ? r
                 : edit_virtual_address(text, &machine->settings->routers[0].params,
                                        answers->virtual_address, err);
}

/* With an unreachable gateway, the last surviving node would release the VIP. */
static int edit_gateway(char **text, const struct setup_machine *machine,
                        const struct setup_answers *answers, struct err *err)
{
    if (!setup_machine_has_foreign_gateway(machine) ||
        strcmp(answers->virtual_address, machine->configured_values.virtual_address) == 0)
        return 0;
    return answers->gateway[0] != '\0'
               ? settings_edit_set_string(text, "policy.gateway", answers->gateway, err)
               : settings_edit_remove(text, "policy.gateway", err);
}

static int edit_regha_config(char **text, const struct setup_machine *machine,
                             const struct setup_answers *answers, struct err *err)
{
    if (!machine->settings)
        return 0;
    int r = edit_nodes(text, &machine->configured_values, answers, err);
    if (r >= 0)
        r = edit_router(text, machine, answers, err);
    if (r >= 0)
        r = edit_gateway(text, machine, answers, err);
    if (r >= 0 && !setup_machine_is_configured(machine))
        r = settings_edit_append(text, "registries", SETUP_CONFIG_REGISTRY_ENTRY, err);
    return r;
}

/* Several nodes need the declaration that the directory is the same on all of them. */
static int declare_directory_shared(char **text, const struct setup_machine *machine,
                                    const struct setup_answers *answers, struct err *err)
{
    const bool is_configured = setup_machine_is_configured(machine);

    if (answers->directory[0] == '\0' ||
        (is_configured && !setup_machine_has_other_storage(machine, answers)))
        return 0;
    if (is_configured && machine->settings->registries[0].mode != RUN_MODE_ACTIVE_ACTIVE)
        return settings_edit_set_string(text, "registries[0].store.kind", "directory", err);
    return settings_edit_set(text, "registries[0].share", "true", err);
}

static int schedule_gc(char **text, struct err *err)
{
    char offset[16];

    snprintf(offset, sizeof(offset), "%uh", setup_config_choose_gc_hour(wall_clock_ns()));
    return settings_edit_set_string(text, "registries[0].gc.daily_at", offset, err);
}

/* Putting the files into the change. */

typedef void generate_function(const struct setup_answers *answers, struct strbuf *text);

/* Returns an allocated copy of `file`, or a generated text if `file` is NULL. */
static char *copy_or_generate(const struct admin_file *file, generate_function *generate,
                              const struct setup_answers *answers)
{
    char generated[SETUP_CONFIG_TEXT_BYTES];
    struct strbuf text = strbuf_from_buffer(generated, sizeof(generated));

    if (!file)
        generate(answers, &text);
    return strdup(file ? file->data : generated);
}

static int put_if_different(struct admin_change *change, const char *path, const char *text,
                            enum admin_access access, struct err *err)
{
    const struct admin_file *file = admin_change_get(change, path);

    return file && strcmp(file->data, text) == 0
               ? 0
               : admin_change_put(change, path, text, access, err);
}

static int stage_registry_config(const struct setup_machine *machine,
                                 const struct setup_answers *answers, struct admin_change *change,
                                 struct err *err)
{
    const struct admin_file *file = machine->needs_new_registry_config
                                        ? NULL
                                        : admin_change_get(change, machine->registry_path);
    CLEANUP(cleanup_free_string)
    char *text = copy_or_generate(file, setup_config_format_registry_yaml, answers);
    int r = text ? edit_registry_config(&text, machine, answers, err)
                 : err_set(err, ENOMEM, "out of memory");

    if (r >= 0)
        r = tune_registry_config(&text, machine, answers, err);
    return r < 0
               ? r
               : put_if_different(change, machine->registry_path, text, ADMIN_ACCESS_REGISTRY, err);
}

/* The registry has no option for a CA, but Go reads SSL_CERT_FILE, and so do regha's probes. */
static int stage_storage_ca(const struct setup_machine *machine, const char *path,
                            struct admin_change *change, char **regha_config, struct err *err)
{
    const char *configured_path = machine->configured_values.storage_ca_path;
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err cause;

    if (configured_path[0] != '\0' && strcmp(configured_path, SETUP_CONFIG_STORAGE_CA_PATH) != 0)
        return err_set(err, ENOTSUP, "the registry's environment already names the CA file %s",
                       configured_path);
    if (file_read(path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, &cause) < 0)
        return err_set(err, EIO, "%s %s", path, cause.text);
    if (!strstr(file.bytes, "BEGIN CERTIFICATE") || strstr(file.bytes, "PRIVATE KEY"))
        return err_set(err, EINVAL, "%s must contain PEM certificates and no private key", path);
    /* Go skips a certificate that follows a byte order mark. */
    const int r =
        put_if_different(change, SETUP_CONFIG_STORAGE_CA_PATH,
                         file.bytes + string_bom_bytes(file.bytes), ADMIN_ACCESS_PUBLIC, err);
    if (r < 0 || configured_path[0] != '\0')
        return r;
    return settings_edit_append(regha_config, "registries[0].environment",
                                "\"SSL_CERT_FILE=" SETUP_CONFIG_STORAGE_CA_PATH "\"", err);
}

static int stage_regha_config(const struct setup_machine *machine,
                              const struct setup_choices *choices, struct admin_change *change,
                              struct err *err)
{
    const struct setup_answers *answers = &choices->answers;
    CLEANUP(cleanup_free_string)
    char *text = copy_or_generate(admin_change_get(change, ADMIN_REGHA_CONF),
                                  setup_config_format_regha_conf, answers);

    if (!text)
        return err_set(err, ENOMEM, "out of memory");
    if (change->is_shared && !setup_answers_have_same_nodes(answers, &machine->configured_values))
        return err_set(
            err, EPERM,
            "with a shared configuration, change the nodes with `reghactl node`, or start over with `reghactl reset`");
    int r = edit_regha_config(&text, machine, answers, err);
    if (r >= 0 && choices->adoption)
        r = settings_edit_set_string(&text, "registries[0].config", machine->registry_path, err);
    if (r >= 0)
        r = setup_store_edit_config(&text, machine, answers, err);
    if (r >= 0 && choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        r = settings_edit_set_string(&text, "registries[0].store.managed_directory",
                                     choices->store_directory, err);
    if (r >= 0)
        r = declare_directory_shared(&text, machine, answers, err);
    if (r >= 0 && choices->enables[SETUP_FEATURE_GC_SCHEDULE])
        r = schedule_gc(&text, err);
    if (r >= 0 && choices->storage_ca_path && !answers->skips_storage_verification)
        r = stage_storage_ca(machine, choices->storage_ca_path, change, &text, err);
    return r < 0 ? r : put_if_different(change, ADMIN_REGHA_CONF, text, ADMIN_ACCESS_PUBLIC, err);
}

static int stage_cluster_key(const struct setup_machine *machine, struct admin_change *change,
                             struct err *err)
{
    const char *path = machine->settings ? machine->settings->cluster.key_file : "";
    uint8_t key[HOST_CLUSTER_KEY_BYTES];
    char text[2 * sizeof(key) + sizeof("\n")] = "";

    if (path[0] == '\0')
        path = SETUP_CONFIG_CLUSTER_KEY_PATH;
    if (strcmp(path, SETUP_CONFIG_CLUSTER_KEY_PATH) != 0 || admin_change_get(change, path))
        return 0;
    randombytes_buf(key, sizeof(key));
    sodium_bin2hex(text, sizeof(text), key, sizeof(key));
    text[2 * sizeof(key)] = '\n';
    const int r = admin_change_put(change, path, text, ADMIN_ACCESS_DAEMON, err);
    explicit_bzero(key, sizeof(key));
    explicit_bzero(text, sizeof(text));
    return r;
}

/* The registry's environment takes precedence over config.yml, so an edit may have no effect. */
static int check_values_take_effect(const struct setup_machine *machine,
                                    const struct setup_answers *answers,
                                    struct admin_change *change, struct err *err)
{
    struct setup_answers effective = {.node_count = 0};
    struct registry_config_info info;
    struct registry_storage storage;

    if (!setup_machine_is_configured(machine))
        return 0;
    const int r = admin_stage_parse_storage(
        &change->files, &machine->settings->registries[0].params, &info, &storage, err);
    if (r == 0)
        setup_machine_copy_registry_values(&info, &storage, &effective);
    explicit_bzero(&storage, sizeof(storage));
    const struct setup_s3_option *option = setup_answers_find_s3_difference(&effective, answers);
    const char *overridden = option ? option->name : NULL;
    if (answers->directory[0] != '\0' && strcmp(effective.directory, answers->directory) != 0)
        overridden = "rootdirectory";
    if (strcmp(effective.port, answers->port) != 0)
        overridden = "http.addr";
    if (r < 0 || !overridden)
        return r;
    return err_set(err, ENOTSUP,
                   "the registry's environment or environment_file overrides %s; " EDIT_BY_HAND,
                   overridden);
}

void setup_edits_set_names(const struct setup_choices *choices, struct admin_change *change)
{
    struct err ignored_err;

    change->public_name = choices->public_name[0] != '\0' ? choices->public_name : NULL;
    for (size_t i = 0; i < choices->dns_name_count && !change->default_name; i++)
        if (admin_public_name_validate(choices->dns_names[i], &ignored_err) == 0)
            change->default_name = choices->dns_names[i];
}

static int stage_certificate(const struct setup_machine *machine,
                             const struct setup_choices *choices, struct admin_change *change,
                             struct err *err)
{
    const struct admin_certificate_options certificate = {
        .certificate_path = choices->certificate_path,
        .key_path = choices->private_key_path,
        .dns_names = choices->dns_names,
        .dns_name_count = choices->dns_name_count};
    const bool has_new_address =
        strcmp(choices->answers.virtual_address, machine->configured_values.virtual_address) != 0;

    change->has_restored_ca = setup_machine_is_being_rebuilt(machine);
    if (choices->enables[SETUP_FEATURE_TLS])
        return admin_certificate_enable(change, &certificate, err);
    return has_new_address && machine->registry.uses_tls
               ? admin_certificate_renew_due(change, false, err)
               : 0;
}

static int stage_node_proxy(const struct setup_machine *machine,
                            const struct setup_choices *choices, struct admin_change *change,
                            struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const bool is_running = machine->is_reghad_running;
    const struct admin_roles_realm realm = {
        .uses_node_proxy = true, .skips_node_checks = !is_running || change->call->is_dry_run};
    const int r = admin_target_open(change, NULL, &target, err);

    if (r < 0)
        return r;
    if (!setup_command_has_systemd())
        return err_set(err, ENOTSUP, "--node-proxy needs systemd");
    /* In a running cluster, nginx starts with the files from before this change. */
    const struct registry_config_info *info = is_running ? &machine->registry : &target.info;
    const bool is_shared =
        change->is_shared || (!is_running && choices->enables[SETUP_FEATURE_SHARED_CONFIG]);
    if (!is_shared || !info->uses_tls || !info->has_roles)
        return err_set(err, EPERM, "--node-proxy needs TLS, roles and a shared configuration; %s",
                       is_running ? "first run `reghactl setup --recommended`"
                                  : "add --recommended");
    return admin_roles_set(&target, &realm, err);
}

/* Only an option, an answer, or an open registry that the cluster continues leads to no login. */
static int declare_open_registry(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {};
    const int r = admin_target_open(change, NULL, &target, err);

    if (r < 0 || !target.info.is_open || target.info.has_ignored_login)
        return r;
    return admin_target_set_conf(&target, "require_login", "false", err);
}

int setup_edits_stage(const struct setup_machine *machine, const struct setup_choices *choices,
                      struct admin_change *change, struct admin_htpasswd_password *ret_password,
                      struct err *err)
{
    int r = stage_regha_config(machine, choices, change, err);

    ret_password->text[0] = '\0';
    setup_edits_set_names(choices, change);
    if (r >= 0)
        r = stage_registry_config(machine, &choices->answers, change, err);
    if (r >= 0)
        r = check_values_take_effect(machine, &choices->answers, change, err);
    if (r >= 0)
        r = stage_cluster_key(machine, change, err);
    if (r >= 0 && (!change->is_shared || choices->move_phase == SETUP_MOVE_PHASE_CREATE_STORE) &&
        (choices->store_directory[0] != '\0' ||
         admin_garage_files_get_directory(machine->settings)))
        r = admin_garage_files_create(change, err);
    if (r >= 0)
        r = setup_garage_server_stage_defaults(&choices->server, change, err);
    if (r >= 0)
        r = stage_certificate(machine, choices, change, err);
    if (choices->move_phase == SETUP_MOVE_PHASE_COPY)
        admin_change_remove(change, ADMIN_MIGRATION_TAKEOVER_MARKER);
    if (r >= 0 && choices->adoption)
        r = setup_adoption_stage(choices->adoption, change, err);
    if (r >= 0 && choices->enables[SETUP_FEATURE_LOGIN])
        r = admin_user_enable_login(change, choices->login_user, ret_password, err);
    if (r >= 0 && choices->enables[SETUP_FEATURE_ROLES])
        r = admin_roles_enable(change, err);
    if (r >= 0 && choices->uses_node_proxy)
        r = stage_node_proxy(machine, choices, change, err);
    if (r >= 0 && choices->drill)
        r = setup_drill_stage(choices->drill, change, err);
    if (r >= 0 && !setup_machine_is_configured(machine))
        r = setup_registry_program_stage(machine, choices, change, err);
    if (r >= 0 && !setup_machine_is_configured(machine))
        r = declare_open_registry(change, err);
    return MIN(r, 0);
}
