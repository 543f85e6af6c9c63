/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reader - reads Garage's answers and the record of layout.h, and writes that record.
 *
 * The readers return false if the input is malformed. They accept NULL.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_READER_H
#define SUPERVISORD_ADMIN_GARAGE_READER_H

#include "supervisord/tools/admin/garage/layout.h"

struct json_object;

/* These accept NULL and values of any type. A missing value is NULL, "" or 0. */
struct json_object *admin_reader_get(struct json_object *object, const char *key);
const char *admin_reader_get_text(struct json_object *object, const char *key);
uint64_t admin_reader_get_number(struct json_object *object, const char *key);
size_t admin_reader_count(struct json_object *array);

bool admin_reader_read_record(const char *text, struct admin_layout_record *ret_record);
/* Returns an allocated text, or NULL. */
char *admin_reader_format_record(const struct admin_layout_record *record);

/* Fills the version and the servers from the answer to GetClusterStatus. */
bool admin_reader_read_status(struct json_object *answer, struct admin_layout_status *status);

struct admin_reader_resync {
    bool is_scanning; /* The repair has not yet queued all blocks. */
    bool is_busy;     /* A queued block is due. Blocks are also queued for later checks. */
    uint64_t queue_length;
};

/* Reads one server's list in the answer to ListWorkers. */
bool admin_reader_read_resync(struct json_object *workers, struct admin_reader_resync *ret_resync);

#endif
