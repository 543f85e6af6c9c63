/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that the collector reads from a store, and an order of another node. */
#include <assert.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/net/s3_response.h"
#include "supervisord/tools/admin/migration/gc_pause.h"
#include "supervisord/tools/gc/inventory/cache.h"
#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/removal/journal.h"
#include "supervisord/tools/gc/retention.h"
#include "supervisord/tools/gc/retention/keep_file.h"
#include "supervisord/tools/gc/untagged.h"
#include "supervisord/tools/store/page.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void check_digest(const char *digest)
{
    char copy[STORE_KEY_DIGEST_BYTES];

    assert(store_key_parse_digest(digest, strlen(digest), copy) && strcmp(copy, digest) == 0);
}

static void check_key(const char *string)
{
    const struct store_parsed_key key = store_key_parse(string);
    char subject[STORE_KEY_DIGEST_BYTES];

    assert(key.repo_prefix_length <= strlen(string));
    assert(key.tag_offset + key.tag_length <= strlen(string));
    if (store_key_parse_signature_tag(string + key.tag_offset, key.tag_length, subject))
        check_digest(subject);
    if (key.kind == STORE_KEY_OTHER)
        return;
    assert(!strstr(string, "/../"));
    if (key.kind == STORE_KEY_DIRECTORY) { /* printed inside a shell command */
        assert(!strpbrk(string, "'\"\\ \n"));
    } else if (key.kind != STORE_KEY_TAG_CURRENT_LINK) {
        check_digest(key.digest);
        assert(strstr(string, strchr(key.digest, ':') + 1));
    }
}

static int check_entry(void *owner, struct store_listing_entry *entry)
{
    (void)owner;
    assert(entry->written_ns >= 0 && strlen(entry->version_id) < sizeof(entry->version_id));
    assert(!entry->upload_id || strlen(entry->upload_id) - 1 < STORE_PAGE_UPLOAD_ID_BYTES - 1);
    check_key(entry->key);
    return 0;
}

static int check_reference(void *owner, const char *digest, enum store_reference_kind kind)
{
    bool *has_references = owner;

    assert(kind != STORE_REFERENCE_DIGEST_ALIAS);
    check_digest(digest);
    *has_references = true;
    return 0;
}

static int check_descriptor(void *owner, const struct store_descriptor *descriptor)
{
    (void)owner;
    check_digest(descriptor->digest);
    return 0;
}

static void check_intent(const char *record)
{
    struct store store = {.err = &(struct err){""}};

    (void)admin_migration_gc_pause_queue_deletions(&store, record);
    while (store.queue) {
        assert(!strstr(store.queue->key, "/../"));
        free(store_dequeue(&store));
    }
}

static void free_nothing(void *node)
{
    (void)node;
}

static void check_tag_record(struct gc_mark_state *mark, const char *bytes, size_t length)
{
    struct gc_tag_record record = {.mark = mark};

    (void)gc_tag_record_parse(&record, bytes, length);
    for (const struct gc_tag_entry *entry = record.entries; entry; entry = entry->next) {
        check_digest(entry->digest);
        assert(!strstr(entry->repository, "..") && !strchr(entry->tag, '/'));
        assert(entry->pushed_ns >= 0 && !gc_tag_record_find_tag(&record, entry));
    }
    tdestroy(record.tree, free_nothing);
}

static int check_journal_entry(void *owner, const struct gc_entry *entry)
{
    (void)owner;
    assert(!strstr(entry->key, "/../") && strncmp(entry->key, "regha/", 6) != 0);
    if (entry->kind != STORE_KEY_OTHER)
        check_digest(entry->digest);
    return 0;
}

static void check_journal(const char *bytes, size_t length)
{
    struct gc_entry last = {.next = NULL}, first = {.next = &last};

    (void)gc_journal_parse_record(bytes, length, check_journal_entry, NULL);
    (void)gc_journal_parse_state(&(struct gc_journal){.part_count = 1, .entries = &first}, bytes,
                                 length);
}

/* The graph has the manifest of the seed "manifest_cache". */
static void check_manifest_cache(const char *bytes, size_t length)
{
    struct store store = {.err = &(struct err){""}};
    struct gc_mark_state mark = {.store = &store, .arena = arena_new()};
    struct gc_blob *manifest = gc_graph_add_blob(
        &mark, "sha256:1111111111111111111111111111111111111111111111111111111111111111");

    assert(manifest);
    manifest->is_manifest = manifest->has_stored_data = true;
    (void)gc_inventory_cache_parse(&mark, bytes, length);
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next)
        check_digest(ref->blob->digest);
    gc_graph_fini(&mark);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    const char *raw = (const char *)bytes;
    char digest[STORE_KEY_DIGEST_BYTES], *text = strndup(raw, length);
    struct arena *arena = arena_new();
    struct store store = {.err = &(struct err){""}};
    struct gc_mark_state mark = {.store = &store, .arena = arena};
    struct store_page_cursor next;
    struct gc_storage_problem offender;
    struct gc_request order;
    bool has_references = false;

    assert(text && arena);
    check_key(text);
    check_intent(text);
    check_journal(raw, length);
    check_manifest_cache(raw, length);
    if (store_key_parse_digest(raw, length, digest))
        check_digest(digest);
    (void)store_page_parse(&(struct store_listing_page){raw, length, false}, check_entry, NULL,
                           &next);
    (void)store_page_parse(&(struct store_listing_page){raw, length, true}, check_entry, NULL,
                           &next);
    for (int has_parts = 0; has_parts <= 1; has_parts++)
        if (store_page_parse_multipart(&(struct store_multipart_page){raw, length, has_parts},
                                       check_entry, NULL, &next) == 0)
            assert(strlen(next.token) < sizeof(next.token) &&
                   strlen(next.upload_id) < sizeof(next.upload_id));
    const int r = store_manifest_parse(raw, length, check_reference, &has_references);
    assert(r == 0 || !has_references);
    assert(r == 0 || !store_manifest_is_schema1(raw, length));
    assert(r < 0 || store_manifest_list_descriptors(raw, length, check_descriptor, NULL) == 0);
    gc_retention_parse_file(&(struct gc_retention){.mark = &mark}, raw, length);
    gc_untagged_parse_timestamps(&mark, raw, length);
    check_tag_record(&mark, raw, length);
    (void)s3_response_has_code(text, s3_response_get_code(text).text);
    (void)gc_keep_file_parse(&mark, text, strlen(text));
    (void)wire_decode(&gc_message_storage_problem_layout, bytes, length, &offender,
                      sizeof(offender));
    (void)wire_decode(&gc_message_request_layout, bytes, length, &order, sizeof(order));
    arena_free(arena);
    free(text);
    return 0;
}
