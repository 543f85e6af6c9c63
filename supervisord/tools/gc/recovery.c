/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/recovery.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/gc/lease.h"

#define INTENT_KEY    "regha/gc-intent"
#define HEADER_LENGTH 17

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

int gc_recovery_queue_deletions(struct store *store, const char *record)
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

/* Keeps the record only if it belongs to the interrupted pause. */
static int copy_record(void *owner, const struct store_request *request, const char *bytes,
                       size_t length)
{
    const struct gc_run *gc_run = owner;
    char header[HEADER_LENGTH + 1], **ret_record = request->context;

    snprintf(header, sizeof(header), "%016" PRIx64 "\n", gc_run->job->interrupted_pause_id);
    if (!bytes || length < HEADER_LENGTH || memcmp(bytes, header, HEADER_LENGTH) != 0)
        return 0;
    *ret_record = strndup(bytes, length);
    return *ret_record ? 0 : err_set(gc_run->err, ENOMEM, "out of memory");
}

/* In the wait, the store executes or drops the requests that an earlier recovery left unanswered. */
static int repeat_deletions(struct gc_run *gc_run, const char *record)
{
    int r = gc_lease_sleep(gc_run, gc_run->job->settings.unanswered_request_wait_ns);

    if (r == 0)
        r = gc_recovery_queue_deletions(gc_run->store, record);
    return r < 0 ? r : gc_lease_run_deletions(gc_run);
}

int gc_recovery_run(struct gc_run *gc_run)
{
    const struct store_handlers handlers = {.owner = gc_run, .on_read = copy_record};
    struct store *store = gc_run->store;
    CLEANUP(cleanup_free_string)
    char *record = NULL;
    int r = store_enqueue(store, STORE_READ, &record, INTENT_KEY);

    if (r == 0)
        r = store_run_requests(store, &handlers);
    if (r == 0 && record)
        r = repeat_deletions(gc_run, record);
    return r < 0 ? r : store->driver->write_object(store, INTENT_KEY, "");
}
