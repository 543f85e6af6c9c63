/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests worker processes that exit, that hang, and that are still running when the parent ends. */
#include "base/os/child_job.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/cleanup.h"
#include "base/os/directory_lock.h"
#include "base/os/process.h"

#define TIMEOUT_MS 30000

struct fixture {
    struct loop *loop;
    struct child_job work;
    int pipe_fds[2]; /* A pipe that the child writes to. */
    int calls, status;
};

static void handle_done(void *argument, int status, struct monotime now)
{
    struct fixture *fixture = argument;

    (void)now;
    fixture->calls++;
    fixture->status = status;
    assert_false(child_job_is_busy(&fixture->work));
    loop_stop(fixture->loop, 0);
}

static int return_seven(void *argument)
{
    (void)argument;
    return 7;
}

static int hang(void *argument)
{
    (void)argument;
    for (;;)
        pause();
    return 0;
}

static int write_late(void *argument)
{
    const struct fixture *fixture = argument;

    usleep(100 * 1000);
    return write(fixture->pipe_fds[1], "x", 1) != 1;
}

static void prepare_work(struct fixture *fixture, int (*run)(void *argument), int64_t limit_ns)
{
    struct err err;

    memset(fixture, 0, sizeof(*fixture));
    assert_int_equal(loop_new(NS_PER_S, &fixture->loop, &err), 0);
    assert_int_equal(pipe(fixture->pipe_fds), 0);
    child_job_init(&fixture->work, fixture->loop, "test");
    fixture->work.run = run;
    fixture->work.on_done = handle_done;
    fixture->work.argument = fixture;
    fixture->work.timeout_ns = limit_ns;
    fixture->work.kept_fds = KEPT_FDS(fixture->pipe_fds[1]);
}

static void start_work(struct fixture *fixture, int (*run)(void *argument), int64_t limit_ns)
{
    prepare_work(fixture, run, limit_ns);
    assert_int_equal(child_job_start(&fixture->work, monotime_now()), 0);
    assert_true(child_job_is_busy(&fixture->work));
}

static void fixture_close(struct fixture *fixture)
{
    child_job_fini(&fixture->work);
    assert_false(child_job_is_busy(&fixture->work));
    loop_free(fixture->loop);
    close(fixture->pipe_fds[0]);
    close(fixture->pipe_fds[1]);
}

