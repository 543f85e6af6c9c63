/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/state.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/cluster/join_server.h"
#include "supervisord/settings/renewal_report.h"
#include "supervisord/tools/admin/cache/bundles.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/nodes/ticket.h"
#include "supervisord/tools/admin/revisions/archive.h"
#include "supervisord/tools/admin/shared/descent.h"
#include "supervisord/tools/admin/shared/epoch.h"

#define STATE_NAME       "state"
#define STATE_PATH       PROCESS_SHARED_CONFIG_DIR "/" STATE_NAME
#define DISPLACED_PATH   PROCESS_SHARED_CONFIG_DIR "/displaced"
#define SAVED_LIST_PATH  PROCESS_SHARED_CONFIG_DIR "/saved"
#define NEW_STATE_DIR    PROCESS_SHARED_CONFIG_DIR ".new"
#define SAVED_COPIES_MAX 1000

static int set_generation(struct admin_state *state, const struct file *file, struct err *err)
{
    char *bytes = arena_allocate(state->arena, 1, file->length_bytes + 1);

    if (!bytes)
        return err_set(err, ENOMEM, "out of memory");
    memcpy(bytes, file->bytes, file->length_bytes);
    return admin_generation_decode(bytes, file->length_bytes, &state->generation, err);
}

int admin_state_load(FILE *out, struct admin_state **ret_state, struct err *err)
{
    struct admin_state *state = *ret_state = calloc(1, sizeof(*state));
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err cause;

    if (!state || !(state->arena = arena_new()))
        return err_set(err, ENOMEM, "out of memory");
    state->out = out;
    if (access(PROCESS_SHARED_CONFIG_DIR, F_OK) < 0)
        return 0;
    int r = file_read(STATE_PATH, ADMIN_GENERATION_BYTES_MAX, &file, &cause);
    if (r == 0)
        r = set_generation(state, &file, &cause);
    if (r < 0)
        return err_set(err, -r,
                       STATE_PATH ": %s; remove that file's directory and run reghactl join again",
                       cause.text);
    (void)admin_stage_parse(admin_generation_get_active(&state->generation), out, &state->settings,
                            &cause);
    return 0;
}

void admin_state_free(struct admin_state **state)
{
    if (!*state)
        return;
    settings_free((*state)->settings);
    arena_free((*state)->arena);
    free(*state);
    *state = NULL;
}

