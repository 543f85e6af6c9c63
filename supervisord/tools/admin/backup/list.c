/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/backup/list.h"

#include <inttypes.h>
#include <time.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/backup/check.h"
#include "supervisord/world/gc.h"

static const char *const trust_names[] = {
    [BACKUP_SNAPSHOT_UNAUTHENTICATED] = "no",
    [BACKUP_SNAPSHOT_UNKNOWN_KEY] = "unknown",
    [BACKUP_SNAPSHOT_ALTERED] = "altered",
    [BACKUP_SNAPSHOT_AUTHENTIC] = "yes",
};

static const char *get_state(const struct backup_archive_snapshot *snapshot, bool lacks_blob)
{
    if (snapshot->is_unreadable)
        return "unreadable";
    if (lacks_blob || snapshot->is_damaged || snapshot->trust == BACKUP_SNAPSHOT_ALTERED)
        return "damaged";
    return snapshot->is_incomplete ? "incomplete" : "complete";
}

static void print_snapshot(struct admin_backup_task *task,
                           const struct backup_archive_snapshot *snapshot,
                           const struct backup_check_record *record, struct json_object *list)
{
    const struct backup_inventory *inventory = &task->job.inventory;
    const uint64_t tag_count = backup_inventory_count_tags(&inventory->names, BACKUP_NAME_PENDING);
    const char *state = get_state(snapshot, backup_check_record_affects(record, inventory));
    struct json_object *row = list ? json_object_new_object() : NULL;
    char size[WORLD_GC_SIZE_BYTES];
    uint64_t size_bytes = 0;

    for (const struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        size_bytes += blob->size_bytes;
    admin_backup_task_print(task, "%-16s  %7" PRIu64 "  %10s  %-10s  %s", snapshot->name, tag_count,
                            world_gc_format_size(size_bytes, size), state,
                            trust_names[snapshot->trust]);
    if (!row)
        return;
    json_object_object_add(row, "name", json_object_new_string(snapshot->name));
    json_object_object_add(row, "tags", json_object_new_int64((int64_t)tag_count));
    json_object_object_add(row, "bytes", json_object_new_int64((int64_t)size_bytes));
    json_object_object_add(row, "written", json_object_new_int64(snapshot->written_ns / NS_PER_S));
    json_object_object_add(row, "state", json_object_new_string(state));
    json_object_object_add(row, "authenticated",
                           json_object_new_string(trust_names[snapshot->trust]));
    json_object_array_add(list, row);
}

/* Standard output has only the table, because scripts read it. */
static void print_last_check(const struct admin_backup_task *task, time_t completed_s)
{
    char text[32] = "never";
    struct tm fields;

    admin_backup_task_add_number(task, "checked", (uint64_t)completed_s);
    if (task->call->json)
        return;
    if (completed_s != 0 && gmtime_r(&completed_s, &fields))
        strftime(text, sizeof(text), "%F %R UTC", &fields);
    fflush(task->call->out);
    fprintf(stderr, "Last check of all data: %s\n", text);
}

static int list_snapshots(struct admin_backup_task *task)
{
    CLEANUP(backup_archive_fini)
    struct backup_archive archive = {.job = &task->job, .side = BACKUP_SOURCE};
    CLEANUP(backup_check_record_fini) struct backup_check_record record = {.healed_s = 0};

    if (!task->from)
        (void)admin_backup_task_load_key(task); /* A second site has none. */
    int r = admin_backup_task_locate_backup(task);
    if (r == 0)
        r = backup_archive_open(&archive, &task->backup);
    if (r == 0)
        r = backup_check_load_record(&archive, &record);
    if (r < 0)
        return r;
    struct json_object *list = task->call->json ? json_object_new_array() : NULL;
    if (list)
        json_object_object_add(task->call->json, "snapshots", list);
    admin_backup_task_print(task, "%-16s  %7s  %10s  %-10s  %s", "SNAPSHOT", "TAGS", "SIZE",
                            "STATE", "AUTHENTICATED");
    bool may_have_earlier_mac = true;
    for (size_t i = 0; i < archive.count; i++) {
        r = backup_archive_load(&archive, i, &task->job.inventory);
        if (r < 0 && !archive.snapshots[i].is_unreadable)
            return r;
        struct backup_archive_snapshot snapshot = archive.snapshots[i];
        if (r == 0 && may_have_earlier_mac && snapshot.trust != BACKUP_SNAPSHOT_AUTHENTIC) {
            r = backup_archive_distrust_if_suspect(&archive, i);
            if (r < 0)
                return r;
            may_have_earlier_mac = snapshot.is_damaged = backup_archive_is_suspect(&archive, i);
        }
        print_snapshot(task, &snapshot, &record, list);
    }
    print_last_check(task, (time_t)record.pass.completed_s);
    return 0;
}

int admin_backup_list_run(struct admin_backup_task *task)
{
    task->fails_fast = true;
    return admin_backup_task_run(task, NULL, list_snapshots);
}
