/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/join.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/string_list.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/migration/config.h"
#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/admin/nodes/join_file.h"
#include "supervisord/tools/admin/nodes/ticket.h"
#include "supervisord/tools/admin/shared/former_cluster.h"
#include "supervisord/tools/admin/shared/shared.h"

#define SHARED_ENTRY "shared" /* In a join file, the export of a shared configuration. */

/* Loading the cluster's configuration. */

/* Takes the files from the export in the entry SHARED_ENTRY, if there is one. */
static int unpack_shared_entry(struct admin_join *join, struct err *err)
{
    const struct admin_file *entry = admin_snapshot_find(&join->files, SHARED_ENTRY);

    if (!entry)
        return 0;
    join->shared = entry->data;
    join->shared_length = entry->length;
    return admin_shared_list(join->shared, join->shared_length, &join->files, err);
}

static int put_shared_entry(struct admin_snapshot *files, struct arena *arena, char *bytes,
                            size_t length, struct err *err)
{
    const struct admin_file entry = {
        .path = SHARED_ENTRY, .data = bytes, .length = length, .user = "root", .group = "root"};
    const int r = admin_snapshot_put(files, arena, &entry, err);

    request_crypto_wipe_and_free(bytes, length);
    return r;
}

static int collect_files(struct admin_snapshot *files, struct arena *arena, struct err *err)
{
    char *bytes;
    size_t length;
    const int r = admin_shared_export(&bytes, &length, err);

    return r < 0 ? r : put_shared_entry(files, arena, bytes, length, err);
}

static int load_from_token(struct admin_join *join, struct err *err)
{
    char line[LINE_MAX];
    struct admin_join_token token;
    uint8_t *payload;
    size_t length;

    if (isatty(STDIN_FILENO))
        fputs("Join token: ", stderr);
    do {
        if (!fgets(line, sizeof(line), stdin))
            return err_set(err, EINVAL, "standard input is empty; it must hold the join token");
    } while (line[strspn(line, " \t\r\n")] == '\0');
    int r = admin_join_token_parse(line, &token, err);
    if (r == 0)
        r = admin_ticket_fetch(&token, &payload, &length, err);
    if (r == 0) {
        join->token_server = token.server;
        join->token_expires_at_s = token.expires_at_s;
        return put_shared_entry(&join->files, join->arena, (char *)payload, length, err);
    }
    /* Pasting the line again on the node that has joined with it changes nothing. */
    if (r != -EALREADY || !admin_shared_is_enabled())
        return r;
    fputs("This node has already joined with this token.\n", stderr);
    return collect_files(&join->files, join->arena, err);
}

static int load_from_file(struct admin_join *join, const char *path, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err cause;

    if (admin_join_token_has_prefix(path))
        return err_set(err, EINVAL,
                       "other users can read a token in a command line; pass it on standard input: "
                       "reghactl join <<<TOKEN");
    if (file_read(path, ADMIN_JOIN_FILE_BYTES_MAX, &file, &cause) < 0)
        return err_set(err, EIO, "%s %s", path, cause.text);
    const int r = admin_join_file_parse(file.bytes, file.length_bytes, join->arena, &join->files);
    explicit_bzero(file.bytes, file.length_bytes);
    if (r == -EPROTONOSUPPORT)
        return err_set(err, -r, "%s is from a later release of regha; upgrade this node", path);
    return r < 0 ? err_set(err, -r, "%s is not a join file, or is incomplete", path) : 0;
}

static bool is_named_by_registry(const struct admin_join *join, const char *path)
{
    for (size_t i = 0; i < join->settings->registry_count; i++) {
        const struct registry_params *params = &join->settings->registries[i].params;
        struct registry_config_info info;
        struct err ignored_err;

        if (strcmp(params->environment_file, path) == 0 ||
            string_list_contains(params->files, params->files_bytes, path))
            return true;
        if (admin_stage_parse_registry(&join->files, params, &info, &ignored_err) == 0 &&
            (strcmp(info.ca_file, path) == 0 ||
             string_list_contains(info.referenced_files, info.referenced_files_bytes, path)))
            return true;
    }
    return false;
}

static int check_paths(const struct admin_join *join, struct err *err)
{
    ADMIN_SNAPSHOT_FOR_EACH (file, &join->files)
        if (file->path[0] == '/' && !admin_disk_is_writable_path(join->settings, file->path) &&
            !is_named_by_registry(join, file->path))
            return err_set(err, EINVAL, "%s is not part of the cluster's configuration",
                           file->path);
    return 0;
}

static int check_if_installed(struct admin_join *join, struct err *err)
{
    struct admin_call dry_run = {.is_dry_run = true, .out = stderr};
    int r = admin_shared_import(&dry_run, join->shared, join->shared_length, err);

    join->is_installed = !dry_run.is_changed;
    if (r == 0 && !join->is_installed)
        r = admin_former_cluster_detect(&join->files, join->settings, err);
    join->has_former_cluster = r > 0;
    return r < 0 ? r : 0;
}

static int parse_files(struct admin_join *join, struct err *err)
{
    int r = unpack_shared_entry(join, err);

    if (r == 0 && !join->shared)
        r = admin_migration_config_convert(&join->files, join->arena, err);
    if (r == 0)
        r = admin_stage_parse(&join->files, stderr, &join->settings, err);
    if (r == 0 && join->shared && access(ADMIN_REGHA_CONF, F_OK) < 0)
        r = admin_migration_config_check_shared(join->settings, err);
    return r;
}

int admin_join_compare(struct admin_join *join, struct err *err)
{
    if (!join->shared && admin_shared_is_enabled())
        return err_set(err, EPERM,
                       "this node has a shared configuration, but the join file has none");
    return join->shared ? check_if_installed(join, err) : check_paths(join, err);
}

