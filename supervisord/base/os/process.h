/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * process - names, paths and counters that all programs share, and processes they start.
 */
#ifndef SUPERVISORD_BASE_OS_PROCESS_H
#define SUPERVISORD_BASE_OS_PROCESS_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/ipc/wire.h"
#include "base/loop.h"

#define PROCESS_RUNTIME_DIR     "/run/regha"
#define PROCESS_BUNDLE_DIR      "/run/regha/bundle" /* as the registries read them */
#define PROCESS_STATE_DIR       "/var/lib/regha"    /* reghad's */
#define PROCESS_VRRP_SOCKET     "/run/regha/vrrp/goals.sock"
#define PROCESS_NET_SOCKET      "/run/regha/net/goals.sock"
#define PROCESS_LAUNCHER_SOCKET "/run/regha/launcher/goals.sock"

#define PROCESS_GROUP         "regha" /* may connect to the sockets; the four users are members */
#define PROCESS_REGHAD_USER   "regha"
#define PROCESS_VRRP_USER     "regha-vrrp"
#define PROCESS_NET_USER      "regha-net"
#define PROCESS_LAUNCHER_USER "regha-launcher"

/* The first state on every channel, and again each second: the server's process and its loop. */
struct process_state {
    int64_t pid;
    int64_t started_ns; /* CLOCK_MONOTONIC */
    uint64_t lag_counts[HISTOGRAM_BUCKETS + 1];
    uint64_t lag_count;
    int64_t lag_sum_ns;
    uint64_t stalls;
    uint8_t stalled_count;
    struct process_stalled {
        char name[32]; /* of a callback */
        uint64_t count;
    } stalled[LOOP_STALL_NAMES];
    char worst_name[32];
    int64_t worst_ns;
    uint64_t cpu_ns; /* user and system time used */
    uint64_t resident_bytes;
    char version[32];
};

#define PROCESS_STATE_TYPE 16
extern const struct wire_layout process_state_layout;

/*
 * When `pid` (0: we) was started, in ticks since boot: with the pid it names one process for ever.
 * -1 if there is none. proc(5), /proc/PID/stat field 22.
 */
int64_t process_start_ticks(pid_t pid);

/*
 * Run before other processes of the host: with `nice`, -20 to -1, unless it is so already. Called
 * while we are root; a container may refuse it, and a unit of systemd has set it before.
 */
void process_raise_priority(int nice);

/*
 * `signal` ends the process at once with status 0, and everything stays as kill -9 would leave it: the
 * next process of a restart goes on with it.
 */
void process_exit_on_signal(int signal);

/* Have as many files open as may be; what is usual to begin with is 1,024. Children inherit it. */
void process_raise_file_limit(void);

/*
 * A descriptor that is readable once the process has ended, or a negative errno; -ESRCH: there is none.
 * It is a pidfd. Where that is refused, as by Linux before 5.3 and by the filters of older container
 * engines, another process looks each 20 ms, and it is a pipe from that one.
 */
int process_watch_open(pid_t pid);

/* Whether it is a pidfd here. */
bool process_has_pidfd(void);

/*
 * To the process of this descriptor. Without a pidfd it goes by the number, if the process that has that
 * now was started then. Returns 0, -ESRCH or another negative errno.
 */
int process_watch_signal(int fd, pid_t pid, int64_t start_ticks, int signal);

/*
 * Call `run` in a child, for what may have to wait (a disk); its exit status is what that returns.
 * Returns what process_end_open() does, for process_child_end().
 */
int process_child_start(int (*run)(void *argument), void *argument);

/* Reaps it, waiting if need be, and closes `fd`. Returns its status, or a negative errno. */
int process_child_reap(int fd);

/*
 * Where regha's program `name` is: in `folder` ("": that of the running program), or, as installed,
 * in lib/regha, sbin or bin beside it. Returns 0, or -ENOENT with a sentence.
 */
int process_find_program(const char *dir, const char *name, char ret_path[PATH_MAX],
                         struct err *err);

/* How this process does now. */
void process_state_read(const struct loop *loop, struct process_state *ret_state);

#endif
