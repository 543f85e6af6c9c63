/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journal - the files in the storage that let another collector finish or undo a removal.
 *
 * A removal's *record* lists its keys, and never changes. It stays for the undo period in the parts
 * regha/gc-deleted/ID.N, with N counting from 0. ID is "START-RANDOM", where START is the start of
 * the run in nanoseconds. A part has the line "regha-gc-deleted 1", followed by entries:
 *
 *     ROUND STAMP DIGEST KEY_LENGTH TEXT_LENGTH
 *     KEYTEXT
 *
 * The *state* regha/gc-journal/ID exists while the removal is unfinished. It has the line
 * "regha-gc-journal 1 ROUND PARTS", and one line with the position of each entry that was revived
 * before that round.
 *
 * regha/gc-trash/HEX is the copy of a blob whose data is being deleted. It needs no record.
 *
 * Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_REMOVAL_JOURNAL_H
#define SUPERVISORD_GC_REMOVAL_JOURNAL_H

#include "supervisord/tools/gc/graph.h"
#include "supervisord/tools/gc/removal/revival.h"

#define GC_JOURNAL_TRASH_DIR      "regha/gc-trash/"
#define GC_JOURNAL_ID_BYTES       29
#define GC_JOURNAL_TEXT_BYTES_MAX ((size_t)32 * 1024 * 1024)

struct gc_journal {
    struct gc_journal *next;
    char id[GC_JOURNAL_ID_BYTES];
    int64_t start_ns;    /* Start of the run, by the storage's clock. */
    int64_t written_ns;  /* When the record was written. The undo period counts from here. */
    unsigned part_count; /* 0 unless the record is in the storage. */
    unsigned round;      /* The round that is in progress. */
    bool has_state;
    bool deletes_layer_data; /* The entries are blobs with a copy in the trash, and no links. */
    struct gc_entry *entries, *last_entry; /* Empty until the record is loaded. */
};

/* What the storage contains. Everything is allocated from the graph's arena. */
struct gc_journal_listing {
    struct gc_journal *journals;
    struct gc_journal trash; /* Has an entry for each copy. */
};

int gc_journal_list(struct gc_mark_state *mark, struct gc_journal_listing *ret_listing);

/* Returns true if the listing shows a removal that a collector has begun and not finished. */
bool gc_journal_has_unfinished_removal(const struct gc_journal_listing *listing);

bool gc_journal_is_expired(const struct gc_journal *journal, int64_t keep_deleted_ns,
                           int64_t now_ns);

/* Only the stored members and `kind` are set, and the strings are valid only during the call. */
typedef int gc_journal_entry_callback(void *owner, const struct gc_entry *entry);

/* Parses one part. Returns 0, the callback's error, or -EBADMSG without a message. */
int gc_journal_parse_record(const char *bytes, size_t length, gc_journal_entry_callback *callback,
                            void *owner);

/* Marks the listed entries as revived. Returns 0, or -EBADMSG without a message. */
int gc_journal_parse_state(struct gc_journal *journal, const char *bytes, size_t length);

/* Calls `callback` for each entry of the record. Returns -EBADMSG if the record is damaged. */
int gc_journal_read(struct store *store, const struct gc_journal *journal,
                    gc_journal_entry_callback *callback, void *owner);

/* Reads the record and the state of an unfinished removal into `journal`. */
int gc_journal_load(struct gc_mark_state *mark, struct gc_journal *journal);

/* Appends a copy of `entry`, whose strings must live as long as the graph. Sets its `kind`. */
int gc_journal_append(const struct gc_mark_state *mark, struct gc_journal *journal,
                      const struct gc_entry *entry);

/* Appends the entry for a blob's data. Its `text` is NULL. */
int gc_journal_append_data(const struct gc_mark_state *mark, struct gc_journal *journal,
                           struct gc_blob *blob, unsigned round);

/* Gives the journal an ID, and writes its record. */
int gc_journal_save_record(struct store *store, struct gc_journal *journal);

/* These have no effect unless the record or the state is in the storage. */
int gc_journal_save_state(struct store *store, struct gc_journal *journal);
int gc_journal_delete_state(struct store *store, struct gc_journal *journal);
int gc_journal_delete_record(struct store *store, struct gc_journal *journal);

void gc_journal_format_trash_key(const struct gc_blob *blob, char ret_key[STORE_KEY_BYTES]);
int gc_journal_delete_copies(struct store *store, const struct gc_journal *journal);

#endif
