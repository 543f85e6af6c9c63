/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reader - reads Garage's answers and the record of layout.h, and writes that record.
 *
 * The readers return false if the input is malformed. They accept NULL.
 */
#ifndef SUPERVISORD_ADMIN_GARAGE_READER_H
#define SUPERVISORD_ADMIN_GARAGE_READER_H

#include "supervisord/tools/admin/garage/layout.h"
#include "supervisord/tools/admin/garage/workers.h"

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

/* Reads one server's list in the answer to ListWorkers. `receiver_id` is as in resync.h. */
bool admin_reader_read_workers(struct json_object *list, const char *receiver_id,
                               struct admin_workers *ret_workers);

/* Whether the answer to InspectObject has this version, and its upload was completed. */
bool admin_reader_has_complete_version(struct json_object *answer, const char *version_id);

/*
 * Returns the value of a metric in Prometheus's text format, from the first series that contains
 * `label`, which may be empty. Garage omits a counter that is 0.
 */
uint32_t admin_reader_get_metric(const char *text, const char *name, const char *label);

/* Whether a server in the answer to GetClusterStatus can stay behind without regha noticing it. */
bool admin_reader_may_have_stuck_server(struct json_object *status);

#endif
