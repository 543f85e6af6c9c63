/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/journal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/mark.h"

#define OWN_DIR       "regha/"
#define RECORD_DIR    OWN_DIR "gc-deleted/"
#define STATE_DIR     OWN_DIR "gc-journal/"
#define RECORD_HEADER "regha-gc-deleted 1\n"
#define STATE_HEADER  "regha-gc-journal 1 "
#define NO_DIGEST     "-"
#define START_DIGITS  19
#define PART_BYTES    (4 * 1024 * 1024) /* The entry that exceeds this size ends a part. */
#define PARTS_MAX     100000

struct cursor {
    const char *bytes, *end;
};

static bool skip_text(struct cursor *cursor, const char *text)
{
    if ((size_t)(cursor->end - cursor->bytes) < strlen(text) ||
        memcmp(cursor->bytes, text, strlen(text)) != 0)
        return false;
    cursor->bytes += strlen(text);
    return true;
}

/* Reads a decimal number of at most `max`, and the text that must follow it. */
static bool read_number(struct cursor *cursor, uint64_t max, const char *separator,
                        uint64_t *ret_number)
{
    const char *start = cursor->bytes;

    *ret_number = 0;
    for (; cursor->bytes < cursor->end && *cursor->bytes >= '0' && *cursor->bytes <= '9';
         cursor->bytes++)
        if (ckd_mul(ret_number, *ret_number, 10) ||
            ckd_add(ret_number, *ret_number, *cursor->bytes - '0'))
            return false;
    return cursor->bytes > start && *ret_number <= max && skip_text(cursor, separator);
}

static bool read_digest(struct cursor *cursor, char ret_digest[STORE_KEY_DIGEST_BYTES])
{
    const char *start = cursor->bytes, *space = memchr(start, ' ', (size_t)(cursor->end - start));

    ret_digest[0] = '\0';
    if (skip_text(cursor, NO_DIGEST " "))
        return true;
    cursor->bytes = space ? space + 1 : cursor->end;
    return space && store_key_parse_digest(start, (size_t)(space - start), ret_digest);
}

/* Accepts only the registry's own keys, because a collector deletes and writes what a record lists. */
static bool is_valid_entry(const struct gc_entry *entry, const struct store_parsed_key *parsed)
{
    if (parsed->kind == STORE_KEY_BLOB_DATA)
        return strcmp(entry->digest, parsed->digest) == 0;
    if (parsed->repo_prefix_length == 0 || parsed->kind == STORE_KEY_DIRECTORY)
        return false;
    if (parsed->kind != STORE_KEY_OTHER)
        return entry->digest[0] != '\0';
    return entry->round == GC_ENTRY_NO_ROUND && entry->digest[0] == '\0' &&
           strcmp(entry->key + parsed->repo_prefix_length, STORE_KEY_LAYERS_DIR) == 0;
}

static int parse_entry(struct cursor *cursor, gc_journal_entry_callback *callback, void *owner)
{
    char key[STORE_KEY_BYTES], digest[STORE_KEY_DIGEST_BYTES];
    struct gc_entry entry = {.key = key, .digest = digest};
    uint64_t round, key_length, text_length;

    if (!read_number(cursor, GC_ENTRY_NO_ROUND, " ", &round) ||
        !read_number(cursor, UINT64_MAX, " ", &entry.stamp) || !read_digest(cursor, digest) ||
        !read_number(cursor, sizeof(key) - 1, " ", &key_length) ||
        !read_number(cursor, GC_JOURNAL_TEXT_BYTES_MAX, "\n", &text_length) ||
        (uint64_t)(cursor->end - cursor->bytes) < key_length + text_length ||
        memchr(cursor->bytes, '\0', key_length + text_length))
        return -EBADMSG;
    memcpy(key, cursor->bytes, key_length);
    key[key_length] = '\0';
    CLEANUP(cleanup_free_string)
    char *text = strndup(cursor->bytes + key_length, text_length);
    const struct store_parsed_key parsed = store_key_parse(key);
    cursor->bytes += key_length + text_length;
    entry.text = text;
    entry.round = (uint8_t)round;
    entry.kind = (uint8_t)parsed.kind;
    if (!skip_text(cursor, "\n") || !is_valid_entry(&entry, &parsed))
        return -EBADMSG;
    return text ? callback(owner, &entry) : -ENOMEM;
}

