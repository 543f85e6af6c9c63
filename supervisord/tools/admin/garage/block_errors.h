/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_errors - counts and retries the blocks of images that a storage server has failed to fetch.
 *
 * Garage also lists harmless errors: blocks that it could not delete while a server was down, and
 * blocks of interrupted uploads, which have a reference although no server has received them.
 *
 * The functions block, and return 0 or a negative errno. `error_count` is that of struct admin_workers.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_BLOCK_ERRORS_H
#define SUPERVISORD_ADMIN_GARAGE_BLOCK_ERRORS_H

#include "supervisord/tools/admin/garage/api.h"

/* Garage lists the errors only all at once, with about 150 bytes for each. */
#define ADMIN_BLOCK_ERRORS_LISTED_MAX 50000U

/* A high count can include harmless errors. */
int admin_block_errors_count(const struct admin_api *api, const char *server_id,
                             uint64_t error_count, uint32_t *ret_count, struct err *err);

/* Errors that are too many to list are left to Garage, which retries each within about an hour. */
int admin_block_errors_retry(const struct admin_api *api, const char *server_id,
                             uint64_t error_count, struct err *err);

#endif
