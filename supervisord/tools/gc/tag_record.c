/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/tag_record.h"

#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

#define RECORD_KEY     "regha/gc-tags"
#define BACKUP_KEY     "regha/gc-tags-restored"
#define FORMAT_NAME    "regha-tags "
#define HEADER         FORMAT_NAME "1\n"
#define LINE_BYTES_MAX (2 * STORE_KEY_BYTES)
/* Entries of deleted images fill up to this size, so that a restore of an old backup finds them. */
#define HISTORY_BYTES_MAX (4 * 1024 * 1024)

static int compare_names(const void *a, const void *b)
{
    const struct gc_tag_entry *left = a, *right = b;
    int order = strcmp(left->repository, right->repository);

    if (order == 0)
        order = strcmp(left->tag, right->tag);
    return order != 0 ? order : strcmp(left->digest, right->digest);
}

static struct gc_tag_entry *add_entry(struct gc_tag_record *record,
                                      const struct gc_tag_entry *model)
{
    struct arena *arena = record->mark->arena;
    struct gc_tag_entry *entry = gc_graph_allocate(record->mark, sizeof(*entry));

    if (!entry)
        return NULL;
    *entry = *model;
    if (!(entry->repository = arena_strdup(arena, model->repository)) ||
        !(entry->tag = arena_strdup(arena, model->tag)) ||
        !(entry->digest = arena_strdup(arena, model->digest)))
        return NULL;
    entry->next = record->entries;
    record->entries = entry;
    record->entry_count++;
    return entry;
}

static bool has_valid_names(const struct gc_tag_entry *entry)
{
    char digest[STORE_KEY_DIGEST_BYTES];

    return store_key_is_valid_name(entry->repository, entry->tag) &&
           store_key_parse_digest(entry->digest, strlen(entry->digest), digest);
}

/* The entry's strings point into `line`. */
static bool parse_line(char *line, struct gc_tag_entry *entry)
{
    int64_t *const times[] = {&entry->pushed_ns, &entry->ended_ns, &entry->returned_ns,
                              &entry->link_written_ns, &entry->data_written_ns};

    entry->repository = strsep(&line, "\t");
    entry->tag = strsep(&line, "\t");
    entry->digest = strsep(&line, "\t");
    const char *state = strsep(&line, "\t");
    for (size_t i = 0; i < ARRAY_SIZE(times); i++) {
        const char *number = strsep(&line, "\t");

        if (!number || number[0] == '\0' || number[strspn(number, "0123456789")] != '\0')
            return false;
        *times[i] = strtoll(number, NULL, 10);
    }
    entry->is_removed_on_request = line && strcmp(strsep(&line, "\t"), "request") == 0;
    entry->state = (uint8_t)state[0];
    return strlen(state) == 1 && strchr(entry->ended_ns == 0 ? "CR" : "EDO", state[0]) &&
           has_valid_names(entry);
}

static void merge_restore(struct gc_tag_entry *entry, const struct gc_tag_entry *restored)
{
    if (restored->state != GC_TAG_RESTORED || restored->link_written_ns <= entry->link_written_ns)
        return;
    entry->state = GC_TAG_RESTORED;
    entry->pushed_ns = MAX(entry->pushed_ns, restored->pushed_ns);
    entry->ended_ns = entry->data_written_ns = 0;
    entry->returned_ns = entry->link_written_ns = restored->link_written_ns;
}

