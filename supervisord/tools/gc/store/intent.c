/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/store/intent.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"

#define HEADER_FORMAT       "%016" PRIx64 "\n"
#define HEADER_LENGTH       17
#define LINE_OVERHEAD_BYTES sizeof("9999 \n")
#define ALWAYS_RECORDED_BIT UINT64_C(1) /* Set in all pause IDs of older releases. */

_Static_assert(HEADER_LENGTH + GC_KEY_BYTES + LINE_OVERHEAD_BYTES < GC_STORE_METADATA_BYTES_MAX,
               "a record holds any one key");

struct record_reader {
    struct gc_store *store;
    char header[HEADER_LENGTH + 1];
    char *record;
    bool exists;
};

/* Records as many queued deletions as fit. Removes the others from the queue, and returns them. */
static struct gc_store_request *format_record(struct gc_store *store,
                                              char ret_record[GC_STORE_METADATA_BYTES_MAX])
{
    struct strbuf record = strbuf_from_buffer(ret_record, GC_STORE_METADATA_BYTES_MAX);
    struct gc_store_request **link = &store->queue;

    strbuf_format(&record, HEADER_FORMAT, store->intent_pause_id);
    for (; *link && record.length + strlen((*link)->key) + LINE_OVERHEAD_BYTES < record.size;
         link = &(*link)->next) {
        strbuf_format(&record, "%zu %s\n", strlen((*link)->key), (*link)->key);
        (*link)->is_in_intent = true;
    }
    struct gc_store_request *rest = *link;
    *link = NULL;
    return rest;
}

static int write_record(struct gc_store *store, const char *record)
{
    int r = store->driver->write_object_once(store, GC_INTENT_KEY, record, false);

    if (r == -EDQUOT) {
        r = store->on_intent_refused(store->owner);
        if (r < 0)
            return r;
        r = store->driver->write_object_once(store, GC_INTENT_KEY, record, true);
    }
    store->has_intent |= r == 0;
    return r == -EDQUOT && !store->has_intent && !(store->intent_pause_id & ALWAYS_RECORDED_BIT)
               ? 0
               : r;
}

int gc_intent_run_deletions(struct gc_store *store)
{
    char record[GC_STORE_METADATA_BYTES_MAX];
    int r = 0;

    if (store->intent_pause_id == 0)
        return gc_store_run_requests(store, NULL);
    while (r == 0 && store->queue) {
        struct gc_store_request *rest = format_record(store, record);

        r = write_record(store, record);
        if (r == 0)
            r = gc_store_run_requests(store, NULL);
        gc_store_discard_queue(store);
        store->queue = rest;
    }
    gc_store_discard_queue(store);
    return r;
}

int gc_intent_clear(struct gc_store *store)
{
    store->has_intent = false;
    return store->driver->write_object_once(store, GC_INTENT_KEY, "", false);
}

static int copy_record(void *owner, const struct gc_store_request *request, const char *bytes,
                       size_t length)
{
    struct record_reader *reader = owner;

    (void)request;
    reader->exists = bytes != NULL;
    if (!bytes || length < HEADER_LENGTH || memcmp(bytes, reader->header, HEADER_LENGTH) != 0)
        return 0;
    reader->record = strndup(bytes, length);
    return reader->record ? 0 : err_set(reader->store->err, ENOMEM, "out of memory");
}

static int read_record(struct record_reader *reader, uint64_t pause_id)
{
    const struct gc_store_handlers handlers = {.owner = reader, .on_read = copy_record};
    const int r = gc_store_enqueue(reader->store, GC_STORE_READ, NULL, GC_INTENT_KEY);

    snprintf(reader->header, sizeof(reader->header), HEADER_FORMAT, pause_id);
    return r < 0 ? r : gc_store_run_requests(reader->store, &handlers);
}

int gc_intent_prepare_pause(struct gc_store *store, uint64_t *pause_id)
{
    struct record_reader reader = {.store = store};
    int r = read_record(&reader, *pause_id);

    free(reader.record);
    /* The test object shows whether the storage would accept a new object. */
    if (r == 0 && !reader.exists)
        r = store->driver->check_listing_consistency(store);
    if (r == 0 && !reader.exists && store->refuses_new_objects)
        *pause_id &= ~ALWAYS_RECORDED_BIT;
    return r;
}

int gc_intent_read(struct gc_store *store, uint64_t pause_id, char **ret_record)
{
    struct record_reader reader = {.store = store};
    const int r = read_record(&reader, pause_id);

    *ret_record = reader.record;
    if (r == 0 && !reader.exists && !(pause_id & ALWAYS_RECORDED_BIT))
        return err_set(
            store->err, ENOENT,
            "the bucket's quota left no room to record the interrupted deletions; see \"A full store\" in regha-gc(8)");
    return r;
}

/* Returns the start of the next line, or NULL if this line is invalid. */
static const char *parse_line(const char *line, char ret_key[GC_KEY_BYTES])
{
    char *space;
    const unsigned long length = strtoul(line, &space, 10);

    if (*space != ' ' || length >= GC_KEY_BYTES || strnlen(space + 1, length) < length ||
        space[1 + length] != '\n')
        return NULL;
    memcpy(ret_key, space + 1, length);
    ret_key[length] = '\0';
    const struct gc_parsed_key parsed = gc_key_parse(ret_key);
    return parsed.kind == GC_KEY_BLOB_DATA || parsed.repo_prefix_length > 0 ? space + length + 2
                                                                            : NULL;
}

int gc_intent_queue_deletions(struct gc_store *store, const char *record)
{
    const char *line = record + strnlen(record, HEADER_LENGTH);
    char key[GC_KEY_BYTES];
    int r = 0;

    while (r == 0 && *line != '\0') {
        line = parse_line(line, key);
        if (!line)
            return err_set(store->err, EPROTO, GC_INTENT_KEY " is damaged; see regha-gc(8)");
        r = gc_store_enqueue(store, GC_STORE_DELETE, NULL, "%s", key);
    }
    return r;
}