int gc_journal_parse_record(const char *bytes, size_t length, gc_journal_entry_callback *callback,
                            void *owner)
{
    struct cursor cursor = {bytes, bytes + length};
    int r = skip_text(&cursor, RECORD_HEADER) ? 0 : -EBADMSG;

    while (r == 0 && cursor.bytes < cursor.end)
        r = parse_entry(&cursor, callback, owner);
    return r;
}

int gc_journal_parse_state(struct gc_journal *journal, const char *bytes, size_t length)
{
    struct cursor cursor = {bytes, bytes + length};
    struct gc_entry *entry = journal->entries;
    uint64_t round, part_count, position = 0, revived_position;

    if (!skip_text(&cursor, STATE_HEADER) ||
        !read_number(&cursor, GC_ENTRY_NO_ROUND - 1, " ", &round) ||
        !read_number(&cursor, PARTS_MAX, "\n", &part_count) || part_count != journal->part_count)
        return -EBADMSG;
    journal->round = (unsigned)round;
    while (cursor.bytes < cursor.end) {
        if (!read_number(&cursor, UINT64_MAX, "\n", &revived_position))
            return -EBADMSG;
        for (; entry && position < revived_position; position++)
            entry = entry->next;
        if (!entry || position != revived_position)
            return -EBADMSG;
        entry->is_revived = true;
    }
    return 0;
}

int gc_journal_append(const struct gc_mark_state *mark, struct gc_journal *journal,
                      const struct gc_entry *entry)
{
    struct gc_entry *copy = gc_graph_allocate(mark, sizeof(*copy));

    if (!copy || !entry->key || !entry->digest)
        return gc_graph_fail_no_memory(mark);
    *copy = *entry;
    copy->next = NULL;
    copy->kind = (uint8_t)store_key_parse(copy->key).kind;
    *(journal->entries ? &journal->last_entry->next : &journal->entries) = copy;
    journal->last_entry = copy;
    return 0;
}

int gc_journal_append_data(const struct gc_mark_state *mark, struct gc_journal *journal,
                           struct gc_blob *blob, unsigned round)
{
    const char *hex = blob->digest + strlen(STORE_KEY_SHA256_PREFIX);
    char key[STORE_KEY_BYTES];

    snprintf(key, sizeof(key), STORE_KEY_BLOBS_DIR "sha256/%.2s/%.64s/data", hex, hex);
    return gc_journal_append(mark, journal,
                             &(struct gc_entry){.key = arena_strdup(mark->arena, key),
                                                .digest = blob->digest,
                                                .stamp = (uint64_t)blob->data_written_ns,
                                                .round = (uint8_t)round,
                                                .blob = blob});
}

struct lister {
    struct gc_mark_state *mark;
    struct gc_journal_listing *listing;
};

/* Returns the journal with the ID at the start of `name`, which it creates if necessary. */
static struct gc_journal *add_journal(const struct lister *lister, const char *name,
                                      uint64_t start_ns)
{
    struct gc_journal *journal = lister->listing->journals;

    while (journal && strncmp(journal->id, name, GC_JOURNAL_ID_BYTES - 1) != 0)
        journal = journal->next;
    if (journal || !(journal = gc_graph_allocate(lister->mark, sizeof(*journal))))
        return journal;
    memcpy(journal->id, name, GC_JOURNAL_ID_BYTES - 1);
    journal->start_ns = (int64_t)start_ns;
    journal->next = lister->listing->journals;
    lister->listing->journals = journal;
    return journal;
}

/* Ignores a file that is named like neither a state nor a part of a record. */
static int record_file(const struct lister *lister, const char *name, bool is_state,
                       int64_t written_ns)
{
    struct cursor cursor = {name, name + strlen(name)};
    uint64_t start_ns, part = 0;

    if (!read_number(&cursor, INT64_MAX, "-", &start_ns) ||
        cursor.bytes != name + START_DIGITS + 1 || strspn(cursor.bytes, "0123456789abcdef") != 8)
        return 0;
    cursor.bytes += 8;
    const bool has_valid_suffix =
        is_state || (skip_text(&cursor, ".") && read_number(&cursor, PARTS_MAX - 1, "", &part));
    if (!has_valid_suffix || cursor.bytes != cursor.end)
        return 0;
    struct gc_journal *journal = add_journal(lister, name, start_ns);
    if (!journal)
        return gc_graph_fail_no_memory(lister->mark);
    journal->has_state |= is_state;
    if (!is_state) {
        journal->part_count = MAX(journal->part_count, (unsigned)part + 1);
        journal->written_ns = MAX(journal->written_ns, written_ns);
    }
    return 0;
}

