/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page - parses one page of an S3 listing (ListObjectsV2 or ListObjectVersions).
 *
 * A missed object could cause an image's blobs to be deleted. A page must therefore be complete,
 * state whether another page follows, and contain as many entries as it announces.
 */
#ifndef SUPERVISORD_GC_STORE_PAGE_H
#define SUPERVISORD_GC_STORE_PAGE_H

#include "supervisord/tools/gc/store/store.h"

#define GC_PAGE_TOKEN_BYTES 4096

/* Where the next page of a listing starts. An empty token means that there is no next page. */
struct gc_page_cursor {
    /* S3's continuation token, or the key marker of a version listing. */
    char token[GC_PAGE_TOKEN_BYTES];
    char version_id[GC_STORE_HEADER_VALUE_BYTES];
};

struct gc_listing_page {
    const char *bytes;
    size_t length;
    bool is_version_listing; /* The page is a response to ListObjectVersions. */
};

typedef int gc_page_entry_callback(void *owner, struct gc_store_listing_entry *entry);

/*
 * Calls `callback` for each entry. Returns 0, -EBADMSG or the callback's error. Some entries may
 * have been reported before an error.
 */
int gc_page_parse(const struct gc_listing_page *page, gc_page_entry_callback *callback, void *owner,
                  struct gc_page_cursor *ret_next_cursor);

#endif
