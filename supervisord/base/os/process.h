/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/process - names, paths and statistics shared by all programs, and helpers for child processes.
 */
#ifndef SUPERVISORD_BASE_OS_PROCESS_H
#define SUPERVISORD_BASE_OS_PROCESS_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/ipc/wire.h"
#include "base/loop.h"
#include "base/os/kept_fds.h"

#define PROCESS_RUNTIME_DIR "/run/regha"
/* Directory from which the registries read their replicated configuration files. */
#define PROCESS_CONFIG_BUNDLE_DIR "/run/regha/bundle"
#define PROCESS_STATE_DIR         "/var/lib/regha" /* reghad's persistent state. */
/* Not empty if another node has reported the removal of this node. */
#define PROCESS_REMOVAL_PATH PROCESS_STATE_DIR "/removed"
/* Setup creates it on the first node of a new cluster, and reghad removes it when all have joined. */
#define PROCESS_DRAFT_PATH PROCESS_STATE_DIR "/draft"
/* See tools/admin/migration/gc_pause.h. */
#define PROCESS_GC_PAUSE_PATH PROCESS_STATE_DIR "/gc-closed"
/* Root's record of the shared configuration. A node has opted in if this directory exists. */
#define PROCESS_SHARED_CONFIG_DIR "/etc/regha/shared"
/* A second cluster key that is accepted while `reghactl key rotate` runs. */
#define PROCESS_ROTATION_KEY_PATH "/etc/regha/rotation.key"
/* The http.secret derived from the first cluster key, kept so that a rotation breaks no upload. */
#define PROCESS_HTTP_SECRET_PATH "/etc/regha/http.secret"
/* Without a journal, root passes the fields of each audit record to regha-init through this FIFO. */
#define PROCESS_AUDIT_FIFO         "/run/regha/audit"
#define PROCESS_AUDIT_RECORD_BYTES 1024
#define PROCESS_AUDIT_MESSAGE      "configuration changed"
/* reghactl passes its options -s and -t to regha-admin and regha-setup in these variables. */
#define PROCESS_SOCKET_VARIABLE  "REGHACTL_SOCKET"
#define PROCESS_TIMEOUT_VARIABLE "REGHACTL_TIMEOUT"
/* reghad writes this file when the root writer has work to do. */
#define PROCESS_SYNC_TRIGGER "/run/regha/reghad/sync"
/* reghad writes this file when a certificate has expired. */
#define PROCESS_RENEWAL_TRIGGER "/run/regha/reghad/renew"
/* reghad writes this file when a scheduled backup is due. */
#define PROCESS_BACKUP_TRIGGER "/run/regha/reghad/backup"
/* reghad writes this file to have root inspect the storage server. */
#define PROCESS_STORE_TRIGGER "/run/regha/reghad/store"
/* reghad writes this file to have root start `regha-admin monitor`. */
#define PROCESS_MONITOR_TRIGGER    "/run/regha/reghad/monitor"
#define PROCESS_VRRP_DAEMON_SOCKET "/run/regha/vrrp/goals.sock"
#define PROCESS_NET_DAEMON_SOCKET  "/run/regha/net/goals.sock"
#define PROCESS_LAUNCHER_SOCKET    "/run/regha/launcher/goals.sock"

/* Members of this group may connect to the sockets above. The four users below are members. */
#define PROCESS_SOCKET_GROUP     "regha"
#define PROCESS_REGHAD_USER      "regha"
#define PROCESS_VRRP_DAEMON_USER "regha-vrrp"
#define PROCESS_NET_DAEMON_USER  "regha-net"
#define PROCESS_LAUNCHER_USER    "regha-launcher"

/*
 * Statistics of a daemon's process and event loop. The daemon sends them to each IPC client as its
 * first message, and then every second.
 */
struct process_stats {
    int64_t pid;
    int64_t started_at_ns; /* Start time of the process on CLOCK_MONOTONIC. */
    uint64_t timer_lateness_buckets[HISTOGRAM_BUCKET_COUNT + 1];
    uint64_t timer_lateness_count;
    int64_t timer_lateness_sum_ns;
    uint64_t loop_stall_count;
    uint8_t stalled_callback_count;
    struct process_callback_stall_count {
        char name[32]; /* Name of the callback. */
        uint64_t count;
    } stalled_callbacks[LOOP_STALLED_HANDLERS_MAX];
    char longest_stall_handler[32];
    int64_t longest_stall_ns;
    uint64_t cpu_time_ns; /* User and system time used. */
    uint64_t resident_memory_bytes;
    char version[32];
};