static int record_copy(const struct lister *lister, const char *name, uint64_t size_bytes)
{
    char text[STORE_KEY_DIGEST_BYTES], digest[STORE_KEY_DIGEST_BYTES];

    if (strbuf_format_exact(text, sizeof(text), STORE_KEY_SHA256_PREFIX "%s", name) < 0 ||
        !store_key_parse_digest(text, strlen(text), digest))
        return 0;
    struct gc_blob *blob = gc_graph_add_blob(lister->mark, digest);
    if (!blob)
        return gc_graph_fail_no_memory(lister->mark);
    if (!blob->has_stored_data)
        blob->size_bytes = size_bytes;
    return gc_journal_append_data(lister->mark, &lister->listing->trash, blob, 0);
}

static int handle_listing_entry(void *owner, const struct store_request *request,
                                const struct store_listing_entry *entry)
{
    const char *name = entry->key + strlen(request->key);

    if (strcmp(request->key, GC_JOURNAL_TRASH_DIR) == 0)
        return record_copy(owner, name, entry->size_bytes);
    return record_file(owner, name, strcmp(request->key, STATE_DIR) == 0, entry->written_ns);
}

static int handle_lookup(void *owner, const struct store_request *request, const char *bytes,
                         size_t length)
{
    (void)request;
    (void)length;
    *(bool *)owner = bytes != NULL;
    return 0;
}

static int look_up(struct store *store, const char *key, bool *ret_exists)
{
    const struct store_handlers handlers = {.owner = ret_exists, .on_read = handle_lookup};

    return store_run_request(store, STORE_READ_FIRST_BYTES, key, &handlers);
}

/* A Garage node that was down still lists the states and copies that were deleted meanwhile. */
static int drop_deleted_files(struct store *store, struct gc_journal_listing *listing)
{
    char key[STORE_KEY_BYTES];
    int r = 0;

    for (struct gc_journal *each = listing->journals; each && r == 0; each = each->next) {
        snprintf(key, sizeof(key), STATE_DIR "%s", each->id);
        r = each->has_state ? look_up(store, key, &each->has_state) : 0;
    }
    for (struct gc_entry **slot = &listing->trash.entries; *slot && r == 0;) {
        bool exists = true;

        gc_journal_format_trash_key((*slot)->blob, key);
        r = store->kind->failed_writes_may_persist ? look_up(store, key, &exists) : 0;
        if (exists)
            slot = &(*slot)->next;
        else
            *slot = (*slot)->next;
    }
    return r;
}

int gc_journal_list(struct gc_mark_state *mark, struct gc_journal_listing *ret_listing)
{
    static const char *const directories[] = {RECORD_DIR, STATE_DIR, GC_JOURNAL_TRASH_DIR};
    struct lister lister = {mark, ret_listing};
    const struct store_handlers handlers = {.owner = &lister, .on_entry = handle_listing_entry};
    int r = 0;

    *ret_listing = (struct gc_journal_listing){.trash.deletes_layer_data = true};
    for (size_t i = 0; i < ARRAY_SIZE(directories) && r == 0; i++)
        r = store_enqueue(mark->store, STORE_LIST_RECURSIVE, NULL, "%s", directories[i]);
    if (r == 0)
        r = store_run_requests(mark->store, &handlers);
    return r < 0 ? r : drop_deleted_files(mark->store, ret_listing);
}

bool gc_journal_has_unfinished_removal(const struct gc_journal_listing *listing)
{
    for (const struct gc_journal *journal = listing->journals; journal; journal = journal->next)
        if (journal->has_state)
            return true;
    return listing->trash.entries != NULL;
}

bool gc_journal_is_expired(const struct gc_journal *journal, int64_t keep_deleted_ns,
                           int64_t now_ns)
{
    return keep_deleted_ns == 0 || now_ns - journal->written_ns >= keep_deleted_ns;
}

struct reader {
    struct store *store;
    const struct gc_journal *journal;
    gc_journal_entry_callback *callback;
    void *owner;
};

