/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/service - notifications to the service manager: READY, STATUS and the watchdog.
 *
 * It implements the sd_notify(3) protocol if NOTIFY_SOCKET is set, and never blocks on the manager.
 * The watchdog is fed from the event loop, so systemd restarts a process whose loop hangs.
 */
#ifndef SUPERVISORD_BASE_OS_SERVICE_H
#define SUPERVISORD_BASE_OS_SERVICE_H

#include "base/loop.h"

struct service {
    struct loop *loop;
    struct loop_timer watchdog;
    int64_t watchdog_ns; /* 0 if no watchdog was requested. */
    char status[160];
    /* A notification such as READY=1 that is not sent yet because systemd's queue was full. */
    char pending_notification[96];
};

void service_start(struct service *service, struct loop *loop);
void service_ready(struct service *service);
/* Sets the line shown by systemctl status; it is sent only if it changed. */
__attribute__((format(printf, 2, 3))) void service_status(struct service *service,
                                                          const char *format, ...);
void service_reloading(struct service *service, struct monotime now);
void service_stopping(struct service *service);

#endif
