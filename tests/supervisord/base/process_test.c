/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a process's self-reported state against the kernel's values, and the process helpers. */
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "base/os/system.h"

static void reports_own_process_statistics(void **state)
{
    struct process_stats current;
    struct process_stats later;
    struct loop *loop;
    struct err err;

    (void)state;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    process_read_stats(loop, &current);
    assert_int_equal(current.pid, getpid());
    assert_in_range(current.resident_memory_bytes, 256 * 1024, INT64_C(4) << 30);
    assert_string_equal(current.version, REGHA_VERSION);
    assert_string_equal(current.longest_stall_handler, "");
    /* The start time is in the past, but not by more than the test's maximum run time. */
    const int64_t age_ns = monotime_now().ns - current.started_at_ns;
    assert_in_range(age_ns + NS_PER_S, 0, 120 * NS_PER_S);
    process_read_stats(loop, &later);
    assert_int_equal(later.started_at_ns, current.started_at_ns);
    assert_true(later.cpu_time_ns >= current.cpu_time_ns);
    loop_free(loop);
}

static void parses_stat_with_parentheses_in_name(void **state)
{
    struct process_stats before;
    struct process_stats after;
    struct loop *loop;
    struct err err;

    (void)state;
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    process_read_stats(loop, &before);
    prctl(PR_SET_NAME, ") 1 (2");
    process_read_stats(loop, &after);
    assert_int_equal(after.started_at_ns, before.started_at_ns);
    loop_free(loop);
}

static void raises_open_file_limit(void **state)
{
    struct rlimit file_limit;

    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &file_limit), 0);
    file_limit.rlim_cur = 64;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &file_limit), 0);
    process_raise_open_file_limit();
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &file_limit), 0);
    assert_int_equal(file_limit.rlim_cur, MIN(file_limit.rlim_max, 65536));
}

static void state_survives_round_trip(void **state)
{
    struct process_stats sent = {
        .pid = 7,
        .started_at_ns = INT64_C(1) << 40,
        .timer_lateness_buckets = {1, 2, 3},
        .timer_lateness_count = 6,
        .loop_stall_count = 2,
        .stalled_callback_count = 1,
        .stalled_callbacks = {{"netlink", 2}},
        .longest_stall_handler = "watchdog",
        .version = "1.2.3",
    };
    struct process_stats received;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)state;
    const int length = wire_encode(&process_stats_layout, &sent, bytes, sizeof(bytes));
    assert_true(length > 0);
    assert_int_equal(
        wire_decode(&process_stats_layout, bytes, (size_t)length, &received, sizeof(received)), 0);
    assert_memory_equal(&received, &sent, sizeof(sent));
}

static void raising_priority_never_lowers_it(void **state)
{
    const int niceness = MAX(5, getpriority(PRIO_PROCESS, 0)); /* Only root can reduce it. */

    (void)state;
    assert_int_equal(setpriority(PRIO_PROCESS, 0, niceness), 0);
    process_raise_priority(niceness + 5);
    assert_int_equal(getpriority(PRIO_PROCESS, 0), niceness);
    process_raise_priority(-1);
    assert_int_equal(getpriority(PRIO_PROCESS, 0), geteuid() == 0 ? -1 : niceness);
}

/* Restarting a unit stops the process with such a signal, which must not look like a crash. */
static void stop_signal_exits_with_success(void **state)
{
    int wait_status = -1;
    const pid_t pid = fork();

    (void)state;
    if (pid == 0) {
        process_exit_on_signal(SIGUSR2);
        (void)raise(SIGUSR2);
        _exit(EXIT_FAILURE);
    }
    assert_int_equal(waitpid(pid, &wait_status, 0), pid);
    assert_true(WIFEXITED(wait_status));
    assert_int_equal(WEXITSTATUS(wait_status), EXIT_SUCCESS);
}

static int return_seven(void *argument)
{
    (void)argument;
    return 7;
}

static void reports_child_exit_status(void **state)
{
    struct pollfd exit_poll = {.fd = process_start_child(return_seven, NULL, KEPT_FDS_NONE, NULL),
                               .events = POLLIN};

    (void)state;
    assert_true(exit_poll.fd >= 0);
    assert_int_equal(poll(&exit_poll, 1, 30000), 1);
    assert_int_equal(process_reap_child(exit_poll.fd), 7);
}

#define TEST_FD_COUNT 5

static void open_test_fds(int fds[TEST_FD_COUNT])
{
    for (size_t i = 0; i < TEST_FD_COUNT; i++)
        assert_true((fds[i] = open("/dev/null", O_RDONLY)) >= 0);
}

static void close_test_fds(const int fds[TEST_FD_COUNT])
{
    for (size_t i = 0; i < TEST_FD_COUNT; i++)
        close(fds[i]);
}

