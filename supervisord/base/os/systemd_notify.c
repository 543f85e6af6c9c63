/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/systemd_notify.h"

#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <systemd/sd-daemon.h>

#include "base/cleanup.h"
#include "base/strbuf.h"

#define NOTIFY_RETRY_DELAY_NS (100 * NS_PER_MS)

/*
 * $NOTIFY_SOCKET is a path, or "@name" in the abstract namespace. Returns the address length, or 0
 * if it is unusable.
 */
static socklen_t get_notify_socket_address(struct sockaddr_un *address)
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
static int send_notification_with_fd(const char *state, int passed_fd)
{
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(passed_fd))] = {0};
    struct iovec data = {(void *)(uintptr_t)state, strlen(state)};
    struct sockaddr_un address;
    const socklen_t length = get_notify_socket_address(&address);
    struct msghdr message = {
        .msg_name = &address, .msg_namelen = length, .msg_iov = &data, .msg_iovlen = 1};

    if (length == 0)
        return 0;
    if (passed_fd >= 0) {
        struct cmsghdr *header = (void *)control;

        *header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(passed_fd)),
                                   .cmsg_level = SOL_SOCKET,
                                   .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(header), &passed_fd, sizeof(passed_fd));
        message.msg_control = control;
        message.msg_controllen = sizeof(control);
    }
    CLEANUP(cleanup_close)
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
        return 0;
    /* Any other error means that the service manager is gone, so a retry would not help. */
    return errno == EAGAIN ? -EAGAIN : 0;
}

static int send_notification(const char *state)
{
    return send_notification_with_fd(state, -1);
}

/*
 * Sends a notification, and retries later if systemd's queue is full. It replaces any earlier
 * notification that is still unsent.
 */
static void send_notification_with_retry(struct systemd_notifier *systemd_notifier,
                                         const char *state)
{
    systemd_notifier->pending_notification[0] = '\0';
    if (send_notification(state) == 0)
        return;
    snprintf(systemd_notifier->pending_notification, sizeof(systemd_notifier->pending_notification),
             "%s", state);
    (void)loop_timer_set(systemd_notifier->loop, &systemd_notifier->watchdog_timer,
                         monotime_add(monotime_now(), NOTIFY_RETRY_DELAY_NS));
}

static void feed_watchdog(struct loop_timer *timer, struct monotime now)
{
    struct systemd_notifier *systemd_notifier = timer->owner;

    if (systemd_notifier->pending_notification[0] != '\0' &&
        send_notification(systemd_notifier->pending_notification) == 0)
        systemd_notifier->pending_notification[0] = '\0';
    if (systemd_notifier->watchdog_timeout_ns > 0)
        (void)send_notification("WATCHDOG=1");

    int64_t wait_ns = systemd_notifier->watchdog_timeout_ns / 3;
    if (systemd_notifier->pending_notification[0] != '\0' &&
        (wait_ns == 0 || wait_ns > NOTIFY_RETRY_DELAY_NS))
        wait_ns = NOTIFY_RETRY_DELAY_NS;
    /*
     * If the timer cannot be set for lack of memory, no more keep-alives are sent and systemd's
     * watchdog kills this process, which is acceptable.
     */
    if (wait_ns > 0)
        (void)loop_timer_set(systemd_notifier->loop, timer, monotime_add(now, wait_ns));
}

void systemd_notify_init(struct systemd_notifier *systemd_notifier, struct loop *loop)
{
    uint64_t watchdog_us = 0;

    *systemd_notifier = (struct systemd_notifier){.loop = loop};
    loop_timer_init(&systemd_notifier->watchdog_timer, "watchdog", feed_watchdog, systemd_notifier);
    if (sd_watchdog_enabled(0, &watchdog_us) > 0)
        systemd_notifier->watchdog_timeout_ns = (int64_t)watchdog_us * NS_PER_US;
    feed_watchdog(&systemd_notifier->watchdog_timer, monotime_now());
}

void systemd_notify_ready(struct systemd_notifier *systemd_notifier)
{
    send_notification_with_retry(systemd_notifier, "READY=1");
}

void systemd_notify_status(struct systemd_notifier *systemd_notifier, const char *format, ...)
{
    char status[sizeof(systemd_notifier->status)];
    char state[sizeof("STATUS=") + sizeof(status)];
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(status, sizeof(status), format, args);
    va_end(args);
    if (strcmp(status, systemd_notifier->status) == 0)
        return;
    snprintf(state, sizeof(state), "STATUS=%s", status);
    /* An unsent status is not recorded, so the next call sends it again. */
    if (send_notification(state) == 0)
        memcpy(systemd_notifier->status, status, sizeof(status));
}

void systemd_notify_reloading(struct systemd_notifier *systemd_notifier, struct monotime now)
{
    char state[sizeof(systemd_notifier->pending_notification)];

    snprintf(state, sizeof(state), "RELOADING=1\nMONOTONIC_USEC=%lld",
             (long long)(now.ns / NS_PER_US));
    send_notification_with_retry(systemd_notifier, state);
}

void systemd_notify_stopping(struct systemd_notifier *systemd_notifier)
{
    send_notification_with_retry(systemd_notifier, "STOPPING=1");
}

int systemd_notify_store_fd(int fd)
{
    const int r = send_notification("FDSTOREREMOVE=1\nFDNAME=stored");

    if (r < 0 || fd < 0)
        return r;
    return send_notification_with_fd("FDSTORE=1\nFDNAME=stored\nFDPOLL=0", fd);
}

void systemd_notify_close_stored_fds(void)
{
    const int count = sd_listen_fds(true);

    for (int i = 0; i < count; i++)
        close(SD_LISTEN_FDS_START + i);
}