/* The directory marks the opt-in, so it must never exist without the state. */
static int create_state_dir(const struct file *file)
{
    const struct file_replace_params params = {
        .path = NEW_STATE_DIR "/" STATE_NAME, .mode = 0600, .flags = FILE_SAVE_DURABLE};
    int r = file_make_parent_dirs(NEW_STATE_DIR);

    if (r == 0 && mkdir(NEW_STATE_DIR, 0700) < 0 && errno != EEXIST)
        r = -errno;
    if (r == 0)
        r = file_replace(AT_FDCWD, &params, file->bytes, file->length_bytes);
    if (r < 0)
        return r;
    CLEANUP(cleanup_close) int fd = open(ADMIN_REGHA_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || rename(NEW_STATE_DIR, PROCESS_SHARED_CONFIG_DIR) < 0 || fsync(fd) < 0 ? -errno
                                                                                           : 0;
}

/* The caller frees `ret_file`, which receives the written bytes. */
static int write_state_file(const struct admin_generation *generation, struct file *ret_file,
                            struct err *err)
{
    const struct file_replace_params params = {
        .path = STATE_PATH, .mode = 0600, .flags = FILE_SAVE_DURABLE};
    int r = admin_generation_encode(generation, &ret_file->bytes, &ret_file->length_bytes, err);

    if (r < 0)
        return r;
    r = access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0
            ? file_replace(AT_FDCWD, &params, ret_file->bytes, ret_file->length_bytes)
            : create_state_dir(ret_file);
    return r < 0 ? err_set(err, -r, "cannot write " STATE_PATH ": %s", strerror(-r)) : 0;
}

static int save(struct admin_state *state, const struct admin_generation *generation,
                struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const struct admin_snapshot former = *admin_generation_get_proven(&state->generation);
    const bool is_new = state->is_joining || generation->serial != state->generation.serial;
    int r = write_state_file(generation, &file, err);

    if (r == 0)
        r = set_generation(state, &file, err);
    if (r < 0)
        return r;
    const struct admin_snapshot *proven = admin_generation_get_proven(&state->generation);
    admin_audit_log_new(admin_audit_get(&former), admin_audit_get(proven));
    if (is_new)
        admin_archive_record(&former, proven, state->is_joining, state->out);
    return 0;
}

/* Local edits. */

static bool has_data(const struct file *on_disk, const struct admin_file *file)
{
    return file && file->length == on_disk->length_bytes &&
           memcmp(file->data, on_disk->bytes, file->length) == 0;
}

/*
 * Root does not copy what another user may have written: a hard link keeps that user as the owner.
 * A link also saves a file that is too large to read.
 */
static int write_copy(const char *path, const struct file *edit, const char *copy)
{
    const struct file_replace_params params = {
        .path = copy, .mode = 0600, .flags = FILE_SAVE_DURABLE};

    if (edit->bytes && edit->stat.st_uid == 0)
        return file_replace(AT_FDCWD, &params, edit->bytes, edit->length_bytes);
    return link(path, copy) < 0 ? -errno : 0;
}

/* Appends to the list of copies, which has one path per line. */
static void remember_copy(const char *copy)
{
    const struct file_replace_params params = {.path = SAVED_LIST_PATH, .mode = 0600};
    CLEANUP(file_free) struct file list = {.bytes = NULL};
    char line[PATH_MAX + 2], *text;
    struct err ignored_err;
    const char *lines =
        file_read(SAVED_LIST_PATH, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &list, &ignored_err) == 0
            ? list.bytes
            : "";

    snprintf(line, sizeof(line), "%s\n", copy);
    if (strstr(lines, line) || asprintf(&text, "%s%s", lines, line) < 0)
        return;
    (void)file_replace(AT_FDCWD, &params, text, strlen(text));
    free(text);
}

void admin_state_print_saved_edits(const struct admin_state *state)
{
    CLEANUP(file_free) struct file list = {.bytes = NULL};
    struct err ignored_err;

    (void)file_read(SAVED_LIST_PATH, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &list, &ignored_err);
    for (char *rest = list.bytes, *copy; (copy = strsep(&rest, "\n"));)
        if (access(copy, F_OK) == 0)
            fprintf(state->out, "Note: %s holds an edit that was never published\n", copy);
}

static int save_aside(struct admin_state *state, const char *path, const struct file *edit,
                      struct err *err)
{
    char copy[PATH_MAX];
    const struct admin_file file = {
        .path = copy, .data = edit->bytes, .length = edit->length_bytes};
    int r = -EEXIST;

    for (int number = 0; r == -EEXIST && number < SAVED_COPIES_MAX; number++) {
        if (strbuf_format_exact(copy, sizeof(copy), "%s.unpublished%.0d", path, number) < 0)
            r = -ENAMETOOLONG;
        else if (access(copy, F_OK) < 0)
            r = write_copy(path, edit, copy);
        else if (edit->bytes && admin_disk_has_file(&file))
            r = 0;
    }
    if (r < 0)
        return err_set(err, -r, "cannot save the local edit of %s: %s", path, strerror(-r));
    fprintf(state->out, "The cluster's version replaces %s; this node's version is saved as %s\n",
            path, copy);
    state->saved_edit_count++;
    if (!state->is_joining)
        remember_copy(copy);
    return 0;
}

/* Saves the file at `path` aside if it is neither the replaced version nor the new one. */
static int keep_local_edit(struct admin_state *state, const char *path, struct err *err)
{
    const struct admin_generation *generation = &state->generation;
    CLEANUP(file_free) struct file on_disk = {.bytes = NULL};
    struct err cause;
    const int r = file_read(path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &on_disk, &cause);

    if (r == -EFBIG)
        return save_aside(state, path, &on_disk, err);
    if (r < 0)
        return r == -ENOENT ? 0 : err_set(err, -r, "%s %s", path, cause.text);
    if (has_data(&on_disk, admin_snapshot_find(admin_generation_get_active(generation), path)) ||
        has_data(&on_disk, admin_snapshot_find(&generation->replaced, path)))
        return 0;
    if (!state->is_joining)
        (void)file_replace(
            AT_FDCWD, &(struct file_replace_params){.path = DISPLACED_PATH, .mode = 0600}, "", 0);
    return save_aside(state, path, &on_disk, err);
}

bool admin_state_has_displaced_edits(void)
{
    return access(DISPLACED_PATH, F_OK) == 0;
}

void admin_state_clear_displaced_edits(void)
{
    (void)unlink(DISPLACED_PATH);
}

/* Saves each of `files` aside that `next` changes or lacks. */
static int keep_files_that_differ(struct admin_state *state, const struct admin_snapshot *files,
                                  const struct admin_snapshot *next, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < files->count; i++) {
        const struct admin_file *file = &files->files[i];
        CLEANUP(file_free) struct file on_disk = {.bytes = NULL};

        if (file->path[0] == '/' && !admin_snapshot_has_file(next, file) &&
            file_read(file->path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &on_disk, err) == 0)
            r = save_aside(state, file->path, &on_disk, err);
    }
    return r;
}

