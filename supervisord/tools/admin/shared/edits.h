/* SPDX-License-Identifier: GPL-2.0-or-later */
/* edits - turns the files on this node's disk into a configuration that all nodes can install. */
#ifndef SUPERVISORD_ADMIN_SHARED_EDITS_H
#define SUPERVISORD_ADMIN_SHARED_EDITS_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Adds this node's files to `files`, including those of `base` that nothing names. A file from a
 * directory that regha may not write is copied next to config.yml, and its references are changed.
 */
int admin_edits_read(struct admin_snapshot *files, const struct admin_snapshot *base,
                     struct arena *arena, FILE *out, struct err *err);

/* Replaces the internal entries with the registries' bundles. */
int admin_edits_build_bundles(struct admin_snapshot *files, struct arena *arena,
                              const struct settings *settings, struct err *err);

/* Refuses to drop a file that the configuration still names. */
int admin_edits_check_vanished(const struct admin_snapshot *files,
                               const struct admin_snapshot *base, const struct settings *settings,
                               struct err *err);

/*
 * Refuses an edit of a file that user regha owns, because root may not have made it. Root confirms
 * an edit by taking the file over; it is then installed for user regha again.
 */
int admin_edits_check_owners(struct admin_snapshot *files, const struct admin_snapshot *base,
                             struct err *err);

/*
 * Refuses files that exactly undo the last change of another node than `node`, as an outdated copy
 * does. Prints the lines that would be lost.
 */
int admin_edits_check_undo(const struct admin_snapshot *files, const struct admin_snapshot *base,
                           const char *node, FILE *out, struct err *err);

/* Records in each changed file who changed it and from what, for admin_edits_check_undo(). */
void admin_edits_record_author(struct admin_snapshot *files, const struct admin_snapshot *base,
                               const char *node);

/* Replaces each removed line in those records with a checksum, because it may hold a secret. */
void admin_edits_mask_removed_lines(struct admin_snapshot *files, struct arena *arena);

#endif
