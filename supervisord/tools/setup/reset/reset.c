/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/reset/reset.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/model/requirements.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/command.h"
#include "supervisord/tools/setup/config.h"
#include "supervisord/tools/setup/garage/config.h"
#include "supervisord/tools/setup/garage/metadata.h"
#include "supervisord/tools/setup/garage/server.h"
#include "supervisord/tools/setup/system/drop_ins.h"
#include "supervisord/tools/setup/system/firewall_record.h"
#include "supervisord/tools/setup/takeover/files.h"
#include "supervisord/tools/setup/terminal/interrupt.h"

static const char *const garage_names[] = {SETUP_GARAGE_METADATA_NAME, "data",
                                           SETUP_GARAGE_ID_FILE_NAME};

static int join_path(char path[PATH_MAX], const char *directory, const char *name, struct err *err)
{
    if (strbuf_format_exact(path, PATH_MAX, "%s/%s", directory, name) < 0)
        return err_set(err, ENAMETOOLONG, "a path in %s is too long", directory);
    return 0;
}

/* Inspection. */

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

int setup_reset_inspect(struct setup_reset *reset, struct err *err)
{
    const time_t now = time(NULL);
    char date[32], name[64];
    struct tm utc;

    *reset = (struct setup_reset){.settings = read_settings(),
                                  .has_config = access(ADMIN_REGHA_CONF, F_OK) == 0 ||
                                                admin_shared_is_enabled(),
                                  .undoes_adoption = setup_takeover_files_are_kept() ||
                                                     setup_takeover_files_name_current_storage()};
    find_garage(reset);
    strftime(date, sizeof(date), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
    snprintf(name, sizeof(name), "reset-%s-%d", date, (int)getpid());
    int r = join_path(reset->target, SETUP_RESET_DIR, name, err);
    if (r < 0 || reset->garage_directory[0] == '\0')
        return r;
    if (setup_garage_metadata_find(reset->garage_directory, reset->metadata_directory))
        r = join_path(reset->metadata_target, reset->metadata_directory, name, err);
    return r < 0 ? r : join_path(reset->garage_target, reset->garage_directory, name, err);
}

void setup_reset_fini(struct setup_reset *reset)
{
    settings_free(reset->settings);
}

void setup_reset_print_plan(const struct setup_reset *reset, FILE *out)
{
    fputs("  stop regha and its registry on this node\n", out);
    fprintf(out, "  move this node's configuration, users and keys to %s\n", reset->target);
    if (reset->undoes_adoption)
        fputs("  put back the adopted registry's files and users from " SETUP_TAKEOVER_FILES_DIR
              ",\n"
              "    which undoes all later changes of the users, the login and TLS\n",
              out);
    if (reset->garage_directory[0] != '\0')
        fprintf(out, "  stop this node's Garage, and move its data to %s\n", reset->garage_target);
    if (reset->metadata_directory[0] != '\0')
        fprintf(out, "  move its metadata to %s\n", reset->metadata_target);
}

/* Stopping. */

static int stop_unit(const char *unit, struct err *err)
{
    char ignored[1];

    if (!setup_command_query(ignored, sizeof(ignored), "systemctl cat %s", unit))
        return 0;
    /* Setup enables only a reghad that is not active, so an interruption must not leave it active. */
    const int r = setup_command_run(err, "systemctl --quiet stop %s", unit);
    if (r < 0 || !setup_command_check_unit_state("is-enabled", unit))
        return r;
    return setup_command_run(err, "systemctl --quiet disable %s", unit);
}

int setup_reset_stop(const struct setup_reset *reset, struct err *err)
{
    if (!setup_command_has_systemd())
        return admin_daemon_is_running(reset->settings)
                   ? err_set(err, EBUSY,
                             "stop regha-init first, because this machine has no systemd")
                   : 0;
    puts("Stopping regha, which waits for running transfers.");
    int r = 0;
    /* An earlier configuration may have needed any of the units. Garage must outlast the registries. */
    for (enum requirement_unit unit = 0; r == 0 && unit < REQUIREMENT_UNIT_COUNT; unit++)
        if (unit != REQUIREMENT_UNIT_GARAGE)
            r = stop_unit(requirements_get_unit_name(unit), err);
    /* The registries outlive a reghad that has failed. */
    if (r == 0)
        r = setup_command_run(err, "systemctl --quiet stop regha-*.path regha-*.service");
    /* With the separate path, that service is an old registry, which does not share the files. */
    if (r == 0 && reset->settings && reset->settings->registry_count > 0 &&
        strcmp(reset->settings->registries[0].params.config_path,
               SETUP_CONFIG_SEPARATE_REGISTRY_PATH) != 0)
        r = stop_unit("docker-registry.service", err);
    if (r == 0 && reset->garage_directory[0] != '\0')
        r = stop_unit(MANAGED_STORE_UNIT, err);
    return r;
}

/* Moving. */

static int make_private_directory(const char *path, struct err *err)
{
    int r = file_make_parent_dirs(path);

    if (r == 0 && mkdir(path, 0700) < 0)
        r = -errno;
    return r < 0 ? err_set(err, -r, "cannot create %s: %s", path, strerror(-r)) : 0;
}

/* Uses mv(1), because /etc and /var can be different file systems. */
static int move_path(const struct setup_reset *reset, const char *path, struct err *err)
{
    char target[PATH_MAX];
    const char *const command[] = {"mv", "-T", path, target, NULL};
    struct stat status;

    if (lstat(path, &status) < 0 && errno == ENOENT)
        return 0;
    const int r = join_path(target, reset->target, path + 1, err);
    if (r < 0)
        return r;
    if (file_make_parent_dirs(target) < 0 ||
        process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot move %s to %s", path, target);
    return 0;
}

/* regha.conf is left for the end. A corrected draft keeps its firewall rules, and their record. */
static bool should_stay(const char *path)
{
    return strcmp(path, ADMIN_REGHA_CONF) == 0 || strcmp(path, SETUP_FIREWALL_RECORD_UFW) == 0 ||
           strcmp(path, SETUP_FIREWALL_RECORD_FIREWALLD) == 0 ||
           (strcmp(path, ADMIN_LOCAL_DIR) == 0 && setup_firewall_record_exists());
}

/* The directory itself stays, because it may be a mount point. */
static int move_entries(const struct setup_reset *reset, const char *directory, struct err *err)
{
    DIR *dir = opendir(directory);
    char path[PATH_MAX];
    int r = 0;

    if (!dir)
        return errno == ENOENT ? 0 : err_set_from_errno(err, "cannot open %s", directory);
    for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        r = join_path(path, directory, entry->d_name, err);
        if (r == 0 && !should_stay(path))
            r = move_path(reset, path, err);
    }
    closedir(dir);
    return r;
}

static int rename_entry(const char *directory, const char *name, const char *target_directory,
                        struct err *err)
{
    char source[PATH_MAX], target[PATH_MAX];
    int r = join_path(source, directory, name, err);

    if (r < 0)
        return r;
    r = join_path(target, target_directory, name, err);
    if (r < 0 || rename(source, target) == 0 || errno == ENOENT)
        return r;
    if (errno == EBUSY)
        return err_set(err, EBUSY, "%s is a mount point; unmount it, and repeat this command",
                       source);
    return err_set_from_errno(err, "cannot move %s", source);
}

/* The link is removed, because it would name the metadata of the next cluster. */
static int move_metadata(const struct setup_reset *reset, struct err *err)
{
    char link_path[PATH_MAX];
    int r = make_private_directory(reset->metadata_target, err);

    if (r == 0)
        r = rename_entry(reset->metadata_directory, SETUP_GARAGE_METADATA_NAME,
                         reset->metadata_target, err);
    if (r == 0)
        r = join_path(link_path, reset->garage_directory, SETUP_GARAGE_METADATA_NAME, err);
    if (r == 0 && unlink(link_path) < 0)
        return err_set_from_errno(err, "cannot remove the link %s", link_path);
    return r;
}

static int move_garage(const struct setup_reset *reset, struct err *err)
{
    int r = make_private_directory(reset->garage_target, err);

    if (r == 0 && reset->metadata_directory[0] != '\0')
        r = move_metadata(reset, err);
    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(garage_names); i++)
        r = rename_entry(reset->garage_directory, garage_names[i], reset->garage_target, err);
    if (r == 0)
        r = move_path(reset, SETUP_GARAGE_METADATA_DROP_IN, err);
    if (r == 0)
        r = move_path(reset, SETUP_GARAGE_UNIT_PATH, err);
    return r < 0 ? r : move_path(reset, GARAGE_TOML_PATH, err);
}