static int describe_error(struct store *store, const char *key, int result)
{
    if (result == -ENOMEM)
        return err_set(store->err, ENOMEM, "out of memory");
    return result == -EBADMSG
               ? err_set(store->err, EBADMSG,
                         "%s is damaged or from a newer release; see FILES in regha-gc(8)", key)
               : result;
}

/* A missing part was deleted by a collector that runs meanwhile, or that was interrupted. */
static int handle_part(void *owner, const struct store_request *request, const char *bytes,
                       size_t length)
{
    const struct reader *reader = owner;

    if (!bytes)
        return reader->journal->has_state ? describe_error(reader->store, request->key, -EBADMSG)
                                          : 0;
    return describe_error(reader->store, request->key,
                          gc_journal_parse_record(bytes, length, reader->callback, reader->owner));
}

int gc_journal_read(struct store *store, const struct gc_journal *journal,
                    gc_journal_entry_callback *callback, void *owner)
{
    struct reader reader = {store, journal, callback, owner};
    const struct store_handlers handlers = {.owner = &reader, .on_read = handle_part};
    int r = 0;

    /* One part at a time, which keeps the order of the entries and bounds the memory. */
    for (unsigned part = 0; part < journal->part_count && r == 0; part++) {
        r = store_enqueue(store, STORE_READ, NULL, RECORD_DIR "%s.%u", journal->id, part);
        r = r < 0 ? r : store_run_requests(store, &handlers);
    }
    return r;
}

struct loader {
    struct gc_mark_state *mark;
    struct gc_journal *journal;
};

/* Adds what the collector has already deleted to the graph, so that it can be restored. */
static int load_entry(void *owner, const struct gc_entry *stored)
{
    const struct loader *loader = owner;
    struct gc_mark_state *mark = loader->mark;
    struct gc_entry entry = *stored;
    int r = 0;

    entry.key = arena_strdup(mark->arena, stored->key);
    entry.text = arena_strdup(mark->arena, stored->text);
    entry.blob = entry.kind == STORE_KEY_OTHER ? NULL : gc_graph_add_blob(mark, stored->digest);
    entry.digest = entry.blob ? entry.blob->digest : "";
    if (entry.kind != STORE_KEY_BLOB_DATA)
        entry.repository = gc_graph_add_repository(mark, stored->key,
                                                   store_key_parse(stored->key).repo_prefix_length);
    if (!entry.text || (entry.kind != STORE_KEY_OTHER && !entry.blob) ||
        (entry.kind != STORE_KEY_BLOB_DATA && !entry.repository))
        return gc_graph_fail_no_memory(mark);
    if (entry.kind == STORE_KEY_BLOB_DATA && entry.text[0] != '\0')
        r = gc_mark_add_known_manifest(mark, entry.blob, entry.text);
    else if (entry.kind != STORE_KEY_BLOB_DATA && entry.kind != STORE_KEY_OTHER)
        r = gc_mark_add_known_link(mark, stored->key, entry.blob, &entry.link);
    return r < 0 ? r : gc_journal_append(mark, loader->journal, &entry);
}

static int handle_state(void *owner, const struct store_request *request, const char *bytes,
                        size_t length)
{
    const struct loader *loader = owner;

    return bytes ? describe_error(loader->mark->store, request->key,
                                  gc_journal_parse_state(loader->journal, bytes, length))
                 : 0;
}

int gc_journal_load(struct gc_mark_state *mark, struct gc_journal *journal)
{
    struct loader loader = {mark, journal};
    const struct store_handlers handlers = {.owner = &loader, .on_read = handle_state};
    int r = gc_journal_read(mark->store, journal, load_entry, &loader);

    if (r == 0)
        r = store_enqueue(mark->store, STORE_READ, NULL, STATE_DIR "%s", journal->id);
    if (r == 0)
        r = store_run_requests(mark->store, &handlers);
    return r < 0 ? r : gc_mark_read_manifests(mark);
}

/* Closes `out`, which is NULL or a stream from open_memstream() for `*content`, and writes that. */
static int write_stream(struct store *store, const char *key, FILE *out, char **content)
{
    const bool has_failed = !out || ferror(out);

    if ((out && fclose(out) != 0) || has_failed)
        return err_set(store->err, ENOMEM, "out of memory");
    const int r = store_enqueue_write(store, key, *content);
    return r < 0 ? r : store_run_requests(store, NULL);
}

