/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook - `regha-admin garage-hook start|stop METADATA_DIRECTORY`, which garage.service runs as its user.
 *
 * Both update the record of record.h. `start` also delays a stale server until pushes are refused,
 * because the server answers listings as soon as it runs. The delay is bounded, and the unit ignores
 * failures, so Garage also starts without regha.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_HOOK_H
#define SUPERVISORD_ADMIN_MONITOR_HOOK_H

#define ADMIN_HOOK_COMMAND "garage-hook"

/* Returns the exit status. */
int admin_hook_run(const char *event, const char *directory);

#endif
