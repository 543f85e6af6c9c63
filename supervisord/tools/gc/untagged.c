/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/untagged.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

#define UNTAGGED_TIMESTAMPS_FILE_KEY "regha/gc-untagged"
#define TIMESTAMP_DIGITS             19
#define TIMESTAMP_LINE_BYTES         (DIGEST_TEXT_BYTES + 2 * (TIMESTAMP_DIGITS + 1))

int gc_untagged_parse_timestamps(void *mark, const char *bytes, size_t length)
{
    for (size_t i = 0; i + TIMESTAMP_LINE_BYTES <= length; i += TIMESTAMP_LINE_BYTES) {
        char line[TIMESTAMP_LINE_BYTES + 1] = "",
                                         digest[STORE_KEY_DIGEST_BYTES] = STORE_KEY_SHA256_PREFIX;
        char write_time_text[TIMESTAMP_DIGITS + 1], untagged_since_text[TIMESTAMP_DIGITS + 1];

        memcpy(line, bytes + i, TIMESTAMP_LINE_BYTES);
        if (sscanf(line, "%64[0-9a-f] %19[0-9] %19[0-9]", digest + strlen(STORE_KEY_SHA256_PREFIX),
                   write_time_text, untagged_since_text) != 3)
            break;
        struct gc_blob *blob = gc_graph_find_blob(mark, digest);
        const int64_t untagged_since_ns = strtoll(untagged_since_text, NULL, 10);
        if (blob && blob->written_ns == strtoll(write_time_text, NULL, 10) &&
            untagged_since_ns >= blob->written_ns)
            blob->untagged_since_ns = untagged_since_ns;
    }
    return 0;
}

int gc_untagged_load_timestamps(struct gc_mark_state *mark)
{
    return store_read_file(mark->store, UNTAGGED_TIMESTAMPS_FILE_KEY, gc_untagged_parse_timestamps,
                           mark);
}

struct snapshot {
    const struct gc_mark_state *mark;
    int64_t now_ns;
};

static void write_untagged_times(const void *owner, FILE *out)
{
    const struct snapshot *snapshot = owner;
    size_t lines_left = STORE_OBJECT_BYTES_MAX / TIMESTAMP_LINE_BYTES;

    for (const struct gc_blob *blob = snapshot->mark->graph.blobs; blob && lines_left > 0;
         blob = blob->next) {
        const int64_t untagged_since_ns =
            blob->untagged_since_ns > 0 ? blob->untagged_since_ns : snapshot->now_ns;

        if (!blob->is_untagged || !store_key_is_sha256(blob->digest))
            continue;
        fprintf(out, "%s %019lld %019lld\n", blob->digest + strlen(STORE_KEY_SHA256_PREFIX),
                (long long)blob->written_ns, (long long)MAX(untagged_since_ns, blob->written_ns));
        lines_left--;
    }
}

/* Deletes the file that could not be rewritten if it lists a manifest that has a tag again. */
static int delete_file_if_outdated(const struct gc_mark_state *mark)
{
    const struct gc_blob *blob = mark->graph.blobs;

    while (blob && (blob->untagged_since_ns == 0 || blob->is_untagged))
        blob = blob->next;
    if (!blob)
        return 0;
    return store_run_request(mark->store, STORE_DELETE, UNTAGGED_TIMESTAMPS_FILE_KEY, NULL);
}

int gc_untagged_save_timestamps(const struct gc_mark_state *mark)
{
    struct snapshot snapshot = {.mark = mark};
    int r = mark->store->driver->read_clock(mark->store, &snapshot.now_ns);

    if (r == 0)
        r = store_write_file(mark->store, UNTAGGED_TIMESTAMPS_FILE_KEY, write_untagged_times,
                             &snapshot);
    return store_is_out_of_space(r) ? delete_file_if_outdated(mark) : r;
}
