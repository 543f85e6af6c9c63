/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_bucket - the store in an S3 bucket.
 *
 * The lock is an object of one line, "SECONDS NONCE HOLDER", that is only replaced on the condition
 * of its ETag. It ends SECONDS after it was written, by the store's clock, and is given back with 0
 * seconds: MinIO ignores the condition of a DELETE.
 */
#ifndef SUPERVISORD_GC_GC_BUCKET_H
#define SUPERVISORD_GC_GC_BUCKET_H

#include "base/s3.h"
#include "supervisord/gc/gc_store.h"

/* `config` and `err` live as long as the store. */
int gc_bucket_open(const struct s3_config *config, struct gc_store **ret_store, struct err *err);

#endif