/* Returns one bit for each of the descriptors that is open. */
static int find_open_fds(void *argument)
{
    const int *fds = argument;
    int mask = 0;

    for (int i = 0; i < TEST_FD_COUNT; i++)
        mask |= (fcntl(fds[i], F_GETFD) >= 0) << i;
    return mask;
}

static int find_fds_of_child(int *fds, struct kept_fds kept)
{
    return process_reap_child(process_start_child(find_open_fds, fds, kept, NULL));
}

static void child_has_only_the_kept_descriptors(void **state)
{
    int fds[TEST_FD_COUNT];

    (void)state;
    open_test_fds(fds);
    assert_int_equal(find_fds_of_child(fds, KEPT_FDS_NONE), 0);
    assert_int_equal(find_fds_of_child(fds, KEPT_FDS(fds[3], -1, fds[1], fds[3])), 0b01010);
    assert_int_equal(find_fds_of_child(fds, KEPT_FDS(fds[0], fds[1], STDIN_FILENO)), 0b00011);
    close_test_fds(fds);
}

#define NO_SECCOMP 255

static int find_fds_without_close_range(void *argument)
{
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_close_range, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {ARRAY_SIZE(rules), rules};
    int fds[TEST_FD_COUNT];

    (void)argument;
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0)
        return NO_SECCOMP;
    open_test_fds(fds);
    return find_fds_of_child(fds, KEPT_FDS(fds[2]));
}

static void descriptors_are_closed_on_an_old_kernel(void **state)
{
    const int status = process_reap_child(
        process_start_child(find_fds_without_close_range, NULL, KEPT_FDS_NONE, NULL));

    (void)state;
    if (status == NO_SECCOMP)
        skip();
    assert_int_equal(status, 0b00100);
}

static void program_inherits_only_the_passed_descriptor(void **state)
{
    int fds[TEST_FD_COUNT];
    char path[32];
    const char *const exists[] = {"test", "-e", path, NULL};

    (void)state;
    open_test_fds(fds);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fds[4]);
    assert_int_equal(process_run(exists, STDOUT_FILENO, STDERR_FILENO), 1);
    assert_int_equal(process_run_with_fd(exists, fds[3], STDOUT_FILENO, STDERR_FILENO), 1);
    assert_int_equal(process_run_with_fd(exists, fds[4], STDOUT_FILENO, STDERR_FILENO), 0);
    close_test_fds(fds);
}

static void missing_program_is_reported_and_reaped(void **state)
{
    const char *const arguments[] = {"/no/such/program", NULL};

    (void)state;
    assert_int_equal(process_run(arguments, STDOUT_FILENO, STDERR_FILENO), -ENOENT);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

/* The child shares one CPU with this process, which polls without a pause. */
static void measures_the_wait_for_a_cpu(void **state)
{
    const struct monotime deadline = monotime_add(monotime_now(), 30 * NS_PER_S);
    cpu_set_t all_cpus, one_cpu;
    int64_t wait_ns = 0;

    (void)state;
    if (access("/proc/self/schedstat", R_OK) < 0)
        skip();
    CPU_ZERO(&one_cpu);
    CPU_SET((size_t)sched_getcpu(), &one_cpu);
    assert_int_equal(sched_getaffinity(0, sizeof(all_cpus), &all_cpus), 0);
    assert_int_equal(sched_setaffinity(0, sizeof(one_cpu), &one_cpu), 0);
    const pid_t parent = getpid(), child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        while (getppid() == parent)
            continue;
        _exit(0);
    }
    while (wait_ns < 50 * NS_PER_MS && !monotime_is_deadline_reached(deadline, monotime_now()))
        wait_ns = process_read_cpu_wait_ns(child);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_int_equal(sched_setaffinity(0, sizeof(all_cpus), &all_cpus), 0);
    assert_true(wait_ns >= 50 * NS_PER_MS);
    assert_int_equal(process_read_cpu_wait_ns(child), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_own_process_statistics),
        cmocka_unit_test(parses_stat_with_parentheses_in_name),
        cmocka_unit_test(raises_open_file_limit),
        cmocka_unit_test(state_survives_round_trip),
        cmocka_unit_test(raising_priority_never_lowers_it),
        cmocka_unit_test(stop_signal_exits_with_success),
        cmocka_unit_test(reports_child_exit_status),
        cmocka_unit_test(child_has_only_the_kept_descriptors),
        cmocka_unit_test(descriptors_are_closed_on_an_old_kernel),
        cmocka_unit_test(program_inherits_only_the_passed_descriptor),
        cmocka_unit_test(missing_program_is_reported_and_reaped),
        cmocka_unit_test(measures_the_wait_for_a_cpu),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
