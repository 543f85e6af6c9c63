/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shutdown_order - checks the systemd ordering that makes regha-drain.service finish before the
 * local storage server stops at shutdown.
 *
 * regha-drain.service lists the units of base/store_kind.h. A server with another unit, or in a container,
 * is stopped in parallel unless a drop-in adds its unit to After=. The registry would then lose its
 * storage while it still has clients.
 */
#ifndef SUPERVISORD_CONFIGTEST_SHUTDOWN_ORDER_H
#define SUPERVISORD_CONFIGTEST_SHUTDOWN_ORDER_H

#include <stdio.h>

#define SHUTDOWN_ORDER_UNIT_NAME_BYTES 256

/*
 * Parses a line of /proc/PID/cgroup and returns in `ret_unit` the systemd unit that stops the
 * process at shutdown. For a Docker container the unit is docker.service. Returns false if the line
 * names no unit.
 */
bool shutdown_order_parse_cgroup_unit(const char *line,
                                      char ret_unit[SHUTDOWN_ORDER_UNIT_NAME_BYTES]);

/* Whether the systemd drop-in file with the content `text` lists `unit` in After=. */
bool shutdown_order_has_after_dependency(const char *text, const char *unit);

/*
 * Warns about each local storage server whose systemd unit is missing from After= in the drop-ins of
 * regha-drain.service in /etc.
 */
void shutdown_order_warn_if_store_stops_early(FILE *err);

#endif