static struct admin_join *new_join(void)
{
    struct admin_join *join = calloc(1, sizeof(*join));

    if (join)
        join->arena = arena_new();
    if (join && join->arena)
        return join;
    free(join);
    return NULL;
}

static int finish_open(struct admin_join *join, int r, struct admin_join **ret_join)
{
    if (r < 0)
        admin_join_free(join);
    else
        *ret_join = join;
    return r;
}

int admin_join_load(const char *source, struct admin_join **ret_join, struct err *err)
{
    struct admin_join *join = new_join();

    if (!join)
        return err_set(err, ENOMEM, "out of memory");
    int r =
        strcmp(source, "-") == 0 ? load_from_token(join, err) : load_from_file(join, source, err);
    if (r >= 0)
        r = parse_files(join, err);
    return finish_open(join, r, ret_join);
}

int admin_join_load_text(const char *text, size_t length, struct admin_join **ret_join,
                         struct err *err)
{
    struct admin_join *join = new_join();

    if (!join)
        return err_set(err, ENOMEM, "out of memory");
    int r = admin_join_file_parse(text, length, join->arena, &join->files);
    if (r < 0)
        r = err_set(err, -r, "the configuration is invalid, or from a later release of regha");
    if (r >= 0)
        r = parse_files(join, err);
    return finish_open(join, r, ret_join);
}

void admin_join_free(struct admin_join *join)
{
    if (!join)
        return;
    settings_free(join->settings);
    arena_free(join->arena);
    free(join);
}

/* Installing it. */

enum file_action {
    FILE_UNCHANGED,
    FILE_WRITE,
    FILE_REPLACE,
    FILE_KEEP_FOREIGN, /* The file differs, but is outside regha's directories. */
};

static enum file_action choose_action(const struct admin_join *join, const struct admin_file *file)
{
    if (file->path[0] != '/' || admin_disk_has_file(file))
        return FILE_UNCHANGED;
    const bool is_missing = access(file->path, F_OK) < 0 && errno == ENOENT;
    if (admin_disk_is_writable_path(join->settings, file->path))
        return is_missing ? FILE_WRITE : FILE_REPLACE;
    /* A shared configuration passes such a file to the registry only in the bundle. */
    if (join->shared)
        return FILE_UNCHANGED;
    return is_missing ? FILE_WRITE : FILE_KEEP_FOREIGN;
}

size_t admin_join_print_plan(const struct admin_join *join, FILE *out)
{
    size_t count = 0;

    if (join->is_installed)
        return 0;
    for (size_t i = 0; i < join->files.count; i++) {
        const char *path = join->files.files[i].path;
        const enum file_action action = choose_action(join, &join->files.files[i]);

        if (action == FILE_WRITE)
            fprintf(out, "  write %s\n", path);
        else if (action == FILE_REPLACE)
            fprintf(out, "  replace %s, and keep a copy\n", path);
        else if (action == FILE_KEEP_FOREIGN)
            fprintf(out, "  keep %s, although it differs on the other node\n", path);
        count += action == FILE_WRITE || action == FILE_REPLACE;
    }
    if (!join->shared)
        return count;
    if (join->has_former_cluster)
        fputs("  set aside the previous cluster's state in " PROCESS_STATE_DIR "\n", out);
    fputs("  let root on any node change these files on all nodes (installs the admin key)\n", out);
    return count + 1;
}

static int install_files(const struct admin_join *join, struct admin_call *call, struct err *err)
{
    bool is_changed = false;

    ADMIN_SNAPSHOT_FOR_EACH (file, &join->files) {
        const enum file_action action = choose_action(join, file);

        if (action != FILE_WRITE && action != FILE_REPLACE)
            continue;
        int r = action == FILE_REPLACE ? admin_disk_keep_copy(file->path, call->out, err) : 0;
        if (r == 0)
            r = admin_disk_write_file(join->settings, file, err);
        if (r < 0)
            return r;
        fprintf(call->out, "  wrote %s\n", file->path);
        is_changed = call->is_changed = true;
    }
    return is_changed && admin_daemon_is_running(join->settings)
               ? admin_daemon_reload(join->settings, true, err)
               : 0;
}

/* `node remove` has drained a removed node, which must serve again when it rejoins. */
static int install_shared(const struct admin_join *join, struct admin_call *call, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *former = NULL;
    struct err ignored_err;
    const bool was_removed =
        admin_shared_is_enabled() && admin_invite_read_settings(&former, &ignored_err) == -EPERM;
    int r = join->has_former_cluster && !call->is_dry_run ? admin_former_cluster_set_aside(err) : 0;

    if (r == 0)
        r = admin_shared_import(call, join->shared, join->shared_length, err);
    if (r == 0 && was_removed && !call->is_dry_run)
        (void)admin_daemon_command(join->settings, NULL, &ignored_err, "ready");
    return r;
}

int admin_join_install(const struct admin_join *join, struct admin_call *call, struct err *err)
{
    if (join->shared)
        return install_shared(join, call, err);
    return call->is_dry_run ? 0 : install_files(join, call, err);
}

void admin_join_finish(const struct admin_join *join, FILE *out)
{
    const struct settings *settings = join->settings;

    if (join->token_server.family == 0 || settings->self_index == SETTINGS_NO_NODE)
        return;
    const struct address *self = &settings->nodes[settings->self_index].address;
    const int r =
        admin_ticket_revoke_at(&join->token_server, (uint16_t)settings->cluster.port, self, self);
    if (r < 0)
        fprintf(out, "Warning: the token stays valid until it expires: %s\n", strerror(-r));
}
