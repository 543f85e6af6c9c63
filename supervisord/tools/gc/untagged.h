/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * untagged - reads and writes the file regha/gc-untagged in the storage. The file records since
 * when each manifest has been untagged, because the registry does not.
 *
 * Each line is "HEX WRITTEN SINCE", with both times as 19 digits of nanoseconds by the storage's
 * clock. Tagging a manifest rewrites its revision link, so WRITTEN no longer matches and the line
 * is ignored. A lost line only delays a deletion. Loading sets `untagged_since_ns` of the blobs;
 * saving needs the result of gc_plan_find_garbage().
 */
#ifndef SUPERVISORD_GC_UNTAGGED_H
#define SUPERVISORD_GC_UNTAGGED_H

#include "supervisord/tools/gc/mark.h"

/* `mark` is a struct gc_mark_state. Returns 0. */
int gc_untagged_parse_timestamps(void *mark, const char *bytes, size_t length);
int gc_untagged_load_timestamps(struct gc_mark_state *mark);
int gc_untagged_save_timestamps(const struct gc_mark_state *mark);

#endif
