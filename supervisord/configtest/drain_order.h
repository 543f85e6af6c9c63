/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drain_order - whether regha-drain.service ends before the MinIO of this machine does.
 *
 * It is ordered after minio.service. A MinIO of another name, or in a container, is stopped beside it at a
 * shutdown, and the registry that still serves loses its storage, unless a drop-in names that unit.
 */
#ifndef SUPERVISORD_CONFIGTEST_DRAIN_ORDER_H
#define SUPERVISORD_CONFIGTEST_DRAIN_ORDER_H

#include <stdbool.h>
#include <stdio.h>

#define DRAIN_ORDER_UNIT_BYTES 256

/*
 * The unit that a stop of the system ends, by a line of /proc/PID/cgroup: for a container that docker keeps
 * it is docker.service. False: the line names none.
 */
bool drain_order_unit(const char *line, char ret_unit[DRAIN_ORDER_UNIT_BYTES]);

/* Whether a drop-in with this text has it in After=. */
bool drain_order_lists_unit(const char *text, const char *unit);

/* Warns of each MinIO that runs here as a unit that no drop-in in /etc names. */
void drain_order_warn(FILE *err);

#endif