static void reports_status_and_can_run_again(void **state)
{
    struct fixture fixture;

    (void)state;
    start_work(&fixture, return_seven, 30 * NS_PER_S);
    for (int round = 1; round <= 2; round++) {
        loop_run(fixture.loop);
        assert_int_equal(fixture.calls, round);
        assert_int_equal(fixture.status, 7);
        if (round == 1)
            assert_int_equal(child_job_start(&fixture.work, monotime_now()), 0);
    }
    fixture_close(&fixture);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

static void kills_worker_at_time_limit(void **state)
{
    struct fixture fixture;

    (void)state;
    start_work(&fixture, hang, 20 * NS_PER_MS);
    loop_run(fixture.loop);
    assert_int_equal(fixture.calls, 1);
    assert_int_equal(fixture.status, -EINTR);
    fixture_close(&fixture);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

/* Shutdown waits only for work that has no time limit. */
static void fini_waits_only_for_unlimited_work(void **state)
{
    struct fixture fixture;
    char byte = 0;

    (void)state;
    start_work(&fixture, write_late, CHILD_JOB_NO_TIMEOUT);
    const int read_fd = dup(fixture.pipe_fds[0]);
    fixture_close(&fixture);
    assert_int_equal(read(read_fd, &byte, 1), 1);
    assert_int_equal(byte, 'x');
    close(read_fd);
    start_work(&fixture, hang, 3600 * NS_PER_S);
    fixture_close(&fixture);
    assert_true(waitpid(-1, NULL, 0) > 0); /* The child was killed but not reaped. */
    assert_int_equal(fixture.calls, 0);
}

/* Whether all writers of the pipe close it without having written. */
static bool ends_without_data(int fd)
{
    char byte;

    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, TIMEOUT_MS) == 1 &&
           read(fd, &byte, 1) == 0;
}

static void hung_job_holds_no_other_descriptor(void **state)
{
    struct fixture fixture;
    int fds[2];

    (void)state;
    assert_int_equal(pipe(fds), 0);
    start_work(&fixture, hang, 3600 * NS_PER_S);
    close(fds[1]);
    assert_true(ends_without_data(fds[0]));
    close(fds[0]);
    fixture_close(&fixture);
    assert_true(waitpid(-1, NULL, 0) > 0);
}

static void stop_self(void)
{
    (void)raise(SIGSTOP);
}

static int stop_and_write(void *argument)
{
    stop_self();
    return write_late(argument);
}

/* Runs in a process that stands for the daemon. It dies when its job has stopped. */
[[noreturn]] static void die_beside_stopped_job(struct fixture *fixture, bool stops_at_fork)
{
    (void)setsid(); /* As under systemd. */
    (void)sigaction(SIGHUP, &(struct sigaction){.sa_handler = SIG_IGN},
                    NULL); /* reghad blocks it. */
    if (stops_at_fork)
        pthread_atfork(NULL, NULL, stop_self);
    _exit(child_job_start(&fixture->work, monotime_now()) < 0 ||
          waitpid(fixture->work.pid, NULL, WUNTRACED) < 0);
}

static void stopped_job_ends_with_its_parent_and_writes_nothing(void **state)
{
    (void)state;
    /* The emulation of a pidfd forks too, and would stop. */
    for (int stops_at_fork = 0; stops_at_fork <= process_is_pidfd_supported(); stops_at_fork++) {
        struct fixture fixture;
        int status;

        prepare_work(&fixture, stops_at_fork ? write_late : stop_and_write, CHILD_JOB_NO_TIMEOUT);
        const pid_t parent = fork();
        if (parent == 0)
            die_beside_stopped_job(&fixture, stops_at_fork);
        assert_int_equal(waitpid(parent, &status, 0), parent);
        assert_int_equal(status, 0);
        cleanup_close_and_reset(&fixture.pipe_fds[1]);
        assert_true(ends_without_data(fixture.pipe_fds[0]));
        fixture_close(&fixture);
    }
}

static int check_lock(void *argument)
{
    const struct fixture *fixture = argument;

    return directory_lock_is_held(fixture->work.locked_dir) ? 7 : 0;
}

static void job_waits_for_the_lock_while_the_loop_runs(void **state)
{
    char dir[] = "/tmp/regha-job-XXXXXX";
    struct fixture fixture;

    (void)state;
    assert_non_null(mkdtemp(dir));
    const int former_writer_fd = directory_lock_try(dir);
    assert_true(former_writer_fd >= 0);
    prepare_work(&fixture, check_lock, 100 * NS_PER_MS);
    fixture.work.locked_dir = dir;
    assert_int_equal(child_job_start(&fixture.work, monotime_now()), 0);
    loop_run(fixture.loop);
    assert_int_equal(fixture.status, -EINTR);

    fixture.work.timeout_ns = CHILD_JOB_NO_TIMEOUT;
    assert_int_equal(child_job_start(&fixture.work, monotime_now()), 0);
    close(former_writer_fd);
    loop_run(fixture.loop);
    assert_int_equal(fixture.status, 7);
    assert_false(directory_lock_is_held(dir));
    fixture_close(&fixture);
    assert_int_equal(rmdir(dir), 0);
}

static void fini_gives_up_on_unlimited_work_that_hangs(void **state)
{
    struct fixture fixture;

    (void)state;
    start_work(&fixture, hang, CHILD_JOB_NO_TIMEOUT);
    fixture_close(&fixture);
    assert_true(waitpid(-1, NULL, 0) > 0); /* The child was killed but not reaped. */
}

static void fini_without_init_is_safe(void **state)
{
    struct child_job work = {.loop = NULL};

    (void)state;
    child_job_fini(&work);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_status_and_can_run_again),
        cmocka_unit_test(kills_worker_at_time_limit),
        cmocka_unit_test(fini_waits_only_for_unlimited_work),
        cmocka_unit_test(hung_job_holds_no_other_descriptor),
        cmocka_unit_test(stopped_job_ends_with_its_parent_and_writes_nothing),
        cmocka_unit_test(job_waits_for_the_lock_while_the_loop_runs),
        cmocka_unit_test(fini_gives_up_on_unlimited_work_that_hangs),
        cmocka_unit_test(fini_without_init_is_safe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