#define PROCESS_STATS_MESSAGE_TYPE 16
extern const struct wire_layout process_stats_layout;

/*
 * Returns the start time of `pid` (0 for this process) in ticks since boot, or -1 if there is no
 * such process. With the PID it identifies a process uniquely. See proc(5), /proc/PID/stat field
 * 22.
 */
int64_t process_read_start_time_ticks(pid_t pid);

/*
 * Whether the unreaped child `pid` waits for a CPU, or has used more CPU time than `*cpu_time_ns`.
 * Updates that value for the next call.
 */
bool process_is_making_progress(pid_t pid, int64_t *cpu_time_ns);

/*
 * Returns how long the threads of `pid` have waited for a CPU in total, because of other processes or
 * a quota. Returns 0 if there is no such process, or if the kernel does not count that time.
 */
int64_t process_read_cpu_wait_ns(pid_t pid);

/*
 * Sets the nice value to `nice_value` (-20 to -1), unless the priority is already that high. Call
 * it while still root. Failure is ignored, because a container may forbid the change, and under
 * systemd the unit has already set the nice value.
 */
void process_raise_priority(int nice_value);

/*
 * Makes `signal` exit the process immediately with status 0. As after kill -9, nothing is cleaned
 * up, so that a restarted daemon can take over the state that this process leaves behind.
 */
void process_exit_on_signal(int signal);

/* Raises the open file limit, usually 1,024, as far as allowed. Children inherit it. */
void process_raise_open_file_limit(void);

/*
 * Returns a descriptor that becomes readable when the process exits, or a negative errno (-ESRCH if
 * it does not exist). It is normally a pidfd. If pidfds are unavailable (Linux before 5.3, or older
 * container engines' filters), it is a pipe from a helper process that polls every 20 ms.
 */
int process_open_exit_fd(pid_t pid);

/* Whether pidfds are available. */
bool process_is_pidfd_supported(void);

/*
 * Signals the process watched by `fd`. Without a pidfd it uses `pid`, if that process still has the
 * given start time. Returns 0, -ESRCH or another negative errno.
 */
int process_send_signal(int fd, pid_t pid, int64_t start_time_ticks, int signal);

/*
 * Like fork(), but the child has only stdin, stdout, stderr and `kept`, and logs to stderr. Every
 * child process starts here.
 */
pid_t process_fork(struct kept_fds kept);

/*
 * Runs `run` in a child process, for work that may block, such as disk I/O. The return value of
 * `run` is the child's exit status. Returns a descriptor for process_reap_child() that becomes
 * readable when the child exits, or a negative errno. `ret_pid` may be NULL.
 */
int process_start_child(int (*run)(void *argument), void *argument, struct kept_fds kept,
                        pid_t *ret_pid);

/*
 * Reaps the child, blocking if necessary, and closes `fd`. Returns its exit status, or a negative
 * errno.
 */
int process_reap_child(int fd);

/*
 * Starts a child in which `execute` executes a program, or returns a negative errno. Returns 0 once
 * the program runs, or that errno. `kept` needs room for one more descriptor.
 */
int process_spawn(int (*execute)(void *argument), void *argument, struct kept_fds kept,
                  pid_t *ret_pid);

/*
 * Runs the program `arguments[0]` from PATH and waits for it. `arguments` ends with NULL. Returns the
 * exit status, or a negative errno.
 */
int process_run(const char *const *arguments, int stdout_fd, int stderr_fd);

/* The same, but the program also inherits `passed_fd`, which must not have FD_CLOEXEC. */
int process_run_with_fd(const char *const *arguments, int passed_fd, int stdout_fd, int stderr_fd);

/*
 * Finds the executable `name` in `dir` ("" means the running program's directory), or in the
 * lib/regha, sbin or bin directory of the same installation. Returns 0, or -ENOENT and `err`.
 */
int process_find_program(const char *dir, const char *name, char ret_path[PATH_MAX],
                         struct err *err);

/* Collects this process's current statistics. */
void process_read_stats(const struct loop *loop, struct process_stats *ret_stats);

#endif
