/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/takeover/files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/string_list.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared/edits.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/users/login.h"
#include "supervisord/tools/setup/adopt/takeover/old_registry.h"
#include "supervisord/tools/setup/model/config.h"

#define KEPT_CONFIG SETUP_TAKEOVER_FILES_DIR SETUP_CONFIG_REGISTRY_PATH
#define RESET_MARK  SETUP_TAKEOVER_FILES_DIR "/.reset" /* The copies belong to an earlier cluster. */
#define LINK_SUFFIX ".link" /* A symbolic link is kept beside the copy of its target. */

static bool is_link(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
}

static bool is_regular_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static int copy_file(const char *source, const char *target, struct err *err)
{
    const char *const command[] = {"cp", "-pT", "--backup=numbered", "--", source, target, NULL};

    if (is_regular_file(source) && (file_make_parent_dirs(target) < 0 ||
                                    process_run(command, STDERR_FILENO, STDERR_FILENO) != 0))
        return err_set(err, EIO, "cannot copy %s to %s", source, target);
    return 0;
}

static int copy_link(const char *source, const char *target, struct err *err)
{
    const char *const command[] = {"cp", "-PT", "--remove-destination", "--", source, target, NULL};

    if (process_run(command, STDERR_FILENO, STDERR_FILENO) != 0)
        return err_set(err, EIO, "cannot copy the link %s to %s", source, target);
    return 0;
}

static const char *format_copy_path(const char *path, const char *suffix, char copy[PATH_MAX])
{
    snprintf(copy, PATH_MAX, SETUP_TAKEOVER_FILES_DIR "/%s%s", path + (path[0] == '/'), suffix);
    return copy;
}

static int keep_file(const char *path, struct err *err)
{
    char copy[PATH_MAX];
    const int r = copy_file(path, format_copy_path(path, "", copy), err);

    (void)unlink(format_copy_path(path, LINK_SUFFIX, copy)); /* Of an earlier adoption. */
    return r == 0 && is_link(path) && is_regular_file(path) ? copy_link(path, copy, err) : r;
}

int setup_takeover_files_keep(const struct setup_machine *machine, struct err *err)
{
    const struct registry_config_info *info = &machine->registry;

    if (mkdir(SETUP_TAKEOVER_FILES_DIR, 0700) < 0 && errno != EEXIST)
        return err_set_from_errno(err, "cannot create " SETUP_TAKEOVER_FILES_DIR);
    int r = keep_file(machine->registry_path, err);
    STRING_LIST_FOR_EACH (path, info->referenced_files, info->referenced_files_bytes)
        if (r == 0)
            r = keep_file(path, err);
    if (r == 0 && unlink(RESET_MARK) < 0 && errno != ENOENT)
        return err_set_from_errno(err, "cannot remove " RESET_MARK);
    /* The copies must be on the disk before setup replaces the originals. */
    CLEANUP(cleanup_close) const int fd = open(SETUP_TAKEOVER_FILES_DIR, O_RDONLY | O_CLOEXEC);
    if (r == 0 && (fd < 0 || syncfs(fd) < 0))
        return err_set_from_errno(err, "cannot flush " SETUP_TAKEOVER_FILES_DIR);
    return r;
}

bool setup_takeover_files_are_kept(void)
{
    return access(CLUSTER_STATE_TAKEOVER_PATH, F_OK) == 0 &&
           access(SETUP_TAKEOVER_FILES_DIR, F_OK) == 0;
}

static bool parse_config(const char *path, struct registry_config_info *ret_info)
{
    const struct admin_snapshot no_files = {.count = 0};
    struct registry_params params = {.config_path = ""};
    struct err ignored_err;

    snprintf(params.config_path, sizeof(params.config_path), "%s", path);
    return admin_stage_parse_registry(&no_files, &params, ret_info, &ignored_err) == 0;
}

bool setup_takeover_files_name_current_storage(void)
{
    struct registry_config_info kept, current;

    /* A draft is never an adoption, so the copies are those of an earlier cluster. */
    if (access(PROCESS_DRAFT_PATH, F_OK) == 0 || access(RESET_MARK, F_OK) == 0)
        return false;
    return parse_config(KEPT_CONFIG, &kept) && parse_config(SETUP_CONFIG_REGISTRY_PATH, &current) &&
           setup_old_registry_has_same_storage(&kept, &current);
}

