/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * monitor - `regha-admin monitor`, which watches this node's Garage server on behalf of reghad.
 *
 * It tests the server's disks. If regha has created the server, it also stops it after a disk failure
 * when reghad permits that, starts it when the disk works again, and has it catch up after each
 * disruption. It also runs the daily cleanup of settings/model/upload_cleanup.h.
 *
 * Child processes access the disks and the admin API, as the server's user.
 * settings/garage_monitor.h has the request and the report. The monitor exits when the requests end.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_MONITOR_H
#define SUPERVISORD_ADMIN_MONITOR_MONITOR_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_monitor_run;

#endif