/* Once regha.conf is gone, the marker would make the operator's Garage look like a purged node's. */
static int disown_garage(struct err *err)
{
    char directory[PATH_MAX];
    const char *const command[] = {
        "sed", "-i", "--follow-symlinks", ("/" SETUP_GARAGE_MARKER_TEXT "/d"), GARAGE_TOML_PATH,
        NULL};

    if (setup_garage_server_find_directory(directory) &&
        process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot remove setup's comment from " GARAGE_TOML_PATH);
    return 0;
}

static int move_registry_file(const struct setup_reset *reset, const char *path, struct err *err)
{
    const int r = move_path(reset, path, err);

    return r == 0 && reset->undoes_adoption ? setup_takeover_files_put_back(path, err) : r;
}

/* A new setup would adopt these files. It reads no config.yml at another path. */
static int move_registry_files(const struct setup_reset *reset, struct err *err)
{
    static const char *const names[] = {"tls.crt",   "tls.key",  "token.crt",
                                        "token.key", "htpasswd", "config.yml"};
    const struct settings *settings = reset->settings;
    bool is_used = (reset->has_config && !settings) || setup_reset_has_orphaned_registry();
    char path[PATH_MAX];
    int r = 0;

    for (size_t i = 0; settings && i < settings->registry_count; i++)
        is_used |=
            strcmp(settings->registries[i].params.config_path, SETUP_CONFIG_REGISTRY_PATH) == 0;
    if (is_used && reset->undoes_adoption && setup_takeover_files_find_users(path) &&
        strcmp(path, SETUP_CONFIG_REGISTRY_DIR "/htpasswd") != 0)
        r = move_registry_file(reset, path, err);
    for (size_t i = 0; is_used && r == 0 && i < ARRAY_SIZE(names); i++) {
        r = join_path(path, SETUP_CONFIG_REGISTRY_DIR, names[i], err);
        if (r == 0)
            r = move_registry_file(reset, path, err);
    }
    return r;
}

static int remove_drop_ins(const struct settings *settings, struct err *err)
{
    if (!setup_command_has_systemd() || !settings || settings->registry_count == 0)
        return 0;
    const char *name = settings->registries[0].params.name;
    return setup_drop_ins_are_current(name, NULL) ? 0 : setup_drop_ins_update(name, NULL, err);
}

/* The daemons would resume from their runtime files, and reghad would serve the old join tickets. */
static int clear_runtime_files(struct err *err)
{
    if (access(PROCESS_RUNTIME_DIR, F_OK) < 0)
        return 0;
    return setup_command_run(err, "find " PROCESS_RUNTIME_DIR " -xdev -mindepth 1 -delete");
}

static int remove_client_filter(struct err *err)
{
    char program[PATH_MAX];
    const char *const command[] = {program, "--remove-filter", NULL};
    const int r = process_find_program("", "regha-net", program, err);

    if (r == 0 && process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot remove the nftables rules of allowed_networks");
    return r;
}

static int restore_system(struct err *err)
{
    if (!setup_command_has_systemd())
        return 0;
    const int r = setup_command_run(err, "systemd-tmpfiles --create regha.conf");
    return r < 0 ? r : setup_command_run(err, "systemctl daemon-reload");
}

int setup_reset_move(const struct setup_reset *reset, struct err *err)
{
    CLEANUP(cleanup_close) const int lock_fd = admin_disk_lock(err);
    SETUP_INTERRUPT_BLOCK_IN_SCOPE();
    int r = lock_fd < 0 ? lock_fd : make_private_directory(reset->target, err);

    if (r == 0)
        r = reset->garage_directory[0] != '\0' ? move_garage(reset, err) : disown_garage(err);
    if (r == 0)
        r = remove_drop_ins(reset->settings, err);
    if (r == 0)
        r = move_registry_files(reset, err);
    if (r == 0)
        r = move_entries(reset, PROCESS_STATE_DIR, err);
    if (r == 0)
        r = move_entries(reset, ADMIN_REGHA_DIR, err);
    if (r == 0)
        r = move_entries(reset, ADMIN_LOCAL_DIR, err);
    if (r == 0)
        r = remove_client_filter(err);
    if (r == 0)
        r = clear_runtime_files(err);
    if (r == 0)
        r = restore_system(err);
    if (r == 0)
        r = move_path(reset, ADMIN_REGHA_CONF, err);
    return r < 0 ? r : setup_takeover_files_mark_reset(err);
}
