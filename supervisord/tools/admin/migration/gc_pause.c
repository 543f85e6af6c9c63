/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/migration/gc_pause.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/process.h"
#include "supervisord/cluster/gc_message.h"
#include "supervisord/tools/admin/backup/task.h"

#define INTENT_KEY    "regha/gc-intent"
#define HEADER_LENGTH 17

struct intent {
    uint64_t pause_id;
    char *record; /* NULL unless the store has a record of that pause. */
    struct err *err;
};

static void free_intent(struct intent *intent)
{
    free(intent->record);
}

/* Returns the start of the next line, or NULL if this line is invalid. */
static const char *parse_line(const char *line, char ret_key[STORE_KEY_BYTES])
{
    char *space;
    const unsigned long length = strtoul(line, &space, 10);

    if (*space != ' ' || length >= STORE_KEY_BYTES || strnlen(space + 1, length) < length ||
        space[1 + length] != '\n')
        return NULL;
    memcpy(ret_key, space + 1, length);
    ret_key[length] = '\0';
    const struct store_parsed_key parsed = store_key_parse(ret_key);
    return parsed.kind == STORE_KEY_BLOB_DATA || parsed.repo_prefix_length > 0 ? space + length + 2
                                                                               : NULL;
}

int admin_migration_gc_pause_queue_deletions(struct store *store, const char *record)
{
    const char *line = record + strnlen(record, HEADER_LENGTH);
    char key[STORE_KEY_BYTES];
    int r = 0;

    while (r == 0 && *line != '\0') {
        line = parse_line(line, key);
        if (!line)
            return err_set(store->err, EPROTO, INTENT_KEY " is damaged; see regha-gc(8)");
        r = store_enqueue(store, STORE_DELETE, NULL, "%s", key);
    }
    return r;
}

static int copy_record(void *owner, const struct store_request *, const char *bytes, size_t length)
{
    struct intent *intent = owner;
    char header[HEADER_LENGTH + 1];

    snprintf(header, sizeof(header), "%016" PRIx64 "\n", intent->pause_id);
    if (!bytes || length < HEADER_LENGTH || memcmp(bytes, header, HEADER_LENGTH) != 0)
        return 0;
    intent->record = strndup(bytes, length);
    return intent->record ? 0 : err_set(intent->err, ENOMEM, "out of memory");
}

static int repeat_deletions(struct store *store, uint64_t pause_id, int64_t settle_ns)
{
    CLEANUP(free_intent) struct intent intent = {.pause_id = pause_id, .err = store->err};
    const struct store_handlers handlers = {.owner = &intent, .on_read = copy_record};
    int r = store_run_request(store, STORE_READ, INTENT_KEY, &handlers);

    if (r < 0 || !intent.record)
        return r;
    /* Meanwhile, the store executes or drops the requests that an earlier attempt left unanswered. */
    store_sleep_until(monotime_add(monotime_now(), settle_ns));
    r = admin_migration_gc_pause_queue_deletions(store, intent.record);
    return r < 0 ? r : store_run_requests(store, NULL);
}

static int finish_in_store(struct admin_backup_task *task, uint64_t pause_id)
{
    const int64_t settle_ns = task->store.registry->gc.unanswered_request_wait_ns;
    CLEANUP(backup_job_fini)
    struct backup_job job = {.err = task->err,
                             .lock_holder = settings_get_local_node_name(task->settings),
                             .longest_pause_ns = settle_ns};
    int r = backup_job_open(&job, BACKUP_TARGET, &task->store.location);

    if (r < 0)
        return r;
    struct store *store = job.stores[BACKUP_TARGET];
    if (!store->kind->failed_writes_may_persist)
        return 0;
    r = backup_job_lock(&job, BACKUP_TARGET);
    if (r == 0)
        r = repeat_deletions(store, pause_id, settle_ns);
    /* Also if the record appears to be empty, so that no later attempt can find it. */
    return r < 0 ? r : store->driver->write_object(store, INTENT_KEY, "");
}

static int finish_pause(struct admin_call *call, const struct gc_request *pause, struct err *err)
{
    CLEANUP(admin_backup_task_fini)
    struct admin_backup_task task = {.call = call, .err = err, .registry_name = pause->registry};
    int r = admin_backup_task_load(&task);

    if (r == 0)
        r = admin_backup_task_locate_store(&task);
    return r < 0 ? r : finish_in_store(&task, pause->id);
}

int admin_migration_gc_pause_finish(struct admin_call *call, struct err *err)
{
    CLEANUP(file_free) struct file file = {};
    struct gc_request pause;

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    int r = file_read(PROCESS_GC_PAUSE_PATH, WIRE_MESSAGE_BYTES_MAX, &file, err);
    if (r == -ENOENT)
        return 0;
    if (r == 0 && wire_decode(&gc_message_request_layout, (const uint8_t *)file.bytes,
                              file.length_bytes, &pause, sizeof(pause)) < 0)
        r = err_set(err, EPROTO, "the file is damaged");
    if (r == 0)
        r = finish_pause(call, &pause, err);
    if (r < 0)
        return err_set(err, -r, "cannot finish the interrupted gc of " PROCESS_GC_PAUSE_PATH ": %s",
                       err->text);
    return unlink(PROCESS_GC_PAUSE_PATH) < 0
               ? err_set_from_errno(err, "cannot remove " PROCESS_GC_PAUSE_PATH)
               : 0;
}
