/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fields/error_counters - collects the error counters for `show errors`, and the snapshot of them
 * that `clear counters` saves.
 */
#ifndef SUPERVISORD_CONSOLE_FIELDS_ERROR_COUNTERS_H
#define SUPERVISORD_CONSOLE_FIELDS_ERROR_COUNTERS_H

#include "supervisord/world/world.h"

struct error_count_snapshot;

/*
 * Takes a snapshot of the counters for `clear counters`. `show errors` subtracts it; the metrics
 * are never reset. Returns NULL if out of memory.
 */
struct error_count_snapshot *error_counters_take_snapshot(const struct world *world);
void error_counters_free_snapshot(struct error_count_snapshot *snapshot); /* Accepts NULL. */

#endif