/* A failed trial takes the operator's edits off the disk of the node on which they were made. */
static int keep_rejected_edits(struct admin_state *state, const struct admin_snapshot *next,
                               struct err *err)
{
    const struct admin_generation *trial = &state->generation;
    struct admin_history history;

    if (!(trial->flags & ADMIN_GENERATION_EDITED) ||
        strcmp(trial->origin, settings_get_local_node_name(state->settings)) != 0)
        return 0;
    /* This node may have missed the rollback, so that `next` is a later change. */
    admin_descent_get_history(next, &history);
    if (admin_history_contains(&history, admin_descent_get_mark(&trial->files)) &&
        admin_snapshot_differs(&trial->fallback, next, "/"))
        return 0;
    return keep_files_that_differ(state, &trial->files, next, err);
}

int admin_state_keep_replaced_files(struct admin_state *state, const struct admin_snapshot *next,
                                    struct err *err)
{
    return keep_files_that_differ(state, admin_generation_get_active(&state->generation), next,
                                  err);
}

/* Installation. */

/*
 * Whether the disk's version of a file may stay, because the installation does not change the file.
 * reghad reads its secrets from the disk, so the reload would put an edit of them into effect.
 */
static bool may_keep_edit(const struct admin_state *state, const struct admin_file *file)
{
    return !state->is_joining && admin_snapshot_has_file(&state->generation.replaced, file) &&
           strcmp(file->user, PROCESS_REGHAD_USER) != 0 &&
           strcmp(file->path, state->settings->cluster.key_file) != 0 &&
           !admin_snapshot_is_below(file->path, ADMIN_CREDENTIALS_DIR) &&
           access(file->path, F_OK) == 0;
}

static int write_files(struct admin_state *state, bool keeps_edits, struct err *err)
{
    const struct admin_snapshot *files = admin_generation_get_active(&state->generation);
    const struct admin_snapshot *replaced = &state->generation.replaced;
    int r = state->settings ? 0 : err_set(err, EINVAL, "regha.conf is invalid on this node");

    for (size_t i = 0; r == 0 && i < files->count; i++) {
        const struct admin_file *file = &files->files[i];

        if (file->path[0] != '/' || (keeps_edits && may_keep_edit(state, file)))
            continue;
        r = keep_local_edit(state, file->path, err);
        /* A changed file is written even if the disk has it, to set its owner and mode. */
        if (r == 0 && (!admin_disk_has_file(file) || !admin_snapshot_has_file(replaced, file)))
            r = admin_disk_write_file(state->settings, file, err);
    }
    for (size_t i = 0; r == 0 && i < replaced->count; i++) {
        const char *path = replaced->files[i].path;

        if (admin_snapshot_find(files, path) || !admin_disk_is_writable_path(state->settings, path))
            continue;
        r = keep_local_edit(state, path, err);
        if (r == 0 && unlink(path) < 0 && errno != ENOENT)
            r = err_set_from_errno(err, "cannot remove %s", path);
    }
    return r;
}

