/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bucket - the storage driver for an S3 bucket.
 *
 * It identifies the S3 product behind the endpoint, because products differ in whether their
 * listings are complete and up to date.
 */
#ifndef SUPERVISORD_STORE_BUCKET_H
#define SUPERVISORD_STORE_BUCKET_H

#include "base/net/s3.h"
#include "supervisord/tools/store/store.h"

/* Creates the driver. `config` and `err` must outlive `*ret_store`. */
int store_bucket_open(const struct s3_config *config, struct store **ret_store, struct err *err);

#endif
