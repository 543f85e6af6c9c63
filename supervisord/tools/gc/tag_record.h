/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tag_record - the file regha/gc-tags in the storage: every tag that gc has seen, and when it was pushed.
 *
 * The registry keeps no time of push, and a copy of the storage resets the objects' timestamps. A
 * push of an existing image rewrites its links but not its manifest, whereas a copy rewrites both.
 * The record has both timestamps, so it can distinguish the two.
 *
 * The first line is "regha-tags 1". Each further line has these fields of struct gc_tag_entry,
 * separated by tabs: repository, tag, digest, state, and the five times in nanoseconds by the
 * storage's clock. A tenth field "request" stands for `is_removed_on_request`.
 * Further fields and damaged lines are skipped.
 *
 * A restore puts the backup's record at regha/gc-tags-restored. Loading merges that file, and saving
 * deletes it. Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_TAG_RECORD_H
#define SUPERVISORD_GC_TAG_RECORD_H

#include "supervisord/tools/gc/graph.h"

/* The values are those in the file. */
enum gc_tag_state {
    GC_TAG_CURRENT = 'C',
    GC_TAG_RESTORED = 'R',    /* Current again, because the operator has restored it. */
    GC_TAG_EXPIRED = 'E',     /* Removed by gc, under a retention rule or on request. */
    GC_TAG_DELETED = 'D',     /* Removed in any other way, usually by a client. */
    GC_TAG_OVERWRITTEN = 'O', /* The tag points to another manifest now. */
};

/* What the retention rules make of a tag. The highest value of any rule counts. */
enum gc_tag_verdict {
    GC_VERDICT_NO_RULE,
    GC_VERDICT_EXPIRED,
    GC_VERDICT_KEPT_IF_NEW, /* Expired by `pushed_ns`, but not by `returned_ns`. */
    GC_VERDICT_KEPT,
};

/* There is one entry for each combination of repository, tag and digest. */
struct gc_tag_entry {
    const char *repository, *tag, *digest;
    uint8_t state; /* An enum gc_tag_state. */
    int64_t pushed_ns;
    /* Start of the run that removed the tag or noticed the change; 0 while the entry is current. */
    int64_t ended_ns;
    /* When a former entry became current again, by a restore or an identical push; 0 if never. */
    int64_t returned_ns;
    int64_t link_written_ns,
        data_written_ns;        /* Last seen timestamps of the tag and its manifest. */
    bool is_removed_on_request; /* Not under a rule. Valid in the state GC_TAG_EXPIRED. */

    struct gc_tag_entry *next;
    struct gc_tag *stored_tag; /* The tag in the graph, if it points to `digest`. */
    bool is_in_backup;
    bool
        has_survived_removal; /* A run began to remove the tag, and no client has pushed it since. */
    bool
        has_doubtful_time; /* `pushed_ns` is saved as 0, so that the next run does not rely on it. */
    uint8_t verdict;       /* An enum gc_tag_verdict. Set by gc_rules_evaluate(). */
};

/* To initialize it, zero it and set `mark`. The entries live as long as the graph. */
struct gc_tag_record {
    struct gc_mark_state *mark;
    int64_t now_ns;
    struct gc_tag_entry *entries; /* In no particular order. */
    size_t entry_count;
    void *tree; /* Used only while the files are parsed. */
    bool is_reading_backup, has_backup;
};

/*
 * Reads the record, and updates it in memory from the graph. Call once, after gc_mark_scan_all(),
 * with the start of the run. Afterwards each tag that has a target also has an `entry`.
 */
int gc_tag_record_load(struct gc_tag_record *record, int64_t now_ns);

/* Reads the record as it is stored. The graph may be empty. */
int gc_tag_record_read(struct gc_tag_record *record);

/*
 * Adds a list of entries to regha/gc-tags-restored. Call with the gc lock, before writing the tags.
 * A later call with the state GC_TAG_RESTORED and `link_written_ns` shows that no push has written them.
 */
int gc_tag_record_add_restored(struct gc_mark_state *mark, const struct gc_tag_entry *entries);

/* Adds the entries of one file to `owner`, a struct gc_tag_record. The caller destroys `tree`. */
int gc_tag_record_parse(void *owner, const char *bytes, size_t length);

/* Returns the tag in the graph that has the entry's name, whatever it points to, or NULL. */
struct gc_tag *gc_tag_record_find_tag(const struct gc_tag_record *record,
                                      const struct gc_tag_entry *entry);

/*
 * Makes a former entry current again, with its recorded time of push. `now_ns` is the storage's
 * clock after the tag's link was written.
 */
void gc_tag_record_mark_restored(const struct gc_tag_record *record, struct gc_tag_entry *entry,
                                 int64_t now_ns);

/*
 * Writes the record. Call with the gc lock. A former entry stays while its manifest is stored or it
 * is younger than `keep_deleted_ns`, and after that while the file is small. A full storage is no
 * error.
 */
int gc_tag_record_save(const struct gc_tag_record *record, int64_t keep_deleted_ns);

/*
 * Updates the stored record with the timestamps of the tags that a sweep has written back, so that
 * the next run does not take those writes for pushes. Call with the gc lock.
 */
int gc_tag_record_note_rollback(struct gc_mark_state *mark, int64_t now_ns,
                                int64_t keep_deleted_ns);

#endif
