/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resync - has each storage server fetch the blocks that it lacks, and waits for that.
 *
 * Garage calls a layout stable once the metadata is copied. The blocks follow in the background, and
 * until then an image can have fewer copies than the layout promises.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_RESYNC_H
#define SUPERVISORD_ADMIN_GARAGE_RESYNC_H

#include <stdio.h>

#include "supervisord/tools/admin/garage/api.h"

/* Prints the progress. Returns -ENODATA if a server could not fetch every block that it needs. */
int admin_resync_run(const struct admin_api *api, const struct admin_layout_status *status,
                     FILE *out, struct err *err);

#endif
