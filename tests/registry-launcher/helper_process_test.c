/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests are skipped without root, which is needed to change user. */
#include "registry-launcher/spawn/helper_process.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define TIMEOUT_NS (20 * NS_PER_S)
#define LIMIT_NS   (200 * NS_PER_MS) /* Time limit for a job that hangs. */

struct fixture {
    struct loop *loop;
    struct registry_helper_process helper;
    char text[REGISTRY_HELPER_PROCESS_REPLY_BYTES];
    char failure[256];
    int reply_count, idle_count;
    bool had_fd;
    int64_t elapsed_ns;
    struct monotime started;
};

static void handle_done(void *owner, struct registry_helper_process_reply *reply,
                        struct monotime now)
{
    struct fixture *fixture = owner;

    fixture->reply_count++;
    fixture->elapsed_ns = monotime_since(fixture->started, now);
    fixture->had_fd = reply->fd >= 0;
    snprintf(fixture->failure, sizeof(fixture->failure), "%s",
             reply->error_message != NULL ? reply->error_message : "");
    if (reply->error_message == NULL)
        snprintf(fixture->text, sizeof(fixture->text), "%.*s", (int)reply->length_bytes,
                 (const char *)reply->bytes);
}

static void handle_idle(void *owner, struct monotime now)
{
    struct fixture *fixture = owner;

    (void)now;
    fixture->idle_count++;
    loop_stop(fixture->loop, 0);
}

typedef void work_fn(const void *argument, int socket);

static void run_job_with_limit(struct fixture *fixture, const char *user, work_fn *work,
                               int64_t limit_ns)
{
    const struct registry_helper_process_job job = {user, work, "argument", NULL};
    struct err err;

    if (geteuid() != 0)
        skip();
    *fixture = (struct fixture){.started = monotime_now()};
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    registry_helper_process_init(&fixture->helper, fixture->loop, "test", fixture);
    fixture->helper.on_done = handle_done;
    fixture->helper.on_child_reaped = handle_idle;
    assert_int_equal(
        registry_helper_process_start(&fixture->helper, &job, limit_ns, fixture->started, &err), 0);
    assert_true(registry_helper_process_is_busy(&fixture->helper));
    loop_run(fixture->loop);
    assert_false(registry_helper_process_is_busy(&fixture->helper));
    registry_helper_process_fini(&fixture->helper);
    loop_free(fixture->loop);
    assert_int_equal(fixture->reply_count, 1);
    assert_int_equal(fixture->idle_count, 1);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

static void run_job(struct fixture *fixture, const char *user, work_fn *work)
{
    run_job_with_limit(fixture, user, work, TIMEOUT_NS);
}

static void send_uid(const void *argument, int socket)
{
    char text[64];
    const int length = snprintf(text, sizeof(text), "%s uid %u", (const char *)argument, getuid());
    const int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

    registry_helper_process_send_reply(socket, text, (size_t)length, fd);
}

static void hang(const void *argument, int socket)
{
    (void)argument;
    (void)socket;
    for (;;)
        pause();
}

static void compute_beyond_limit(const void *argument, int socket)
{
    const struct monotime started_at = monotime_now();

    while (monotime_since(started_at, monotime_now()) < 3 * LIMIT_NS)
        continue;
    send_uid(argument, socket);
}

static void compute_forever(const void *argument, int socket)
{
    (void)argument;
    (void)socket;
    for (;;)
        (void)monotime_now();
}

static void crash(const void *argument, int socket)
{
    (void)argument;
    (void)socket;
    (void)kill(getpid(), SIGKILL);
}

static void send_oversized_reply(const void *argument, int socket)
{
    static const char text[4 * REGISTRY_HELPER_PROCESS_REPLY_BYTES] = {'x'};

    (void)argument;
    registry_helper_process_send_reply(socket, text, sizeof(text), -1);
}

/*
 * The helper must inherit only its socket, because its user may not have access to the launcher's
 * other descriptors.
 */
static void count_descriptors(const void *argument, int socket)
{
    char text[64];
    int count = 0;

    (void)argument;
    for (int fd = 0; fd < 1024; fd++)
        count += fcntl(fd, F_GETFD) >= 0 && fd > STDERR_FILENO;
    registry_helper_process_send_reply(socket, text,
                                       (size_t)snprintf(text, sizeof(text), "%d", count), -1);
}

static void replies_as_requested_user(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job(&fixture, "nobody", send_uid);
    assert_string_equal(fixture.text, "argument uid 65534");
    assert_string_equal(fixture.failure, "");
    assert_true(fixture.had_fd);
}

static void times_out_hanging_helper(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job_with_limit(&fixture, "nobody", hang, LIMIT_NS);
    assert_string_equal(fixture.failure, "the helper process timed out");
    assert_true(fixture.elapsed_ns >= LIMIT_NS);
}

static void extends_deadline_of_busy_helper(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job_with_limit(&fixture, "nobody", compute_beyond_limit, LIMIT_NS);
    assert_string_equal(fixture.failure, "");
    run_job_with_limit(&fixture, "nobody", compute_forever, 2 * NS_PER_MS);
    assert_string_equal(fixture.failure, "the helper process timed out");
}

static void reports_helper_crash(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job(&fixture, "nobody", crash);
    assert_string_equal(fixture.failure, "the helper process died");
}

static void rejects_root_and_unknown_user(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job(&fixture, "root", send_uid);
    assert_string_equal(fixture.failure,
                        "user root has uid 0; regha-launcher does not run programs as root");
    run_job(&fixture, "nobody-of-that-name", send_uid);
    assert_string_equal(fixture.failure, "user nobody-of-that-name does not exist");
}

static void truncates_oversized_reply(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job(&fixture, "nobody", send_oversized_reply);
    assert_true(strlen(fixture.text) < REGISTRY_HELPER_PROCESS_REPLY_BYTES);
}

static void inherits_only_its_socket(void **state)
{
    struct fixture fixture;

    (void)state;
    run_job(&fixture, "nobody", count_descriptors);
    assert_string_equal(fixture.text, "1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replies_as_requested_user),
        cmocka_unit_test(times_out_hanging_helper),
        cmocka_unit_test(extends_deadline_of_busy_helper),
        cmocka_unit_test(reports_helper_crash),
        cmocka_unit_test(rejects_root_and_unknown_user),
        cmocka_unit_test(truncates_oversized_reply),
        cmocka_unit_test(inherits_only_its_socket),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
