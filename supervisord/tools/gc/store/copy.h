/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy - writes a copy of an object to a bucket: within that bucket, or as a multipart upload. */
#ifndef SUPERVISORD_GC_STORE_COPY_H
#define SUPERVISORD_GC_STORE_COPY_H

#include "supervisord/tools/gc/store/http.h"

/* Implements gc_store_copy(). */
int gc_copy_object(struct gc_http_client *http, const char *source_key, const char *target_key,
                   uint64_t size_bytes);

/* These implement the uploads of store.h. `size_bytes` only determines the timeout. */
int gc_copy_begin_upload(struct gc_http_client *http, struct gc_store_upload *upload);
int gc_copy_complete_upload(struct gc_http_client *http, const struct gc_store_upload *upload,
                            uint64_t size_bytes);
void gc_copy_abort_upload(struct gc_http_client *http, const struct gc_store_upload *upload);

#endif
