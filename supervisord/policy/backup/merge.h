/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * merge - decides about a tag that two sites may have moved since their last common snapshot.
 *
 * Pure: no I/O, clock or global state. Times of push are not used, because the sites' clocks can differ.
 */
#ifndef SUPERVISORD_POLICY_BACKUP_MERGE_H
#define SUPERVISORD_POLICY_BACKUP_MERGE_H

enum backup_merge_action { BACKUP_MERGE_KEEP, BACKUP_MERGE_MOVE, BACKUP_MERGE_CONFLICT };

/* The arguments are the tag's digests. `common` is NULL if that snapshot lacks the tag. */
enum backup_merge_action backup_merge_decide(const char *common, const char *own,
                                             const char *other);

#endif
