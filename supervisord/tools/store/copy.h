/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy - writes a copy of an object to a bucket: within that bucket, or as a multipart upload. */
#ifndef SUPERVISORD_STORE_COPY_H
#define SUPERVISORD_STORE_COPY_H

#include "supervisord/tools/store/http.h"

/* Implements store_copy(). */
int store_copy_object(struct store_http_client *http, const char *source_key,
                      const char *target_key, uint64_t size_bytes);

/* These implement the uploads of store.h. `size_bytes` only determines the timeout. */
int store_copy_begin_upload(struct store_http_client *http, struct store_upload *upload);
int store_copy_complete_upload(struct store_http_client *http, struct store_upload *upload,
                               uint64_t size_bytes);
void store_copy_abort_upload(struct store_http_client *http, const struct store_upload *upload);

#endif
