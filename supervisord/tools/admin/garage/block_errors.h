/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_errors - counts the blocks of images that a storage server has failed to fetch.
 *
 * Garage also lists harmless errors: blocks that it could not delete while a server was down, and
 * blocks of interrupted uploads, which have a reference although no server has received them.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_BLOCK_ERRORS_H
#define SUPERVISORD_ADMIN_GARAGE_BLOCK_ERRORS_H

#include "supervisord/tools/admin/garage/api.h"

/* Blocks. Returns 0 or a negative errno. A high count can include harmless errors. */
int admin_block_errors_count(const struct admin_api *api, const char *server_id,
                             uint32_t *ret_count, struct err *err);

#endif
