/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/service.h"

#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <systemd/sd-daemon.h>

#include "base/cleanup.h"

#define RETRY_NS (100 * NS_PER_MS)

/*
 * $NOTIFY_SOCKET is a path, or "@name" in the abstract namespace. Returns the address length, or 0
 * if it is unusable.
 */
static socklen_t manager_address(struct sockaddr_un *address)
{
    const char *path = getenv("NOTIFY_SOCKET");
    const size_t length = path != NULL ? strlen(path) : 0;

    if (length < 2 || length >= sizeof(address->sun_path) || (*path != '/' && *path != '@'))
        return 0;
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(address->sun_path, path, length);
    if (*path == '@')
        address->sun_path[0] = '\0';
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
}

/*
 * Sends the same datagram as sd_notify(3), but without blocking, because a hung service manager
 * would otherwise stop the VRRP adverts. Returns 0, or -EAGAIN if the manager's queue is full.
 */
static int notify(const char *state)
{
    struct sockaddr_un address;
    const socklen_t length = manager_address(&address);

    if (length == 0)
        return 0;
    CLEANUP(cleanup_close)
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && sendto(fd, state, strlen(state), MSG_DONTWAIT | MSG_NOSIGNAL,
                          (const struct sockaddr *)&address, length) >= 0)
        return 0;
    return errno == EAGAIN ? -EAGAIN : 0; /* Any other error means that the manager is gone. */
}

/*
 * Sends a notification, and retries later if systemd's queue is full. It replaces any earlier
 * notification that is still unsent.
 */
static void notify_state_change(struct service *service, const char *state)
{
    service->pending_notification[0] = '\0';
    if (notify(state) == 0)
        return;
    snprintf(service->pending_notification, sizeof(service->pending_notification), "%s", state);
    (void)loop_timer_set(service->loop, &service->watchdog, monotime_add(monotime_now(), RETRY_NS));
}

static void feed_watchdog(struct loop_timer *timer, struct monotime now)
{
    struct service *service = timer->owner;

    if (service->pending_notification[0] != '\0' && notify(service->pending_notification) == 0)
        service->pending_notification[0] = '\0';
    if (service->watchdog_ns > 0)
        (void)notify("WATCHDOG=1");

    int64_t wait_ns = service->watchdog_ns / 3;
    if (service->pending_notification[0] != '\0' && (wait_ns == 0 || wait_ns > RETRY_NS))
        wait_ns = RETRY_NS;
    /* If there is no memory for the timer, the watchdog kills this process, as intended. */
    if (wait_ns > 0)
        (void)loop_timer_set(service->loop, timer, monotime_add(now, wait_ns));
}

void service_start(struct service *service, struct loop *loop)
{
    uint64_t watchdog_us = 0;

    *service = (struct service){.loop = loop};
    loop_timer_init(&service->watchdog, "watchdog", feed_watchdog, service);
    if (sd_watchdog_enabled(0, &watchdog_us) > 0)
        service->watchdog_ns = (int64_t)watchdog_us * NS_PER_US;
    feed_watchdog(&service->watchdog, monotime_now());
}

void service_ready(struct service *service)
{
    notify_state_change(service, "READY=1");
}

void service_status(struct service *service, const char *format, ...)
{
    char status[sizeof(service->status)];
    char state[sizeof("STATUS=") + sizeof(status)];
    va_list args;

    va_start(args, format);
    vsnprintf(status, sizeof(status), format, args);
    va_end(args);
    if (strcmp(status, service->status) == 0)
        return;
    snprintf(state, sizeof(state), "STATUS=%s", status);
    /* An unsent status is not recorded, so the next call sends it again. */
    if (notify(state) == 0)
        memcpy(service->status, status, sizeof(status));
}

void service_reloading(struct service *service, struct monotime now)
{
    char state[sizeof(service->pending_notification)];

    snprintf(state, sizeof(state), "RELOADING=1\nMONOTONIC_USEC=%lld",
             (long long)(now.ns / NS_PER_US));
    notify_state_change(service, state);
}

void service_stopping(struct service *service)
{
    notify_state_change(service, "STOPPING=1");
}
