/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_untagged.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY        "regha/gc-untagged"
#define DIGITS     19
#define LINE_BYTES (DIGEST_TEXT_BYTES + 2 * (DIGITS + 1))

void gc_untagged_parse(const struct gc_mark *mark, const char *bytes, size_t length_bytes)
{
    for (size_t at = 0; at + LINE_BYTES <= length_bytes; at += LINE_BYTES) {
        char line[LINE_BYTES + 1] = "", digest[DIGEST_TEXT_BYTES], written[DIGITS + 1],
                               since[DIGITS + 1];

        memcpy(line, bytes + at, LINE_BYTES);
        if (sscanf(line, "%64[0-9a-f] %19[0-9] %19[0-9]", digest, written, since) != 3)
            return;
        struct gc_blob *blob = gc_mark_find(mark, digest);
        const int64_t since_ns = strtoll(since, NULL, 10);
        if (blob && blob->written_ns == strtoll(written, NULL, 10) && since_ns >= blob->written_ns)
            blob->untagged_ns = since_ns;
    }
}

static int handle_read(void *owner, const struct gc_store_request *request, const char *bytes,
                       size_t length_bytes)
{
    (void)request;
    if (bytes)
        gc_untagged_parse(owner, bytes, length_bytes);
    return 0;
}

int gc_untagged_load(struct gc_mark *mark)
{
    const int failed = gc_store_add(mark->store, GC_STORE_READ, NULL, KEY);

    return failed < 0
               ? failed
               : gc_store_run(mark->store, &(struct gc_store_handlers){mark, NULL, handle_read});
}

static void write_lines(const struct gc_mark *mark, int64_t now_ns, FILE *out)
{
    size_t room = GC_STORE_BODY_BYTES / LINE_BYTES;

    for (const struct gc_blob *blob = mark->blobs; blob && room > 0; blob = blob->next) {
        const int64_t since_ns = blob->untagged_ns > 0 ? blob->untagged_ns : now_ns;

        if (!blob->is_untagged)
            continue;
        fprintf(out, "%s %019lld %019lld\n", blob->digest, (long long)blob->written_ns,
                (long long)(since_ns > blob->written_ns ? since_ns : blob->written_ns));
        room--;
    }
}

int gc_untagged_save(const struct gc_mark *mark)
{
    struct gc_store *store = mark->store;
    char *text = NULL;
    size_t length;
    int64_t now_ns;
    int failed = store->driver->clock(store, &now_ns);

    if (failed < 0)
        return failed;
    FILE *out = open_memstream(&text, &length);
    if (out)
        write_lines(mark, now_ns, out);
    if (!out || fclose(out) != 0)
        failed = err_set(store->err, ENOMEM, "out of memory");
    else
        failed = store->driver->write(store, KEY, text);
    free(text);
    /* A full disk is the time to collect. The former lines go, for a tag may have ended some. */
    if (failed == -ENOSPC || failed == -EDQUOT)
        failed = store->driver->write(store, KEY, "");
    return failed;
}