bool setup_takeover_files_find_users(char ret_path[PATH_MAX])
{
    struct registry_config_info kept;

    if (!parse_config(KEPT_CONFIG, &kept) ||
        !admin_snapshot_is_below(kept.htpasswd_path, SETUP_CONFIG_REGISTRY_DIR))
        return false;
    snprintf(ret_path, PATH_MAX, "%s", kept.htpasswd_path);
    return true;
}

int setup_takeover_files_put_back(const char *path, struct err *err)
{
    char copy[PATH_MAX];

    if (is_link(format_copy_path(path, LINK_SUFFIX, copy)))
        return copy_link(copy, path, err);
    return copy_file(format_copy_path(path, "", copy), path, err);
}

int setup_takeover_files_mark_reset(struct err *err)
{
    if (access(SETUP_TAKEOVER_FILES_DIR, F_OK) < 0)
        return 0;
    return file_save_text(RESET_MARK, "", 0600, FILE_REPLACE_FSYNC_DIRECTORY, err);
}

static int replace_certbot_link(const struct settings *settings, const char *path, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};

    if (!admin_edits_is_renewed_by_certbot(path))
        return 0;
    const int r = file_read(path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err);
    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    const struct admin_file copy = {.path = path,
                                    .data = file.bytes,
                                    .length = file.length_bytes,
                                    .user = "root",
                                    .group = ADMIN_REGISTRY_GROUP,
                                    .mode = 0640};
    return admin_disk_write_file(settings, &copy, err);
}

int setup_takeover_files_replace_links(const struct settings *settings, struct err *err)
{
    const int r = replace_certbot_link(settings, SETUP_CONFIG_REGISTRY_DIR "/tls.crt", err);

    return r < 0 ? r : replace_certbot_link(settings, SETUP_CONFIG_REGISTRY_DIR "/tls.key", err);
}

static int stage_login(struct admin_target *target, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};

    if (strcmp(target->info.auth_backend, "htpasswd") != 0)
        return 0;
    const int r = admin_login_load(&login, err);
    return r < 0 ? r : admin_login_store(&login, err);
}

static bool can_share(const struct settings *settings, const char *path)
{
    return admin_disk_is_writable_path(settings, path) && !admin_edits_is_renewed_by_certbot(path);
}

static int stage_certificate(struct admin_target *target, struct err *err)
{
    const struct registry_config_info old = target->info; /* An edit changes the target's paths. */
    const struct admin_certificate_options pair = {.certificate_path = old.certificate_path,
                                                   .key_path = old.key_path};

    if (old.certificate_path[0] == '\0' || (can_share(target->settings, old.certificate_path) &&
                                            can_share(target->settings, old.key_path)))
        return 0;
    fprintf(target->change->call->out,
            "use a copy of %s; after each renewal, run `reghactl certificate install`\n",
            old.certificate_path);
    return admin_certificate_set(target, &pair, err);
}

int setup_takeover_files_stage(struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    int r = admin_target_open(change, NULL, &target, err);

    if (r == 0)
        r = stage_login(&target, err);
    return r < 0 ? r : stage_certificate(&target, err);
}

int setup_takeover_files_write_marker(const char *node, struct err *err)
{
    char line[SETTINGS_NAME_BYTES + 1];

    if (!node)
        return unlink(CLUSTER_STATE_TAKEOVER_PATH) < 0 && errno != ENOENT
                   ? err_set_from_errno(err, "cannot remove %s", CLUSTER_STATE_TAKEOVER_PATH)
                   : 0;
    snprintf(line, sizeof(line), "%s\n", node);
    return file_save_text(CLUSTER_STATE_TAKEOVER_PATH, line, 0644,
                          FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS, err);
}

bool setup_takeover_files_read_marker(char ret_node[SETTINGS_NAME_BYTES])
{
    return host_read_takeover_node(CLUSTER_STATE_TAKEOVER_PATH, ret_node);
}

static int commit_removal(struct admin_target *target, const void *unused, struct err *err)
{
    (void)unused;
    admin_change_remove(target->change, CLUSTER_STATE_TAKEOVER_PATH);
    return admin_change_commit(target->change, err);
}

int setup_takeover_files_commit_end(const struct admin_call *call, const char *registry_name,
                                    struct err *err)
{
    struct admin_call brief_call = *call;

    brief_call.is_brief = true;
    return admin_target_run(&brief_call, registry_name, commit_removal, NULL, err);
}
