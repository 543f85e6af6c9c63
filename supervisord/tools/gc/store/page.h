/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page - parses one page of an S3 listing of objects, versions, multipart uploads or parts.
 *
 * A missed object could cause an image's blobs to be deleted. A page must therefore be complete,
 * state whether another page follows, and contain as many entries as it announces.
 */
#ifndef SUPERVISORD_GC_STORE_PAGE_H
#define SUPERVISORD_GC_STORE_PAGE_H

#include "supervisord/tools/gc/store/store.h"

#define GC_PAGE_TOKEN_BYTES     4096
#define GC_PAGE_UPLOAD_ID_BYTES GC_STORE_UPLOAD_ID_BYTES

/* Where the next page of a listing starts. An empty token means that there is no next page. */
struct gc_page_cursor {
    /* S3's continuation token, or the key marker or part number marker of other listings. */
    char token[GC_PAGE_TOKEN_BYTES];
    char version_id[GC_STORE_HEADER_VALUE_BYTES];
    char upload_id[GC_PAGE_UPLOAD_ID_BYTES];
};

struct gc_listing_page {
    const char *bytes;
    size_t length;
    bool is_version_listing; /* The page is a response to ListObjectVersions. */
};

struct gc_multipart_page {
    const char *bytes;
    size_t length;
    bool has_parts; /* The page is a response to ListParts, not to ListMultipartUploads. */
};

typedef int gc_page_entry_callback(void *owner, struct gc_store_listing_entry *entry);

/*
 * Calls `callback` for each entry. Returns 0, -EBADMSG or the callback's error. Some entries may
 * have been reported before an error.
 */
int gc_page_parse(const struct gc_listing_page *page, gc_page_entry_callback *callback, void *owner,
                  struct gc_page_cursor *ret_next_cursor);

/*
 * Like gc_page_parse(). An upload has `key`, `upload_id` and its start in `written_ns`; a part has
 * `size_bytes` and `written_ns`.
 */
int gc_page_parse_multipart(const struct gc_multipart_page *page, gc_page_entry_callback *callback,
                            void *owner, struct gc_page_cursor *ret_next_cursor);

/* Copies the text of a response's first element with this name. Returns false if there is none. */
bool gc_page_read_element(const char *xml, const char *name, char *ret_text, size_t size_bytes);

#endif
