/* SPDX-License-Identifier: GPL-2.0-or-later */
/* transfers - runs the queued requests of a bucket concurrently, and repeats those that fail. */
#ifndef SUPERVISORD_STORE_TRANSFERS_H
#define SUPERVISORD_STORE_TRANSFERS_H

#include "supervisord/tools/store/http.h"

struct store_transfers;

/*
 * `blocking_http` tests whether the bucket answers after a failed read. It also provides the store
 * and the settings, and must outlive the result. Returns NULL if memory is short.
 */
struct store_transfers *store_transfers_new(struct store_http_client *blocking_http);
void store_transfers_free(struct store_transfers *transfers);

/* Implements store_run_requests(). */
int store_transfers_run(struct store_transfers *transfers, const struct store_handlers *handlers);

#endif
