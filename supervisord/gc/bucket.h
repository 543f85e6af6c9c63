/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bucket - the store driver for an S3 bucket.
 *
 * It identifies the product behind the endpoint, because S3 stores differ in whether their listings
 * are complete and current.
 */
#ifndef SUPERVISORD_GC_BUCKET_H
#define SUPERVISORD_GC_BUCKET_H

#include "base/net/s3.h"
#include "supervisord/gc/store.h"

/* `config` and `err` must outlive the store. */
int gc_bucket_open(const struct s3_config *config, struct gc_store **ret_store, struct err *err);

#endif
