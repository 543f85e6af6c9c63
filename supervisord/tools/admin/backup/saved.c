/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/saved.h"

#include <errno.h>
#include <inttypes.h>

#include <json.h>

#include "base/macro.h"
#include "base/text/htpasswd.h"
#include "base/wall_clock.h"
#include "supervisord/cluster/request_crypto.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/users/rights.h"

int admin_saved_open(struct admin_saved *saved, struct backup_archive *archive, size_t index,
                     const char *recovery_key)
{
    struct backup_job *job = archive->job;
    struct admin_recovery_public_key key;
    char *text = NULL;
    size_t length = 0;

    if (!admin_recovery_derive_public_key(recovery_key, &key))
        return err_set(job->err, EINVAL, "a recovery key has 64 hexadecimal digits");
    job->list_key = key.bytes;
    int r = backup_archive_load(archive, index, &job->inventory);
    job->list_key = NULL;
    saved->snapshot = archive->snapshots[index];
    /* A list has its MAC and its configuration from the same key, and anyone can remove a MAC. */
    if (saved->snapshot.trust != BACKUP_SNAPSHOT_AUTHENTIC)
        saved->snapshot.trust = BACKUP_SNAPSHOT_ALTERED;

    const char *sealed = job->inventory.configuration;
    if (r == 0)
        r = admin_recovery_unseal(sealed ? sealed : "", recovery_key, &text, &length, job->err);
    if (r == 0)
        r = admin_join_load_text(text, length, &saved->config, job->err);
    request_crypto_wipe_and_free(text, length);
    return r;
}

void admin_saved_fini(struct admin_saved *saved)
{
    admin_join_free(saved->config);
    saved->config = NULL;
}

void admin_saved_print_snapshot(const struct admin_saved *saved, const struct admin_call *call)
{
    const struct backup_archive_snapshot *snapshot = &saved->snapshot;
    const int64_t age_ns = wall_clock_ns() - snapshot->written_ns;

    if (call->json)
        json_object_object_add(call->json, "snapshot", json_object_new_string(snapshot->name));
    if (age_ns <= -NS_PER_MINUTE)
        fprintf(call->out, "Using snapshot %s, which is dated in the future.\n", snapshot->name);
    else
        fprintf(call->out, "Using snapshot %s, which is %" PRId64 " h %" PRId64 " min old.\n",
                snapshot->name, (int64_t)(age_ns / NS_PER_HOUR),
                (int64_t)(age_ns % NS_PER_HOUR / NS_PER_MINUTE));
    if (snapshot->trust == BACKUP_SNAPSHOT_ALTERED)
        fputs("Warning: this snapshot was altered or renamed, or has no MAC\n", call->out);
}

static struct json_object *get_user_list(const struct admin_call *call)
{
    struct json_object *list = NULL;

    if (call->json && !json_object_object_get_ex(call->json, "users", &list)) {
        list = json_object_new_array();
        json_object_object_add(call->json, "users", list);
    }
    return list;
}

void admin_saved_print_users(const struct admin_saved *saved,
                             const struct settings_registry *registry,
                             const struct admin_call *call)
{
    const struct admin_snapshot *files = &saved->config->files;
    struct json_object *list = get_user_list(call);
    struct registry_config_info info;
    struct htpasswd_entry user;
    struct err ignored_err;

    if (admin_stage_parse_registry(files, &registry->params, &info, &ignored_err) < 0)
        return;
    const struct admin_file *file = admin_snapshot_find(files, info.htpasswd_path);
    if (!file)
        return;
    fprintf(call->out,
            "These users of \"%s\" are restored, even if they were removed after the snapshot:\n",
            registry->params.name);
    for (const char *cursor = file->data; htpasswd_next(&cursor, &user);) {
        if (htpasswd_has_name(&user, HTPASSWD_PROBE_USER))
            continue;
        fprintf(call->out, "  %.*s (", (int)user.name_length, user.name);
        admin_rights_print(&user.rights, call->out);
        fputs(")\n", call->out);
        if (list)
            json_object_array_add(list,
                                  json_object_new_string_len(user.name, (int)user.name_length));
    }
}