static int reload_daemon(const struct admin_state *state, bool have_secrets_changed,
                         struct err *err)
{
    const struct admin_generation *generation = &state->generation;
    struct err cause;

    if (state->is_offline)
        return 0;
    const int r = admin_daemon_reload(state->settings, have_secrets_changed, &cause);
    if (r < 0 && (r != -ECONNREFUSED || (generation->flags & ADMIN_GENERATION_TRIAL)))
        return err_set(err, -r, "reghad did not reload: %s", cause.text);
    return 0;
}

static int finish_install(struct admin_state *state, bool have_secrets_changed, struct err *err)
{
    struct admin_generation *generation = &state->generation;
    int r = write_files(state, true, err);

    if (r == 0)
        r = admin_disk_record_applied(admin_generation_get_active(generation), state->out, err);
    if (r == 0)
        r = admin_epoch_publish(admin_generation_get_active(generation), err);
    if (r < 0)
        return r;
    r = reload_daemon(state, have_secrets_changed, err);
    state->is_rejected = r < 0;
    if (r < 0)
        return r;
    generation->flags &= ~(unsigned)ADMIN_GENERATION_INSTALLING;
    generation->replaced.count = 0;
    return save(state, generation, err);
}

int admin_state_finish_install(struct admin_state *state, struct err *err)
{
    return state->generation.flags & ADMIN_GENERATION_INSTALLING ? finish_install(state, true, err)
                                                                 : 0;
}

int admin_state_discard_edits(struct admin_state *state, struct err *err)
{
    struct admin_generation *generation = &state->generation;

    if (!(generation->flags & ADMIN_GENERATION_INSTALLING))
        generation->replaced = *admin_generation_get_active(generation);
    const int r = write_files(state, false, err);
    return r < 0 ? r : finish_install(state, false, err);
}

int admin_state_discard_edits_after_crash(const struct admin_state *state, bool is_enabled,
                                          struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct admin_generation generation = state->generation;

    /* The next run takes this for an interrupted installation of the current files. */
    if (is_enabled && !(generation.flags & ADMIN_GENERATION_INSTALLING)) {
        generation.flags |= ADMIN_GENERATION_INSTALLING;
        generation.replaced = *admin_generation_get_active(&generation);
    }
    return write_state_file(&generation, &file, err);
}

static int validate(const struct admin_state *state, const struct admin_snapshot *files,
                    struct settings **ret_settings, struct err *err)
{
    const int r = admin_stage_validate(files, state->out, ret_settings, err);

    for (size_t i = 0; r == 0 && i < files->count; i++)
        if (files->files[i].path[0] == '/' &&
            !admin_disk_is_writable_path(*ret_settings, files->files[i].path))
            return err_set(err, EPERM, "%s is outside the directories that regha may write",
                           files->files[i].path);
    return r;
}

static bool may_execute(uid_t user, const char *path)
{
    struct stat status;

    if (stat(path, &status) < 0 || !S_ISREG(status.st_mode))
        return false;
    return status.st_mode & (user == 0 || user == status.st_uid ? S_IXUSR : S_IXGRP | S_IXOTH);
}

/* The trial would not notice a missing user or program, because only a later restart needs them. */
static int check_new_user_and_program(const struct settings *former,
                                      const struct settings *settings, struct err *err)
{
    if (!former || !settings_may_local_node_serve(settings))
        return 0;
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];
        const char *program = registry->params.argv;
        bool is_user_new = true, is_program_new = true;

        for (size_t j = 0; j < former->registry_count; j++) {
            is_user_new &= strcmp(former->registries[j].user, registry->user) != 0;
            is_program_new &= strcmp(former->registries[j].params.argv, program) != 0;
        }
        const struct passwd *user = getpwnam(registry->user);
        if (is_user_new && !user)
            return err_set(err, EINVAL, "the registry's user %s does not exist", registry->user);
        if (is_program_new && !may_execute(user ? user->pw_uid : 0, program))
            return err_set(err, EINVAL, "the registry's program %s is missing or not executable",
                           program);
    }
    return 0;
}

