/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_file - the format of the file that `reghactl setup --join FILE` reads.
 *
 * After the line "regha join VERSION", each file is a header line, its data and a newline.
 * - Version 1 holds up to five fixed files. The header is "PATH LENGTH".
 * - Version 2 holds any files. The header is "MODE USER GROUP LENGTH PATH", and "end" is the last
 *   line.
 *
 * Only version 2 is written, but snapshots of earlier releases contain version 1.
 */
#ifndef SUPERVISORD_ADMIN_NODES_JOIN_FILE_H
#define SUPERVISORD_ADMIN_NODES_JOIN_FILE_H

#include <stdio.h>

#include "supervisord/tools/admin/config/snapshot.h"

#define ADMIN_JOIN_FILE_BYTES_MAX (16 * 1024 * 1024)

void admin_join_file_format(const struct admin_snapshot *files, FILE *out);

/*
 * Adds the files in `text`, which has a NUL after `length` bytes, to `files`. Returns 0,
 * -EPROTONOSUPPORT for a later version, or another negative errno.
 */
int admin_join_file_parse(const char *text, size_t length, struct arena *arena,
                          struct admin_snapshot *files);

#endif
