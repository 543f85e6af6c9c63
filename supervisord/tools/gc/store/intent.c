/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/store/intent.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADER_FORMAT "%016" PRIx64 "\n"
#define HEADER_LENGTH 17

struct record_reader {
    struct gc_store *store;
    char header[HEADER_LENGTH + 1];
    char *record;
};

static void format_record(struct gc_store *store, FILE *out)
{
    fprintf(out, HEADER_FORMAT, store->intent_pause_id);
    for (struct gc_store_request *request = store->queue; request; request = request->next) {
        fprintf(out, "%zu %s\n", strlen(request->key), request->key);
        request->is_in_intent = true;
    }
}

static int record_queue(struct gc_store *store)
{
    char *record = NULL;
    size_t length;
    FILE *out = open_memstream(&record, &length);

    if (out)
        format_record(store, out);
    const int r = !out || fclose(out) != 0
                      ? err_set(store->err, ENOMEM, "out of memory")
                      : store->driver->write_object_once(store, GC_INTENT_KEY, record);
    free(record);
    store->has_intent |= r == 0;
    return r;
}

int gc_intent_run_deletions(struct gc_store *store)
{
    const int r = store->intent_pause_id != 0 && store->queue ? record_queue(store) : 0;

    if (r == 0)
        return gc_store_run_requests(store, NULL);
    gc_store_discard_queue(store);
    return r;
}

int gc_intent_clear(struct gc_store *store)
{
    store->has_intent = false;
    return store->driver->write_object_once(store, GC_INTENT_KEY, "");
}

static int copy_record(void *owner, const struct gc_store_request *request, const char *bytes,
                       size_t length)
{
    struct record_reader *reader = owner;

    (void)request;
    if (!bytes || length < HEADER_LENGTH || memcmp(bytes, reader->header, HEADER_LENGTH) != 0)
        return 0;
    reader->record = strndup(bytes, length);
    return reader->record ? 0 : err_set(reader->store->err, ENOMEM, "out of memory");
}

int gc_intent_read(struct gc_store *store, uint64_t pause_id, char **ret_record)
{
    struct record_reader reader = {.store = store};
    int r = gc_store_enqueue(store, GC_STORE_READ, NULL, GC_INTENT_KEY);

    snprintf(reader.header, sizeof(reader.header), HEADER_FORMAT, pause_id);
    if (r == 0)
        r = gc_store_run_requests(
            store, &(struct gc_store_handlers){.owner = &reader, .on_read = copy_record});
    *ret_record = reader.record;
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