/* Whether `settings` no longer list this node. A wrong address does not count as a removal. */
static bool is_removed(const struct admin_state *state, const struct settings *settings)
{
    const char *name = settings_get_local_node_name(state->settings);

    return name[0] != '\0' && settings_find_node(settings, name) == SETTINGS_NO_NODE &&
           settings->self_index == SETTINGS_NO_NODE;
}

/*
 * After an unfinished installation the disk may still have the versions before it. They must count as
 * replaced, or they would be left in place as edits.
 */
static void keep_unwritten_versions(const struct admin_generation *unfinished,
                                    struct admin_generation *next)
{
    struct admin_snapshot *replaced = &next->replaced;

    for (size_t i = replaced->count; i-- > 0;) {
        const char *path = replaced->files[i].path;
        const struct admin_file *older = admin_snapshot_find(&unfinished->replaced, path);

        if (!admin_snapshot_is_same_data(
                &replaced->files[i], admin_snapshot_find(admin_generation_get_active(next), path)))
            continue;
        if (older)
            replaced->files[i] = *older;
        else
            admin_snapshot_remove(replaced, path);
    }
}

int admin_state_install(struct admin_state *state, const struct admin_generation *generation,
                        struct err *err)
{
    const struct admin_snapshot *files = admin_generation_get_active(generation);
    const bool was_installing = state->generation.flags & ADMIN_GENERATION_INSTALLING;
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    struct admin_generation next = *generation;

    next.replaced = *admin_generation_get_active(&state->generation);
    state->is_joining |= state->generation.serial == 0;
    if (!state->is_joining && !was_installing &&
        !admin_snapshot_differs(&next.replaced, files, "")) {
        next.replaced.count = 0;
        return save(state, &next, err);
    }
    const bool have_secrets_changed = admin_daemon_have_secrets_changed(&next.replaced, files);
    int r = validate(state, files, &settings, err);
    if (r == 0 && !state->is_joining && (next.flags & ADMIN_GENERATION_TRIAL) &&
        !(next.flags & ADMIN_GENERATION_REVERTED))
        r = check_new_user_and_program(state->settings, settings, err);
    state->is_rejected = r < 0 && r != -ENOSPC && r != -EDQUOT && r != -EROFS && r != -ENOMEM;
    if (r == 0)
        r = keep_rejected_edits(state, files, err);
    if (r < 0)
        return r;
    /* A removed node never learns the outcome, and must not return to the cluster by its timer. */
    if (is_removed(state, settings))
        next.flags &= ~(unsigned)ADMIN_GENERATION_TRIAL;
    /* A node that joined with the former keys or node list could not catch up. */
    if ((next.flags & ADMIN_GENERATION_DISRUPTIVE) ||
        admin_snapshot_differs(&next.replaced, files, ADMIN_GENERATION_KEYS_ENTRY))
        admin_ticket_revoke_all(JOIN_SERVER_TICKET_DIR);
    /* A failure of certbot proves nothing about its new settings. */
    if (admin_snapshot_differs(&next.replaced, files, ADMIN_CERTBOT_DIR "/"))
        for (size_t i = 0; i < settings->registry_count; i++)
            renewal_report_remove(settings->registries[i].params.name);
    if (state->settings && !state->is_joining)
        admin_cache_bundles_forget(state->settings, settings);
    if (was_installing)
        keep_unwritten_versions(&state->generation, &next);
    next.flags |= ADMIN_GENERATION_INSTALLING;
    r = save(state, &next, err);
    if (r < 0)
        return r;
    struct settings *former_settings = state->settings;
    state->settings = settings;
    settings = former_settings;
    return finish_install(state, was_installing || have_secrets_changed, err);
}

int admin_state_set_reverted(struct admin_state *state, bool is_reverted, struct err *err)
{
    struct admin_generation generation = state->generation;

    generation.flags &= ~(unsigned)(ADMIN_GENERATION_REVERTED | ADMIN_GENERATION_INSTALLING);
    generation.flags |= is_reverted ? ADMIN_GENERATION_REVERTED : 0;
    return admin_state_install(state, &generation, err);
}
