/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/inventory/cache.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/gc/mark.h"

#define CACHE_KEY           "regha/gc-manifests"
#define HEADER              "regha-manifests 1\n"
#define CHECKSUM_LINE_BYTES DIGEST_TEXT_BYTES /* The newline takes the place of the NUL. */
#define LINE_BYTES          (STORE_KEY_DIGEST_BYTES + 64)
#define DIGEST_OFFSET       2
/* Reading fewer manifests takes under two seconds at the default gc.rate. */
#define MANIFESTS_MIN 1000

static const char reference_letters[] = {
    [STORE_REFERENCE_BLOB] = 'b',
    [STORE_REFERENCE_CHILD_MANIFEST] = 'c',
    [STORE_REFERENCE_OCI_SUBJECT] = 's',
};

static bool is_worthwhile(const struct gc_mark_state *mark)
{
    uint64_t count = 0;

    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        count += blob->is_manifest && blob->has_stored_data;
    return count >= MANIFESTS_MIN;
}

static const char *format_manifest_line(const struct gc_blob *manifest, char ret_line[LINE_BYTES])
{
    strbuf_format_message(ret_line, LINE_BYTES, "m %s %" PRIu64 " %" PRId64, manifest->digest,
                          manifest->size_bytes, manifest->data_written_ns);
    return ret_line;
}

/* Omits a manifest that might make the file too large to read. */
static void add_manifest(struct strbuf *text, const struct gc_blob *manifest)
{
    size_t length_max = text->length + LINE_BYTES + CHECKSUM_LINE_BYTES;
    char line[LINE_BYTES];

    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next)
        length_max += LINE_BYTES;
    if (length_max >= STORE_OBJECT_BYTES_MAX)
        return;
    strbuf_format(text, "%s\n", format_manifest_line(manifest, line));
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next)
        if (ref->kind != STORE_REFERENCE_DIGEST_ALIAS)
            strbuf_format(text, "%c %s\n", reference_letters[ref->kind], ref->blob->digest);
}

static int write_cache(const struct gc_mark_state *mark)
{
    char checksum[DIGEST_TEXT_BYTES], *buffer = malloc(STORE_OBJECT_BYTES_MAX);

    if (!buffer)
        return gc_graph_fail_no_memory(mark);
    struct strbuf text = strbuf_from_buffer(buffer, STORE_OBJECT_BYTES_MAX);
    strbuf_add(&text, HEADER);
    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        if (blob->content_state == GC_CONTENT_VALID_MANIFEST && blob->has_stored_data)
            add_manifest(&text, blob);
    digest_compute(text.data, text.length, checksum);
    strbuf_format(&text, "%s\n", checksum);
    const int r = mark->store->driver->write_object(mark->store, CACHE_KEY, text.data);
    free(buffer);
    return r;
}

void gc_inventory_cache_save(const struct gc_mark_state *mark)
{
    if (is_worthwhile(mark) && write_cache(mark) < 0)
        fprintf(stderr, "the cache for usage and images was not updated: %s\n",
                mark->store->err->text);
}

/* Returns the manifest that the next lines complete, or NULL if they must be skipped. */
static struct gc_blob *begin_manifest(struct gc_mark_state *mark, const char *digest,
                                      const char *line)
{
    struct gc_blob *blob = gc_graph_find_blob(mark, digest);
    char expected[LINE_BYTES];

    if (!blob || !blob->is_manifest || !blob->has_stored_data ||
        blob->content_state != GC_CONTENT_UNREAD ||
        strcmp(line, format_manifest_line(blob, expected)) != 0)
        return NULL;
    blob->content_state = GC_CONTENT_VALID_MANIFEST;
    mark->manifest_count++;
    return blob;
}

static int parse_line(struct gc_mark_state *mark, const char *line, struct gc_blob **manifest)
{
    const char *letter = memchr(reference_letters, line[0], sizeof(reference_letters));
    char digest[STORE_KEY_DIGEST_BYTES];

    if (strlen(line) < DIGEST_OFFSET ||
        !store_key_parse_digest(line + DIGEST_OFFSET, strcspn(line + DIGEST_OFFSET, " "), digest))
        *manifest = NULL;
    else if (!letter)
        *manifest = begin_manifest(mark, digest, line);
    else if (*manifest)
        return gc_mark_add_known_reference(mark, *manifest, digest,
                                           (enum store_reference_kind)(letter - reference_letters));
    return 0;
}

int gc_inventory_cache_parse(struct gc_mark_state *mark, const char *bytes, size_t length)
{
    const char *const end = bytes + length;
    struct gc_blob *manifest = NULL;
    int r = 0;

    while (r == 0) {
        const char *newline = memchr(bytes, '\n', (size_t)(end - bytes));
        char line[LINE_BYTES] = "";

        if (!newline)
            break;
        if (newline - bytes < LINE_BYTES)
            memcpy(line, bytes, (size_t)(newline - bytes));
        r = parse_line(mark, line, &manifest);
        bytes = newline + 1;
    }
    return r;
}

static bool is_intact(const char *bytes, size_t length)
{
    char checksum[DIGEST_TEXT_BYTES];

    if (length < strlen(HEADER) + CHECKSUM_LINE_BYTES || memcmp(bytes, HEADER, strlen(HEADER)) != 0)
        return false;
    digest_compute(bytes, length - CHECKSUM_LINE_BYTES, checksum);
    return memcmp(bytes + length - CHECKSUM_LINE_BYTES, checksum, strlen(checksum)) == 0;
}

static int handle_content(void *owner, const struct store_request *request, const char *bytes,
                          size_t length)
{
    (void)request;
    if (!bytes || !is_intact(bytes, length))
        return 0;
    return gc_inventory_cache_parse(owner, bytes + strlen(HEADER),
                                    length - strlen(HEADER) - CHECKSUM_LINE_BYTES);
}

static int handle_read_error(void *owner, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    (void)owner;
    fprintf(stderr, "the cache %s cannot be read: %s\n", request->key, failure->reason);
    return 0;
}

int gc_inventory_cache_load(struct gc_mark_state *mark)
{
    const struct store_handlers handlers = {
        .owner = mark, .on_read = handle_content, .on_read_error = handle_read_error};

    return is_worthwhile(mark) ? store_run_request(mark->store, STORE_READ, CACHE_KEY, &handlers)
                               : 0;
}