/* Writes the next part, and advances `*cursor` past its entries. */
static int save_part(struct store *store, struct gc_journal *journal,
                     const struct gc_entry **cursor)
{
    char key[STORE_KEY_BYTES];
    size_t length;
    CLEANUP(cleanup_free_string)
    char *content = NULL;
    FILE *out = open_memstream(&content, &length);

    if (out)
        fputs(RECORD_HEADER, out);
    for (; out && *cursor && ftell(out) < PART_BYTES; *cursor = (*cursor)->next) {
        const struct gc_entry *entry = *cursor;
        const char *text = entry->text ? entry->text : "";

        fprintf(out, "%u %" PRIu64 " %s %zu %zu\n%s%s\n", entry->round, entry->stamp,
                entry->blob ? entry->digest : NO_DIGEST, strlen(entry->key), strlen(text),
                entry->key, text);
    }
    snprintf(key, sizeof(key), RECORD_DIR "%s.%u", journal->id, journal->part_count);
    const int r = write_stream(store, key, out, &content);
    journal->part_count += r == 0;
    return r;
}

int gc_journal_save_record(struct store *store, struct gc_journal *journal)
{
    struct strbuf id = strbuf_from_buffer(journal->id, sizeof(journal->id));
    int r = 0;

    strbuf_format(&id, "%0*" PRId64 "-%08x", START_DIGITS, journal->start_ns, randombytes_random());
    for (const struct gc_entry *cursor = journal->entries; cursor && r == 0;)
        r = save_part(store, journal, &cursor);
    if (!store_is_out_of_space(r))
        return r;
    const int delete_result = gc_journal_delete_record(store, journal);
    return delete_result < 0 ? delete_result : r;
}

int gc_journal_save_state(struct store *store, struct gc_journal *journal)
{
    char key[STORE_KEY_BYTES];
    size_t length, position = 0;

    if (journal->part_count == 0)
        return 0;
    CLEANUP(cleanup_free_string)
    char *content = NULL;
    FILE *out = open_memstream(&content, &length);
    if (out)
        fprintf(out, STATE_HEADER "%u %u\n", journal->round, journal->part_count);
    for (const struct gc_entry *entry = journal->entries; entry && out;
         entry = entry->next, position++)
        if (entry->is_revived)
            fprintf(out, "%zu\n", position);
    snprintf(key, sizeof(key), STATE_DIR "%s", journal->id);
    const int r = write_stream(store, key, out, &content);
    journal->has_state |= r == 0;
    return r;
}

static int run_deletions(struct store *store, const char *directory)
{
    const int r = store_run_requests(store, NULL);

    return r < 0 ? r : store_purge_versions(store, directory);
}

int gc_journal_delete_state(struct store *store, struct gc_journal *journal)
{
    if (!journal->has_state)
        return 0;
    const int r = store_enqueue(store, STORE_DELETE, NULL, STATE_DIR "%s", journal->id);
    journal->has_state = false;
    return r < 0 ? r : run_deletions(store, STATE_DIR);
}

int gc_journal_delete_record(struct store *store, struct gc_journal *journal)
{
    int r = 0;

    if (journal->part_count == 0)
        return 0;
    while (journal->part_count > 0 && r == 0)
        r = store_enqueue(store, STORE_DELETE, NULL, RECORD_DIR "%s.%u", journal->id,
                          --journal->part_count);
    return r < 0 ? r : run_deletions(store, RECORD_DIR);
}

void gc_journal_format_trash_key(const struct gc_blob *blob, char ret_key[STORE_KEY_BYTES])
{
    snprintf(ret_key, STORE_KEY_BYTES, GC_JOURNAL_TRASH_DIR "%.64s",
             blob->digest + strlen(STORE_KEY_SHA256_PREFIX));
}

int gc_journal_delete_copies(struct store *store, const struct gc_journal *journal)
{
    char key[STORE_KEY_BYTES];
    int r = 0;

    for (const struct gc_entry *entry = journal->entries; entry && r == 0; entry = entry->next) {
        gc_journal_format_trash_key(entry->blob, key);
        r = store_enqueue(store, STORE_DELETE, NULL, "%s", key);
    }
    return r < 0 ? r : run_deletions(store, GC_JOURNAL_TRASH_DIR);
}
