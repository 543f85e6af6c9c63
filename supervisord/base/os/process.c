/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/process.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/os/system.h"
#include "base/os/trace.h"
#include "base/os/version.h"
#include "base/strbuf.h"

static const struct wire_field process_stall_fields[] = {
    WIRE_TEXT_FIELD(process_callback_stall_count, name),
    WIRE_INT_FIELD(process_callback_stall_count, count),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field process_stats_fields[] = {
    WIRE_INT_FIELD(process_stats, pid),
    WIRE_INT_FIELD(process_stats, started_at_ns),
    WIRE_BYTES_FIELD(process_stats, timer_lateness_buckets),
    WIRE_INT_FIELD(process_stats, timer_lateness_count),
    WIRE_INT_FIELD(process_stats, timer_lateness_sum_ns),
    WIRE_INT_FIELD(process_stats, loop_stall_count),
    WIRE_ARRAY_FIELD(process_stats, stalled_callbacks, stalled_callback_count,
                     process_stall_fields),
    WIRE_TEXT_FIELD(process_stats, longest_stall_handler),
    WIRE_INT_FIELD(process_stats, longest_stall_ns),
    WIRE_INT_FIELD(process_stats, cpu_time_ns),
    WIRE_INT_FIELD(process_stats, resident_memory_bytes),
    WIRE_TEXT_FIELD(process_stats, version),
    WIRE_END_OF_FIELDS,
};

const struct wire_layout process_stats_layout = {
    .type = PROCESS_STATS_MESSAGE_TYPE,
    .version = 2,
    .struct_bytes = sizeof(struct process_stats),
    .fields = process_stats_fields,
    .name = "process_state",
};

#define PROC_FILE_BYTES       1024
#define OPEN_FILES_MAX        65536
#define EXIT_POLL_INTERVAL_MS 20

static int64_t read_clock_ns(clockid_t clock)
{
    struct timespec now;

    clock_gettime(clock, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/*
 * Returns the process's start time in ticks (field 22 of /proc/PID/stat), or -1. `ret_state`
 * receives the state letter (field 3). See proc(5).
 */
static int64_t read_proc_stat(pid_t pid, char *ret_state)
{
    char path[64] = "/proc/self/stat";
    char text[PROC_FILE_BYTES];
    long long ticks;

    if (pid != 0)
        snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    if (file_read_start(path, text, sizeof(text)) <= 0)
        return -1;
    /* The name in parentheses may contain anything, including parentheses. */
    const char *fields = strrchr(text, ')');
    if (fields == NULL || sscanf(fields + 1,
                                 " %c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d"
                                 " %*d %*d %*d %lld",
                                 ret_state, &ticks) != 2)
        return -1;
    return ticks;
}

int64_t process_read_start_time_ticks(pid_t pid)
{
    char state;

    return read_proc_stat(pid, &state);
}

bool process_is_making_progress(pid_t pid, int64_t *cpu_time_ns)
{
    const int64_t previous_ns = *cpu_time_ns;
    clockid_t clock;
    char state;

    if (read_proc_stat(pid, &state) < 0 || clock_getcpuclockid(pid, &clock) != 0)
        return false;
    *cpu_time_ns = read_clock_ns(clock);
    return state == 'R' || *cpu_time_ns > previous_ns;
}

/* The second number in schedstat is the time on a run queue; see the kernel's sched-stats.rst. */
int64_t process_read_cpu_wait_ns(pid_t pid)
{
    char pattern[64], text[PROC_FILE_BYTES];
    glob_t paths = {.gl_pathc = 0};
    int64_t total_ns = 0;

    snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/schedstat", (int)pid);
    (void)glob(pattern, GLOB_NOSORT, NULL, &paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        long long wait_ns;

        if (file_read_start(paths.gl_pathv[i], text, sizeof(text)) > 0 &&
            sscanf(text, "%*u %lld", &wait_ns) == 1)
            total_ns += wait_ns;
    }
    globfree(&paths);
    return total_ns;
}

/*
 * Returns this process's start time on CLOCK_MONOTONIC. The start time in /proc includes time spent
 * in suspend, which is subtracted in whole ticks so that every call gives the same result.
 */
static int64_t read_own_start_time_ns(void)
{
    const int64_t tick_ns = NS_PER_S / sysconf(_SC_CLK_TCK);
    const int64_t suspended_ns = read_clock_ns(CLOCK_BOOTTIME) - read_clock_ns(CLOCK_MONOTONIC);
    const int64_t ticks = process_read_start_time_ticks(0);

    return ticks < 0 ? 0 : (ticks - (suspended_ns + tick_ns / 2) / tick_ns) * tick_ns;
}

/* The second number in /proc/PID/statm is the count of resident pages; see proc(5). */
static uint64_t read_resident_memory_bytes(void)
{
    char text[PROC_FILE_BYTES];
    unsigned long long resident_pages;

    if (file_read_start("/proc/self/statm", text, sizeof(text)) <= 0 ||
        sscanf(text, "%*u %llu", &resident_pages) != 1)
        return 0;
    return resident_pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t timeval_to_ns(struct timeval duration)
{
    return (uint64_t)(duration.tv_sec * NS_PER_S + duration.tv_usec * NS_PER_US);
}

static uint64_t read_cpu_time_ns(void)
{
    struct rusage usage;

    if (getrusage(RUSAGE_SELF, &usage) < 0)
        return 0;
    return timeval_to_ns(usage.ru_utime) + timeval_to_ns(usage.ru_stime);
}

void process_read_stats(const struct loop *loop, struct process_stats *ret_stats)
{
    const struct histogram *timer_lateness = loop_get_timer_lateness(loop);
    const struct loop_stalls *stalls = loop_stalls(loop);

    *ret_stats = (struct process_stats){
        .pid = getpid(),
        .started_at_ns = read_own_start_time_ns(),
        .timer_lateness_count = timer_lateness->count,
        .timer_lateness_sum_ns = timer_lateness->sum_ns,
        .loop_stall_count = stalls->count,
        .longest_stall_ns = stalls->longest_stall_ns,
        .cpu_time_ns = read_cpu_time_ns(),
        .resident_memory_bytes = read_resident_memory_bytes(),
    };
    snprintf(ret_stats->version, sizeof(ret_stats->version), "%s", version_get());
    memcpy(ret_stats->timer_lateness_buckets, timer_lateness->bucket_counts,
           sizeof(ret_stats->timer_lateness_buckets));
    ret_stats->stalled_callback_count = stalls->handler_count;
    for (uint8_t i = 0; i < stalls->handler_count; i++) {
        struct process_callback_stall_count *stall = &ret_stats->stalled_callbacks[i];
        snprintf(stall->name, sizeof(stall->name), "%s", stalls->per_handler_counts[i].name);
        stall->count = stalls->per_handler_counts[i].count;
    }
    if (stalls->slowest_handler_name != NULL)
        snprintf(ret_stats->longest_stall_handler, sizeof(ret_stats->longest_stall_handler), "%s",
                 stalls->slowest_handler_name);
}

/*
 * Finds the directory of the running executable. This works even if an upgrade has replaced the
 * file.
 */
static int find_executable_dir(char dir[PATH_MAX], struct err *err)
{
    const ssize_t length = readlink("/proc/self/exe", dir, PATH_MAX - 1);

    if (length < 0)
        return err_set_from_errno(err, "cannot find the directory of this program");
    dir[length] = '\0';
    *strrchr(dir, '/') = '\0';
    return 0;
}

int process_find_program(const char *dir, const char *name, char ret_path[PATH_MAX],
                         struct err *err)
{
    static const char *const relative_search_dirs[] = {"", "/../lib/regha", "/../../sbin",
                                                       "/../../bin"};
    char executable_dir[PATH_MAX], path[PATH_MAX];
    const int r = dir[0] == '\0' ? find_executable_dir(executable_dir, err) : 0;

    if (r < 0)
        return r;
    dir = dir[0] == '\0' ? executable_dir : dir;
    for (size_t i = 0; i < ARRAY_SIZE(relative_search_dirs); i++) {
        if (strbuf_format_exact(path, sizeof(path), "%s%s/%s", dir, relative_search_dirs[i],
                                name) == 0 &&
            access(path, X_OK) == 0) {
            memcpy(ret_path, path, strlen(path) + 1);
            return 0;
        }
    }
    return err_set(err, ENOENT, "there is no program %s in %s", name, dir);
}

void process_raise_priority(int nice_value)
{
    if (getpriority(PRIO_PROCESS, 0) > nice_value)
        (void)setpriority(PRIO_PROCESS, 0, nice_value);
}

static void exit_immediately(int signal)
{
    (void)signal;
    _exit(EXIT_SUCCESS);
}

void process_exit_on_signal(int signal)
{
    const struct sigaction action = {.sa_handler = exit_immediately};

    (void)sigaction(signal, &action, NULL); /* Cannot fail for a catchable signal. */
}

void process_raise_open_file_limit(void)
{
    struct rlimit file_limit;

    if (getrlimit(RLIMIT_NOFILE, &file_limit) < 0)
        return;
    file_limit.rlim_cur = MIN(file_limit.rlim_max, OPEN_FILES_MAX);
    /* Ignore failure: callers report the error if they later run out of descriptors. */
    (void)setrlimit(RLIMIT_NOFILE, &file_limit);
}

bool process_is_pidfd_supported(void)
{
    const int pidfd = pidfd_open(getpid(), 0);

    cleanup_close(&pidfd);
    return pidfd >= 0;
}

static bool has_exited(pid_t pid, int64_t start_time_ticks)
{
    char state = 0;

    return read_proc_stat(pid, &state) != start_time_ticks || state == 'Z' || state == 'X';
}

pid_t process_fork(struct kept_fds kept)
{
    const pid_t pid = fork();

    if (pid == 0) {
        kept_fds_close_others(kept);
        log_use_stderr();
    }
    return pid;
}

/*
 * Main function of the helper process that emulates a pidfd on older kernels. When process `pid`
 * has exited, it writes `pid` to the pipe `fd`. It exits early if the read end of the pipe is
 * closed.
 */
static void run_exit_watcher(int fd, pid_t pid, int64_t start_time_ticks)
{
    static const int ignored_signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    const struct sigaction ignore_action = {.sa_handler = SIG_IGN};
    struct pollfd pipe_poll_fd = {.fd = STDIN_FILENO};

    /* Ignore the signals that systemd sends to all processes of a unit. */
    for (size_t i = 0; i < ARRAY_SIZE(ignored_signals); i++)
        (void)sigaction(ignored_signals[i], &ignore_action, NULL);
    if (dup2(fd, STDIN_FILENO) < 0)
        _exit(1);
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    while (!has_exited(pid, start_time_ticks))
        if (poll(&pipe_poll_fd, 1, EXIT_POLL_INTERVAL_MS) > 0)
            _exit(0);
    _exit(write(STDIN_FILENO, &pid, sizeof(pid)) != sizeof(pid));
}

/* Double-forks so that init reaps the watcher. Returns whether it was started. */
static bool start_exit_watcher(int fd, pid_t pid, int64_t start_time_ticks)
{
    const pid_t child = process_fork(KEPT_FDS(fd));
    int status = 1;

    if (child == 0) {
        const pid_t watcher = process_fork(KEPT_FDS(fd));

        if (watcher == 0)
            run_exit_watcher(fd, pid, start_time_ticks);
        _exit(watcher < 0);
    }
    if (child > 0)
        (void)waitpid(child, &status, 0); /* The intermediate child exits immediately. */
    return status == 0;
}

static int open_exit_watcher_pipe(pid_t pid)
{
    const int64_t start_time_ticks = process_read_start_time_ticks(pid);
    int pipe_fds[2];

    if (start_time_ticks < 0)
        return -ESRCH;
    if (pipe2(pipe_fds, O_CLOEXEC) < 0)
        return -errno;
    const bool is_watched = has_exited(pid, start_time_ticks)
                                ? write(pipe_fds[1], &pid, sizeof(pid)) == sizeof(pid)
                                : start_exit_watcher(pipe_fds[1], pid, start_time_ticks);
    close(pipe_fds[1]);
    if (is_watched)
        return pipe_fds[0];
    close(pipe_fds[0]);
    return -EAGAIN;
}

int process_open_exit_fd(pid_t pid)
{
    const int pidfd = pidfd_open(pid, 0);

    if (pidfd >= 0)
        return pidfd;
    return errno == ENOSYS || errno == EPERM ? open_exit_watcher_pipe(pid) : -errno;
}

int process_send_signal(int fd, pid_t pid, int64_t start_time_ticks, int signal)
{
    if (pidfd_send_signal(fd, signal, NULL, 0) == 0)
        return 0;
    if (errno == ESRCH || process_read_start_time_ticks(pid) != start_time_ticks)
        return -ESRCH;
    return kill(pid, signal) < 0 ? -errno : 0;
}

int process_start_child(int (*run)(void *argument), void *argument, struct kept_fds kept,
                        pid_t *ret_pid)
{
    const pid_t pid = process_fork(kept);

    if (pid == 0)
        _exit(run(argument));
    if (pid < 0)
        return -errno;
    const int fd = process_open_exit_fd(pid);
    /* Wait for the child now, because without a descriptor its exit could not be detected later. */
    if (fd < 0)
        (void)waitpid(pid, NULL, 0);
    else if (ret_pid)
        *ret_pid = pid;
    return fd;
}

int process_reap_child(int fd)
{
    siginfo_t info = {0};
    pid_t pid;
    int r = waitid(P_PIDFD, (id_t)fd, &info, WEXITED) < 0 ? -errno : 0;

    /*
     * If waitid() failed, `fd` may be the pipe that emulates a pidfd on older kernels. The child's
     * PID can then be read from it.
     */
    if (r < 0 && read(fd, &pid, sizeof(pid)) == sizeof(pid))
        r = waitid(P_PID, (id_t)pid, &info, WEXITED) < 0 ? -errno : 0;
    close(fd);
    if (r < 0)
        return r;
    return info.si_code == CLD_EXITED ? info.si_status : -EINTR;
}

/* Returns the exit status, or a negative errno. */
static int wait_for_child(pid_t pid)
{
    int status;

    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return -errno;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -EINTR;
}

/* Not posix_spawn(), which can close the other descriptors only since glibc 2.34. */
int process_spawn(int (*execute)(void *argument), void *argument, struct kept_fds kept,
                  pid_t *ret_pid)
{
    int pipe_fds[2], r = 0;

    assert(kept.count < KEPT_FDS_MAX);
    if (pipe2(pipe_fds, O_CLOEXEC) < 0)
        return -errno;
    CLEANUP(cleanup_close) const int read_fd = pipe_fds[0];
    CLEANUP(cleanup_close) int write_fd = pipe_fds[1];
    kept.fds[kept.count++] = write_fd;
    const pid_t pid = process_fork(kept);
    if (pid < 0)
        return -errno;
    if (pid == 0) {
        r = execute(argument);
        (void)!write(write_fd, &r, sizeof(r));
        _exit(EXIT_FAILURE);
    }
    /* A successful execution closes the pipe without a result. */
    cleanup_close_and_reset(&write_fd);
    (void)TEMP_FAILURE_RETRY(read(read_fd, &r, sizeof(r)));
    if (r < 0)
        (void)wait_for_child(pid);
    else
        *ret_pid = pid;
    return r;
}

struct command {
    char *const *argv;
    int stdout_fd, stderr_fd;
};

static int execute_command(void *argument)
{
    const struct command *command = argument;

    if (dup2(command->stdout_fd, STDOUT_FILENO) >= 0 &&
        dup2(command->stderr_fd, STDERR_FILENO) >= 0)
        execvp(command->argv[0], command->argv);
    return -errno;
}

int process_run_with_fd(const char *const *arguments, int passed_fd, int stdout_fd, int stderr_fd)
{
    struct command command = {.stdout_fd = stdout_fd, .stderr_fd = stderr_fd};
    pid_t pid = 0;

    trace_program(arguments);
    memcpy(&command.argv, &arguments, sizeof(arguments)); /* Casts away const for execvp(). */
    int r =
        process_spawn(execute_command, &command, KEPT_FDS(passed_fd, stdout_fd, stderr_fd), &pid);
    if (r < 0)
        return r;
    r = wait_for_child(pid);
    trace_write("%s: status %d", arguments[0], r);
    return r;
}

int process_run(const char *const *arguments, int stdout_fd, int stderr_fd)
{
    return process_run_with_fd(arguments, -1, stdout_fd, stderr_fd);
}