int gc_tag_record_parse(void *owner, const char *bytes, size_t length)
{
    struct gc_tag_record *record = owner;
    const bool is_backup = record->is_reading_backup;

    record->has_backup |= is_backup;
    if (length >= strlen(HEADER) && memcmp(bytes, FORMAT_NAME, strlen(FORMAT_NAME)) == 0 &&
        memcmp(bytes, HEADER, strlen(HEADER)) != 0)
        return err_set(record->mark->store->err, EPROTONOSUPPORT,
                       "%s in the storage is from a newer release of regha",
                       is_backup ? BACKUP_KEY : RECORD_KEY);
    for (const char *end = bytes + length, *newline;
         (newline = memchr(bytes, '\n', (size_t)(end - bytes))); bytes = newline + 1) {
        struct gc_tag_entry parsed = {.next = NULL}, *entry;
        char line[LINE_BYTES_MAX];

        *(char *)mempcpy(line, bytes, MIN((size_t)(newline - bytes), sizeof(line) - 1)) = '\0';
        if (!parse_line(line, &parsed))
            continue;
        struct gc_tag_entry *const *node = tfind(&parsed, &record->tree, compare_names);
        entry = node ? *node : add_entry(record, &parsed);
        if (!entry || !tsearch(entry, &record->tree, compare_names))
            return gc_graph_fail_no_memory(record->mark);
        entry->is_in_backup |= is_backup;
        if (is_backup)
            merge_restore(entry, &parsed);
    }
    return 0;
}

struct gc_tag *gc_tag_record_find_tag(const struct gc_tag_record *record,
                                      const struct gc_tag_entry *entry)
{
    struct gc_tag *tag = gc_graph_find_tag(record->mark, entry->repository, entry->tag);

    return tag && tag->target ? tag : NULL;
}

/* The history link also shows a push that has the same timestamp as the rollback. */
static bool is_pushed_since_removal(const struct gc_tag_entry *entry, const struct gc_tag *tag)
{
    return entry->state == GC_TAG_EXPIRED && gc_plan_get_history_time(tag) >= entry->ended_ns;
}

static void confirm_entry(struct gc_tag_entry *entry, struct gc_tag *tag)
{
    const int64_t data_written_ns = gc_plan_resolve_digest_alias(tag->target)->data_written_ns;
    const bool is_rewritten =
        tag->written_ns > entry->link_written_ns || is_pushed_since_removal(entry, tag);
    const bool is_copied = entry->data_written_ns != 0 && entry->data_written_ns != data_written_ns;

    if (entry->ended_ns != 0) {
        /* An unchanged link shows that a run ended before it could remove the tag, or rolled back. */
        entry->has_survived_removal = entry->state == GC_TAG_EXPIRED && !is_rewritten;
        entry->state = is_rewritten && entry->is_in_backup ? GC_TAG_RESTORED : GC_TAG_CURRENT;
        entry->returned_ns = is_rewritten ? tag->written_ns : entry->returned_ns;
        entry->ended_ns = 0;
    } else if (is_rewritten && !is_copied && entry->is_in_backup) {
        /* Either the restore or a push has written the link. */
        entry->state = GC_TAG_CURRENT;
        entry->returned_ns = tag->written_ns;
    } else if (is_rewritten && !is_copied) {
        entry->state = GC_TAG_CURRENT;
        entry->pushed_ns = tag->written_ns;
        entry->returned_ns = 0;
    }
    if (entry->pushed_ns == 0)
        entry->pushed_ns = tag->written_ns;
    entry->link_written_ns = tag->written_ns;
    entry->data_written_ns = data_written_ns;
    entry->stored_tag = tag;
    tag->entry = entry;
}

/* The deletion counts from the first run that finds the leftover of the tag's last push. */
static void confirm_leftover(struct gc_tag_entry *entry, struct gc_tag *tag, int64_t now_ns)
{
    const bool is_known =
        entry->state == GC_TAG_DELETED && tag->written_ns <= entry->link_written_ns;
    const int64_t ended_ns = is_known ? entry->ended_ns : now_ns;

    confirm_entry(entry, tag);
    entry->state = GC_TAG_DELETED;
    entry->ended_ns = ended_ns;
    entry->stored_tag = NULL;
}

static void attach_entry(const struct gc_tag_record *record, struct gc_tag_entry *entry,
                         struct gc_tag *tag)
{
    if (tag->is_leftover)
        confirm_leftover(entry, tag, record->now_ns);
    else
        confirm_entry(entry, tag);
}

