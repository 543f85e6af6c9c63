/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page - parses one page of ListObjectsV2 or ListObjectVersions.
 *
 * A missed key can cost an image. A page must therefore be complete, state whether another page
 * follows, and contain as many entries as it announces.
 */
#ifndef SUPERVISORD_GC_PAGE_H
#define SUPERVISORD_GC_PAGE_H

#include "supervisord/gc/store.h"

#define GC_PAGE_TOKEN_BYTES 4096

/* Where the next page starts. An empty token means that there is none. */
struct gc_page_cursor {
    char token[GC_PAGE_TOKEN_BYTES]; /* the continuation token, or the key marker */
    char version_id[GC_STORE_ID_BYTES];
};

struct gc_page {
    const char *bytes;
    size_t length;
    bool has_versions; /* the response to ListObjectVersions */
};

typedef int gc_page_callback(void *owner, struct gc_store_entry *entry);

/* Returns 0, -EBADMSG or the callback's error. The callback may have been called in each case. */
int gc_page_parse(const struct gc_page *page, gc_page_callback *callback, void *owner,
                  struct gc_page_cursor *ret_next);

#endif
