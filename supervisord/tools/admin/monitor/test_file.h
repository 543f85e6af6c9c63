/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_file - the file in each of Garage's directories that the disk test overwrites.
 *
 * Its one block has a line of text and the record of record.h, so the record costs no further write.
 * The record lies within one sector. The functions block, and return a negative errno on failure.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_TEST_FILE_H
#define SUPERVISORD_ADMIN_MONITOR_TEST_FILE_H

#include "supervisord/tools/admin/monitor/record.h"

/* Returns a descriptor that holds the file's lock, because the server's unit also changes the record. */
int admin_test_file_open(int directory_fd);

/* Reads the record, or begins a new one, and advances it with the database in that directory. */
int admin_test_file_read(int directory_fd, int fd, struct garage_monitor_peers peers,
                         struct admin_record *ret_record);

/* Flushes the block, and reads it back from the disk. */
int admin_test_file_write(int fd, const struct admin_record *record);

#endif