static int add_new_tag(struct gc_tag_record *record, struct gc_tag *tag)
{
    const struct store_parsed_key key = store_key_parse(tag->current_link.key);
    char name[STORE_KEY_BYTES];

    snprintf(name, sizeof(name), "%.*s", (int)key.tag_length,
             tag->current_link.key + key.tag_offset);
    struct gc_tag_entry *entry =
        add_entry(record, &(struct gc_tag_entry){.repository = tag->current_link.repository->name,
                                                 .tag = name,
                                                 .digest = tag->target->digest,
                                                 .state = GC_TAG_CURRENT});
    if (!entry)
        return gc_graph_fail_no_memory(record->mark);
    attach_entry(record, entry, tag);
    return 0;
}

int gc_tag_record_read(struct gc_tag_record *record)
{
    int r = store_read_file(record->mark->store, RECORD_KEY, gc_tag_record_parse, record);

    record->is_reading_backup = true;
    if (r == 0)
        r = store_read_file(record->mark->store, BACKUP_KEY, gc_tag_record_parse, record);
    gc_graph_destroy_tree(record->tree);
    record->tree = NULL;
    return r;
}

int gc_tag_record_load(struct gc_tag_record *record, int64_t now_ns)
{
    int r = gc_tag_record_read(record);

    record->now_ns = now_ns;
    for (struct gc_tag_entry *entry = record->entries; entry; entry = entry->next) {
        struct gc_tag *tag = gc_tag_record_find_tag(record, entry);

        if (tag && strcmp(tag->target->digest, entry->digest) == 0) {
            attach_entry(record, entry, tag);
        } else if (entry->ended_ns == 0) {
            entry->state = tag ? GC_TAG_OVERWRITTEN : GC_TAG_DELETED;
            entry->ended_ns = now_ns;
        }
    }
    for (struct gc_tag *tag = record->mark->graph.tags; tag && r == 0; tag = tag->next)
        r = tag->target && !tag->entry ? add_new_tag(record, tag) : 0;
    return r;
}

void gc_tag_record_mark_restored(const struct gc_tag_record *record, struct gc_tag_entry *entry,
                                 int64_t now_ns)
{
    const struct gc_tag *replaced = gc_tag_record_find_tag(record, entry);

    if (replaced && replaced->entry && !replaced->is_leftover) {
        replaced->entry->state = GC_TAG_OVERWRITTEN;
        replaced->entry->ended_ns = record->now_ns;
        replaced->entry->stored_tag = NULL;
    }
    entry->state = GC_TAG_RESTORED;
    entry->ended_ns = entry->data_written_ns = 0;
    /* The storage's clock is rounded down to seconds. */
    entry->returned_ns = entry->link_written_ns = now_ns + NS_PER_S;
}

/* Sorts the current entries first, and then those that ended last. */
static int compare_by_importance(const void *a, const void *b)
{
    const uint64_t left = (uint64_t)(*(struct gc_tag_entry *const *)a)->ended_ns - 1,
                   right = (uint64_t)(*(struct gc_tag_entry *const *)b)->ended_ns - 1;

    return (left < right) - (left > right);
}

struct sorted_record {
    const struct gc_tag_record *record;
    int64_t keep_deleted_ns;
    struct gc_tag_entry **entries; /* Ends with NULL. */
};

