/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/pidfile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/log.h"
#include "base/os/process.h"
#include "base/strbuf.h"

#define KILL_TIMEOUT_MS 5000
#define PID_LIST_BYTES  1024

/* Uses a pidfd if available, because the PID could be reused between the check and the signal. */
static void kill_leftover_process(pid_t pid, int64_t start_ticks)
{
    CLEANUP(cleanup_close)
    int fd = process_open_exit_fd(pid);
    struct pollfd exit_poll = {.fd = fd, .events = POLLIN};

    if (fd < 0 || process_read_start_time_ticks(pid) != start_ticks)
        return;
    log_warning("killing a program left over from a previous regha-init", "pid=%d", (int)pid);
    if (process_send_signal(fd, pid, start_ticks, SIGKILL) < 0 ||
        poll(&exit_poll, 1, KILL_TIMEOUT_MS) != 1)
        log_err("cannot kill a program left over from a previous regha-init", "pid=%d", (int)pid);
}

static void kill_listed_processes(const char *list)
{
    long long pid;
    long long start_ticks;
    int used_bytes;

    for (; sscanf(list, "%lld %lld\n%n", &pid, &start_ticks, &used_bytes) == 2; list += used_bytes)
        if (pid > 1 && pid <= INT_MAX)
            kill_leftover_process((pid_t)pid, start_ticks);
}

int init_pidfile_lock_and_kill_leftovers(const char *path, struct err *err)
{
    char list[PID_LIST_BYTES];

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return err_set_from_errno(err, "cannot open %s", path);
    if (flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
        return err_set(err, EBUSY, "another regha-init is already running and has locked %s", path);
    const ssize_t used_bytes = pread(fd, list, sizeof(list) - 1, 0);
    if (used_bytes < 0)
        return err_set_from_errno(err, "cannot read %s", path);
    list[used_bytes] = '\0';
    kill_listed_processes(list);
    return cleanup_take_fd(&fd);
}

void init_pidfile_write(int fd, const char *path, const pid_t *pids, size_t count)
{
    char list[PID_LIST_BYTES];
    struct strbuf buf = strbuf_from_buffer(list, sizeof(list));

    for (size_t i = 0; i < count && buf.length + 64 < sizeof(list); i++)
        if (pids[i] != 0)
            strbuf_format(&buf, "%d %" PRId64 "\n", (int)pids[i],
                          process_read_start_time_ticks(pids[i]));
    if (ftruncate(fd, 0) < 0 || pwrite(fd, list, buf.length, 0) < 0)
        log_warning("cannot write the list of running programs", "path=%s reason=\"%s\"", path,
                    strerror(errno));
}
