/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_page - one page of a bucket's list, the answer to ListObjectsV2.
 *
 * A key that is overlooked may cost an image, so a page must be whole, say whether another one
 * follows, and have as many entries as it says.
 */
#ifndef SUPERVISORD_GC_GC_PAGE_H
#define SUPERVISORD_GC_GC_PAGE_H

#include "supervisord/gc/gc_store.h"

#define GC_PAGE_TOKEN_BYTES 4096

typedef int gc_page_take(void *owner, struct gc_store_entry *entry);

/*
 * `ret_token` asks for the next page; "": this was the last. Returns 0, -EBADMSG, or the failure of
 * take(), which may have been called in any case.
 */
int gc_page_read(const char *bytes, size_t length_bytes, gc_page_take *take, void *owner,
                 char ret_token[GC_PAGE_TOKEN_BYTES]);

#endif
