/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the notifications to the service manager, and that a manager that does not read never
 * blocks the process.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/systemd_notify.h"

struct fixture {
    struct loop *loop;
    struct systemd_notifier service;
    struct loop_timer stop_timer;
    int manager_fd;
    char text[512];
};

static void handle_stop_timer(struct loop_timer *timer, struct monotime now)
{
    (void)now;
    loop_stop(timer->owner, 0);
}

/* Listens on an abstract socket name, as the service manager in a container does. */
static void listen_as_manager(struct fixture *fixture)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char name[sizeof(address.sun_path)];

    const int length = snprintf(name, sizeof(name), "@regha-service-test-%d", (int)getpid());
    memcpy(address.sun_path, name, (size_t)length);
    address.sun_path[0] = '\0';
    fixture->manager_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fixture->manager_fd, (struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)length)),
                     0);
    setenv("NOTIFY_SOCKET", name, 1);
}

static void fixture_open(struct fixture *fixture, const char *watchdog_us)
{
    struct err err;

    memset(fixture, 0, sizeof(*fixture));
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    loop_timer_init(&fixture->stop_timer, "end", handle_stop_timer, fixture->loop);
    listen_as_manager(fixture);
    unsetenv("WATCHDOG_PID");
    if (watchdog_us != NULL)
        setenv("WATCHDOG_USEC", watchdog_us, 1);
    else
        unsetenv("WATCHDOG_USEC");
}

static void fixture_close(struct fixture *fixture)
{
    loop_free(fixture->loop);
    close(fixture->manager_fd);
    unsetenv("NOTIFY_SOCKET");
}

static void run_for(struct fixture *fixture, int64_t duration_ns)
{
    loop_timer_set(fixture->loop, &fixture->stop_timer, monotime_add(monotime_now(), duration_ns));
    loop_run(fixture->loop);
}

static const char *receive_notification(struct fixture *fixture)
{
    const ssize_t used = recv(fixture->manager_fd, fixture->text, sizeof(fixture->text) - 1, 0);

    fixture->text[used > 0 ? used : 0] = '\0';
    return fixture->text;
}

static void notifies_each_state_change(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture, NULL);
    systemd_notify_init(&fixture.service, fixture.loop);
    systemd_notify_ready(&fixture.service);
    assert_string_equal(receive_notification(&fixture), "READY=1");
    systemd_notify_reloading(&fixture.service, (struct monotime){5000000});
    assert_string_equal(receive_notification(&fixture), "RELOADING=1\nMONOTONIC_USEC=5000");
    systemd_notify_stopping(&fixture.service);
    assert_string_equal(receive_notification(&fixture), "STOPPING=1");
    assert_string_equal(receive_notification(&fixture), "");
    fixture_close(&fixture);
}

static void sends_status_only_on_change(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture, NULL);
    systemd_notify_init(&fixture.service, fixture.loop);
    systemd_notify_status(&fixture.service, "active on %d", 2);
    systemd_notify_status(&fixture.service, "active on %d", 2);
    assert_string_equal(receive_notification(&fixture), "STATUS=active on 2");
    assert_string_equal(receive_notification(&fixture), "");
    systemd_notify_status(&fixture.service, "active on %d", 3);
    assert_string_equal(receive_notification(&fixture), "STATUS=active on 3");
    fixture_close(&fixture);
}

static void pings_watchdog_three_times_per_period(void **state)
{
    struct fixture fixture;
    struct monotime earliest = monotime_now();

    (void)state;
    fixture_open(&fixture, "30000");
    systemd_notify_init(&fixture.service, fixture.loop);
    assert_int_equal(fixture.service.watchdog_timeout_ns, 30 * NS_PER_MS);
    for (int i = 0; i < 4; i++) {
        const struct monotime due = fixture.service.watchdog_timer.deadline;

        /* Each ping schedules the next one 10 ms later, however late it was itself. */
        assert_string_equal(receive_notification(&fixture), "WATCHDOG=1");
        assert_string_equal(receive_notification(&fixture), "");
        assert_in_range(due.ns - 10 * NS_PER_MS, earliest.ns, monotime_now().ns);
        loop_timer_set(fixture.loop, &fixture.stop_timer, due);
        loop_run(fixture.loop);
        earliest = due;
    }
    fixture_close(&fixture);
}

static void without_a_watchdog_no_timer_runs(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture, NULL);
    systemd_notify_init(&fixture.service, fixture.loop);
    assert_true(fixture.service.watchdog_timer.deadline.ns == MONOTIME_NEVER.ns);
    assert_string_equal(receive_notification(&fixture), "");
    fixture_close(&fixture);
}

/* sd_notify(3) would block forever here. */
static void retries_later_if_socket_is_full(void **state)
{
    struct fixture fixture;
    const char *message = "";
    char last_received[sizeof(fixture.text)] = "";

    (void)state;
    fixture_open(&fixture, NULL);
    systemd_notify_init(&fixture.service, fixture.loop);
    for (int i = 0; i < 100000 && fixture.service.pending_notification[0] == '\0'; i++)
        systemd_notify_ready(&fixture.service);
    systemd_notify_stopping(&fixture.service);
    assert_string_equal(fixture.service.pending_notification, "STOPPING=1");
    while (*receive_notification(&fixture) != '\0')
        ;
    run_for(&fixture, 300 * NS_PER_MS);
    while (*(message = receive_notification(&fixture)) != '\0')
        snprintf(last_received, sizeof(last_received), "%s", message);
    assert_string_equal(last_received, "STOPPING=1");
    assert_string_equal(fixture.service.pending_notification, "");
    fixture_close(&fixture);
}

static void works_without_service_manager(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture, NULL);
    unsetenv("NOTIFY_SOCKET");
    systemd_notify_init(&fixture.service, fixture.loop);
    systemd_notify_ready(&fixture.service);
    systemd_notify_status(&fixture.service, "alone");
    setenv("NOTIFY_SOCKET", "/nowhere/at/all", 1);
    systemd_notify_stopping(&fixture.service);
    setenv("NOTIFY_SOCKET", "no path", 1);
    systemd_notify_stopping(&fixture.service);
    assert_string_equal(fixture.service.pending_notification, "");
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(notifies_each_state_change),
        cmocka_unit_test(sends_status_only_on_change),
        cmocka_unit_test(pings_watchdog_three_times_per_period),
        cmocka_unit_test(without_a_watchdog_no_timer_runs),
        cmocka_unit_test(retries_later_if_socket_is_full),
        cmocka_unit_test(works_without_service_manager),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
