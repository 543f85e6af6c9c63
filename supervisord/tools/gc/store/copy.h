/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy - copies an object within a bucket, without transferring its data. */
#ifndef SUPERVISORD_GC_STORE_COPY_H
#define SUPERVISORD_GC_STORE_COPY_H

#include "supervisord/tools/gc/store/http.h"

/* Implements gc_store_copy(). */
int gc_copy_object(struct gc_http_client *http, const char *source_key, const char *target_key,
                   uint64_t size_bytes);

#endif
