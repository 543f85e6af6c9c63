/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/reset.h"

#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/process.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/adopt/cutover.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/aside.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/drop_ins.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"
#include "supervisord/tools/setup/system/garage/metadata.h"
#include "supervisord/tools/setup/system/garage/server.h"
#include "supervisord/tools/setup/system/port_limit.h"

static struct settings *read_settings(void)
{
    struct admin_call call = {.is_read_only = true, .out = stderr};
    struct admin_change *change;
    struct err ignored_err;

    if (admin_change_begin(&call, &change, &ignored_err) < 0)
        return NULL;
    struct settings *settings = change->settings;
    change->settings = NULL;
    admin_change_free(change);
    return settings;
}

/* For a regha.conf that cannot be parsed. */
static bool mentions_managed_store(void)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;

    return file_read(ADMIN_REGHA_CONF, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, &ignored_err) == 0 &&
           strstr(file.bytes, "managed_directory");
}

/* Without store.managed_directory, the Garage is the operator's, even if setup once created it. */
static void find_garage(struct setup_reset *reset)
{
    const char *directory = admin_garage_files_get_directory(reset->settings);

    if (reset->settings ? !directory : reset->has_config && !mentions_managed_store())
        return;
    if (setup_garage_server_find_directory(reset->garage_directory))
        return;
    /* An interrupted setup may have created only the directory. */
    if (directory && access(GARAGE_TOML_PATH, F_OK) < 0 &&
        setup_garage_server_has_id_file(directory))
        snprintf(reset->garage_directory, sizeof(reset->garage_directory), "%s", directory);
}

bool setup_reset_has_orphaned_registry(void)
{
    const struct registry_params params = {.config_path = SETUP_CONFIG_REGISTRY_PATH};
    const struct admin_snapshot no_files = {.count = 0};
    struct registry_config_info info;
    struct err ignored_err;

    return access(ADMIN_REGHA_CONF, F_OK) < 0 && !admin_shared_is_enabled() &&
           admin_stage_parse_registry(&no_files, &params, &info, &ignored_err) == 0 &&
           info.has_roles;
}

static bool uses_registry_dir(const struct setup_reset *reset)
{
    const struct settings *settings = reset->settings;

    for (size_t i = 0; settings && i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, SETUP_CONFIG_REGISTRY_PATH) == 0)
            return true;
    return (reset->has_config && !settings) || setup_reset_has_orphaned_registry();
}

static int choose_targets(struct setup_reset *reset, struct err *err)
{
    const time_t now = time(NULL);
    char date[32], name[64], directory[PATH_MAX];
    struct tm utc;

    strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
    snprintf(name, sizeof(name), "reset-%s-%d", date, (int)getpid());
    int r = setup_aside_join_path(reset->target, SETUP_RESET_DIR, name, err);
    if (r < 0 || reset->garage_directory[0] == '\0')
        return r;
    if (setup_garage_metadata_find(reset->garage_directory, directory))
        r = setup_aside_join_path(reset->metadata_target, directory, name, err);
    return r < 0 ? r
                 : setup_aside_join_path(reset->garage_target, reset->garage_directory, name, err);
}

int setup_reset_inspect(struct setup_reset *reset, struct err *err)
{
    const struct settings *settings = reset->settings = read_settings();

    reset->has_config = access(ADMIN_REGHA_CONF, F_OK) == 0 || admin_shared_is_enabled();
    find_garage(reset);
    reset->uses_registry_dir = uses_registry_dir(reset);
    reset->is_set_up =
        reset->has_config || reset->uses_registry_dir || reset->garage_directory[0] != '\0' ||
        access(PROCESS_DRAFT_PATH, F_OK) == 0 || access(SETUP_CONFIG_CLUSTER_KEY_PATH, F_OK) == 0;
    reset->is_beside_old_registry = setup_adopt_cutover_can_undo();
    reset->has_drop_ins = setup_command_has_systemd() && settings && settings->registry_count > 0 &&
                          !setup_drop_ins_are_current(settings->registries[0].params.name, NULL);
    reset->has_firewall_rules = setup_firewall_record_exists();
    reset->has_port_limit = setup_port_limit_read_own() != 0;
    return choose_targets(reset, err);
}

void setup_reset_fini(struct setup_reset *reset)
{
    settings_free(reset->settings);
}
