/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keep_file - reads gc.keep_file, the operator's list of images that must stay.
 *
 * The file has image references as container tools print them. Both functions set `is_pinned` of the
 * listed manifests and links, and return 0 or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_GC_RETENTION_KEEP_FILE_H
#define SUPERVISORD_GC_RETENTION_KEEP_FILE_H

#include "supervisord/tools/gc/graph.h"

int gc_keep_file_load(const struct gc_mark_state *mark, const char *path);

/* Modifies `text`, which has a NUL after `length` bytes. */
int gc_keep_file_parse(const struct gc_mark_state *mark, char *text, size_t length);

#endif
