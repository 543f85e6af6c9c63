/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unit - stops and starts the unit of regha's own Garage. The functions wait for systemd's reply. */
#ifndef SUPERVISORD_ADMIN_MONITOR_UNIT_H
#define SUPERVISORD_ADMIN_MONITOR_UNIT_H

enum admin_monitor_unit_state {
    ADMIN_MONITOR_UNIT_RUNNING,  /* Also if it is about to restart, or if systemd does not reply. */
    ADMIN_MONITOR_UNIT_STOPPING, /* Even a killed server stays so for as long as its disk hangs. */
    ADMIN_MONITOR_UNIT_STOPPED,
};

enum admin_monitor_unit_state admin_monitor_unit_get_state(void);

/* These return whether systemd has accepted the request. */
bool admin_monitor_unit_stop(void);
bool admin_monitor_unit_kill(void);
bool admin_monitor_unit_start(void);

#endif