static void write_entries(const void *owner, FILE *out)
{
    const struct sorted_record *sorted = owner;
    const struct gc_tag_record *record = sorted->record;
    size_t length = 0, history_length = 0;

    fputs(HEADER, out);
    for (size_t i = 0; sorted->entries[i] && length + 2 * LINE_BYTES_MAX < STORE_OBJECT_BYTES_MAX;
         i++) {
        const struct gc_tag_entry *entry = sorted->entries[i];
        struct gc_blob *manifest = gc_graph_find_blob(record->mark, entry->digest);
        const bool is_history =
            entry->ended_ns != 0 && record->now_ns - entry->ended_ns > sorted->keep_deleted_ns &&
            !(manifest && gc_plan_resolve_digest_alias(manifest)->has_stored_data);

        if (is_history && history_length > HISTORY_BYTES_MAX)
            continue;
        const size_t line_length = (size_t)fprintf(
            out,
            "%s\t%s\t%s\t%c\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "%s\n",
            entry->repository, entry->tag, entry->digest, entry->state,
            entry->has_doubtful_time ? 0 : entry->pushed_ns, entry->ended_ns, entry->returned_ns,
            entry->link_written_ns, entry->data_written_ns,
            entry->state == GC_TAG_EXPIRED && entry->is_removed_on_request ? "\trequest" : "");
        length += line_length;
        history_length += is_history ? line_length : 0;
    }
}

static int write_record(const struct gc_tag_record *record, const char *key,
                        int64_t keep_deleted_ns)
{
    struct store *store = record->mark->store;
    struct gc_tag_entry **entries = calloc(record->entry_count + 1, sizeof(struct gc_tag_entry *));
    size_t count = 0;

    if (!entries)
        return gc_graph_fail_no_memory(record->mark);
    for (struct gc_tag_entry *entry = record->entries; entry; entry = entry->next)
        if (has_valid_names(entry))
            entries[count++] = entry;
    qsort(entries, count, sizeof(struct gc_tag_entry *), compare_by_importance);
    const int r = store_write_file(store, key, write_entries,
                                   &(struct sorted_record){record, keep_deleted_ns, entries});
    free(entries);
    return r;
}

int gc_tag_record_add_restored(struct gc_mark_state *mark, const struct gc_tag_entry *entries)
{
    struct gc_tag_record record = {.mark = mark, .is_reading_backup = true};
    int r = store_read_file(mark->store, BACKUP_KEY, gc_tag_record_parse, &record);

    for (const struct gc_tag_entry *entry = entries; entry && r == 0; entry = entry->next) {
        struct gc_tag_entry *const *node = tfind(entry, &record.tree, compare_names);

        if (node)
            merge_restore(*node, entry);
        else if (!add_entry(&record, entry))
            r = gc_graph_fail_no_memory(mark);
    }
    gc_graph_destroy_tree(record.tree);
    return r < 0 ? r : write_record(&record, BACKUP_KEY, 0);
}

int gc_tag_record_save(const struct gc_tag_record *record, int64_t keep_deleted_ns)
{
    struct store *store = record->mark->store;
    const int r = write_record(record, RECORD_KEY, keep_deleted_ns);

    if (r < 0 || !record->has_backup)
        return store_is_out_of_space(r) ? 0 : r;
    return store_run_request(store, STORE_DELETE, BACKUP_KEY, NULL);
}

static bool has_written_back_tag(const struct gc_blob_graph *graph)
{
    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->is_written_back)
            return true;
    return false;
}

/* A sweep also writes a tag back for a concurrent push, which is_pushed_since_removal() finds. */
int gc_tag_record_note_rollback(struct gc_mark_state *mark, int64_t now_ns, int64_t keep_deleted_ns)
{
    struct gc_tag_record record = {.mark = mark, .now_ns = now_ns};

    if (!has_written_back_tag(&mark->graph))
        return 0;
    const int r = store_read_file(mark->store, RECORD_KEY, gc_tag_record_parse, &record);
    gc_graph_destroy_tree(record.tree);
    if (r < 0)
        return r;
    for (struct gc_tag_entry *entry = record.entries; entry; entry = entry->next) {
        const struct gc_tag *tag = gc_tag_record_find_tag(&record, entry);

        if (!tag || !tag->is_written_back || strcmp(tag->target->digest, entry->digest) != 0)
            continue;
        if (entry->state == GC_TAG_EXPIRED && !is_pushed_since_removal(entry, tag))
            entry->link_written_ns = tag->written_ns;
    }
    return gc_tag_record_save(&record, keep_deleted_ns);
}
