/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/pin.h"

#include <string.h>

#include "base/strbuf.h"

#define PIN_INFIX ".pin-"

struct pin_reader {
    struct backup_archive *archive;
    struct store *store;
    int64_t now_ns; /* By the storage's clock. */
    bool has_unkept_pin;
};

void backup_pin_snapshot(struct backup_job *job, const char *snapshot)
{
    char key[STORE_KEY_BYTES];

    if (job->is_dry_run)
        return;
    snprintf(key, sizeof(key), BACKUP_ARCHIVE_SNAPSHOTS_DIR "%s" PIN_INFIX "%s", snapshot,
             job->lock_holder);
    backup_job_pin(job, key);
}

static int handle_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    struct pin_reader *reader = owner;
    const struct backup_archive *archive = reader->archive;
    const char *name = entry->key + strlen(BACKUP_ARCHIVE_SNAPSHOTS_DIR);
    bool is_kept = false;

    (void)request;
    if (!strstr(name, PIN_INFIX))
        return 0;
    if (entry->written_ns < reader->now_ns - BACKUP_JOB_PIN_LIFETIME_NS)
        return archive->job->is_dry_run
                   ? 0
                   : store_enqueue(reader->store, STORE_DELETE, NULL, "%s", entry->key);
    for (size_t i = 0; i < archive->count; i++) {
        if (string_has_prefix(name, archive->snapshots[i].name)) {
            archive->snapshots[i].is_pinned = true;
            is_kept = archive->snapshots[i].is_kept;
        }
    }
    reader->has_unkept_pin |= !is_kept;
    return 0;
}

int backup_pin_read_all(struct backup_archive *archive, bool *ret_has_unkept_pin)
{
    struct pin_reader reader = {.archive = archive, .store = archive->job->stores[archive->side]};
    const struct store_handlers handlers = {.owner = &reader, .on_entry = handle_entry};
    int r = reader.store->driver->read_clock(reader.store, &reader.now_ns);

    if (r == 0)
        r = store_run_request(reader.store, STORE_LIST_RECURSIVE, BACKUP_ARCHIVE_SNAPSHOTS_DIR,
                              &handlers);
    *ret_has_unkept_pin = reader.has_unkept_pin;
    return r;
}
