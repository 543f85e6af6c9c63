/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unit - stops and starts the unit of regha's own Garage. The functions wait for systemd's reply. */
#ifndef SUPERVISORD_ADMIN_MONITOR_UNIT_H
#define SUPERVISORD_ADMIN_MONITOR_UNIT_H

#include <stdbool.h>

/* Returns false if the server runs or is about to restart, or if systemd does not reply. */
bool admin_monitor_unit_is_stopped(void);

/* Both return whether systemd has accepted the job. */
bool admin_monitor_unit_stop(void);
bool admin_monitor_unit_start(void);

#endif
