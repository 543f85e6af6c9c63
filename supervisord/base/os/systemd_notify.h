/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/systemd_notify - notifications to the service manager: READY, STATUS and the watchdog.
 *
 * It implements the sd_notify(3) protocol if NOTIFY_SOCKET is set, and never blocks on the manager.
 * The watchdog is fed from the event loop, so systemd restarts a process whose loop hangs.
 */
#ifndef SUPERVISORD_BASE_OS_SYSTEMD_NOTIFY_H
#define SUPERVISORD_BASE_OS_SYSTEMD_NOTIFY_H

#include "base/loop.h"

struct systemd_notifier {
    struct loop *loop;
    struct loop_timer watchdog_timer;
    int64_t watchdog_timeout_ns; /* Timeout of systemd's watchdog; 0 if it is disabled. */
    char status[160];
    /* A notification such as READY=1 that is not sent yet because systemd's queue was full. */
    char pending_notification[96];
};

void systemd_notify_init(struct systemd_notifier *systemd_notifier, struct loop *loop);
void systemd_notify_ready(struct systemd_notifier *systemd_notifier);
/* Sets the line shown by systemctl status; it is sent only if it changed. */
__attribute__((format(printf, 2, 3))) void
systemd_notify_status(struct systemd_notifier *systemd_notifier, const char *format, ...);
void systemd_notify_reloading(struct systemd_notifier *systemd_notifier, struct monotime now);
void systemd_notify_stopping(struct systemd_notifier *systemd_notifier);

/* Replaces the descriptor that systemd holds across restarts; -1 means none. Returns 0 or -EAGAIN. */
int systemd_notify_store_fd(int fd);
/* Closes the copies that a restarted process inherits. systemd keeps its own. */
void systemd_notify_close_stored_fds(void);

#endif
