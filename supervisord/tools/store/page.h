/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page - parses one page of an S3 listing of objects, versions, multipart uploads or parts.
 *
 * A missed object could cause an image's blobs to be deleted. A page must therefore be complete,
 * state whether another page follows, and contain as many entries as it announces.
 */
#ifndef SUPERVISORD_STORE_PAGE_H
#define SUPERVISORD_STORE_PAGE_H

#include "supervisord/tools/store/store.h"

#define STORE_PAGE_TOKEN_BYTES     4096
#define STORE_PAGE_UPLOAD_ID_BYTES STORE_UPLOAD_ID_BYTES

/* Where the next page of a listing starts. An empty token means that there is no next page. */
struct store_page_cursor {
    /* S3's continuation token, or the key marker or part number marker of other listings. */
    char token[STORE_PAGE_TOKEN_BYTES];
    char version_id[STORE_HEADER_VALUE_BYTES];
    char upload_id[STORE_PAGE_UPLOAD_ID_BYTES];
    bool is_key; /* In a listing of objects, `token` is the key after which the page starts. */
};

struct store_listing_page {
    const char *bytes;
    size_t length;
    bool is_version_listing; /* The page is a response to ListObjectVersions. */
};

struct store_multipart_page {
    const char *bytes;
    size_t length;
    bool has_parts; /* The page is a response to ListParts, not to ListMultipartUploads. */
};

typedef int store_page_entry_callback(void *owner, struct store_listing_entry *entry);

/*
 * Calls `callback` for each entry. Returns 0, -EBADMSG or the callback's error. Some entries may
 * have been reported before an error.
 */
int store_page_parse(const struct store_listing_page *page, store_page_entry_callback *callback,
                     void *owner, struct store_page_cursor *ret_next_cursor);

/*
 * Like store_page_parse(). An upload has `key`, `upload_id` and its start in `written_ns`; a part has
 * `size_bytes` and `written_ns`.
 */
int store_page_parse_multipart(const struct store_multipart_page *page,
                               store_page_entry_callback *callback, void *owner,
                               struct store_page_cursor *ret_next_cursor);

/* Copies the text of a response's first element with this name. Returns false if there is none. */
bool store_page_read_element(const char *xml, const char *name, char *ret_text, size_t size_bytes);

/*
 * Removes the registry's root prefix from the entry's key. Returns false if the key does not start
 * with the requested prefix.
 */
bool store_page_strip_prefix(const struct store *store, struct store_listing_entry *entry,
                             const char *requested_prefix);

int store_page_fail_incomplete(const struct store *store, const char *key); /* Returns -EBADMSG. */

#endif
