/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * history - the changes from which a configuration descends.
 *
 * Pure: no I/O, clock or global state. Each change adds a mark to an internal entry of its files. A
 * rollback restores the former files, and so the former history. Two nodes compare their histories
 * to distinguish a newer configuration from a fork, which serial numbers cannot do.
 *
 * A release without histories passes the entry on unchanged, so serials order equal histories.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_HISTORY_H
#define SUPERVISORD_ADMIN_SHARED_HISTORY_H

#include <stddef.h>
#include <stdint.h>

#define ADMIN_HISTORY_ENTRY "history"

/* A node that has missed more changes than this is assumed to be on the same branch. */
#define ADMIN_HISTORY_MARKS_MAX 256
#define ADMIN_HISTORY_BYTES_MAX (8 + 12 * ADMIN_HISTORY_MARKS_MAX)

struct admin_history_mark {
    uint32_t revision; /* Counts the changes. Operators see this number. */
    uint64_t id;       /* Random. */
};

struct admin_history {
    uint64_t epoch; /* 0 until the first forced removal. */
    size_t count;
    struct admin_history_mark marks[ADMIN_HISTORY_MARKS_MAX]; /* By revision. */
};

/* How another configuration relates to this node's. */
enum admin_history_relation {
    ADMIN_HISTORY_SAME,
    ADMIN_HISTORY_NEWER, /* It has all changes of this node, and more. */
    ADMIN_HISTORY_OLDER,
    ADMIN_HISTORY_FORKED, /* Each has a change that the other lacks. */
};

/* Returns the length. */
size_t admin_history_encode(const struct admin_history *history,
                            char bytes[ADMIN_HISTORY_BYTES_MAX]);
/* Bytes after the last complete mark are ignored, so every input is valid. */
void admin_history_decode(const char *bytes, size_t length, struct admin_history *ret_history);

/* Returns the last mark, or one with revision 0 if there is none. */
struct admin_history_mark admin_history_get_last(const struct admin_history *history);
bool admin_history_contains(const struct admin_history *history, struct admin_history_mark mark);

void admin_history_append(struct admin_history *history, uint64_t id);

/* Adds the marks of `other`, so that the nodes on both branches accept the next change. */
void admin_history_merge(struct admin_history *history, const struct admin_history *other);

/* Compares only the marks, not the epochs. */
enum admin_history_relation admin_history_compare(const struct admin_history *own,
                                                  const struct admin_history *other);

#endif
