/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/admin.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/tools/init/spawn.h"

#define CA_KEY_PATH         "/etc/regha/ca.key"
#define FIRST_RENEWAL_NS    (5 * NS_PER_MINUTE)
#define RENEWAL_INTERVAL_NS (60 * NS_PER_MINUTE)
/* Limits the rate at which the unprivileged reghad can start a root program. */
#define WRITER_DELAY_NS       (20 * NS_PER_MS)
#define WRITER_CRASH_DELAY_NS NS_PER_S

/* Returns the child's PID, or 0. `words` is overwritten. */
static pid_t spawn_admin(struct init_admin *admin, char *words)
{
    char *argv[6] = {admin->path};
    const struct init_spawn_params params = {.path = admin->path, .argv = argv, .stdout_fd = -1};
    pid_t pid = 0;

    for (size_t i = 1; i < 5; i++)
        argv[i] = strsep(&words, " ");
    const int r = init_spawn_child(&params, &pid);
    if (r < 0)
        log_err("cannot run regha-admin", "error=\"%s\"", strerror(-r));
    return r < 0 ? 0 : pid;
}

static bool has_shared_config(void)
{
    return access(PROCESS_SHARED_CONFIG_DIR, F_OK) == 0;
}

static void run_writer(struct loop_timer *timer, struct monotime now)
{
    struct init_admin *admin = timer->owner;
    char words[] = "sync";

    (void)now;
    admin->is_writer_requested = admin->writer_pid != 0;
    if (admin->writer_pid == 0 && !admin->is_stopped && has_shared_config())
        admin->writer_pid = spawn_admin(admin, words);
}

static void run_renewal(struct loop_timer *timer, struct monotime now)
{
    struct init_admin *admin = timer->owner;
    char words[] = "certificate renew --if-due --if-active";

    if (admin->renewal_pid == 0 && !admin->is_stopped && access(CA_KEY_PATH, F_OK) == 0)
        admin->renewal_pid = spawn_admin(admin, words);
    (void)loop_timer_set(admin->loop, timer, monotime_add(now, RENEWAL_INTERVAL_NS));
}

static void run_store_inspection(struct loop_timer *timer, struct monotime now)
{
    struct init_admin *admin = timer->owner;
    char words[] = "store";

    (void)now;
    if (admin->store_pid == 0 && !admin->is_stopped) /* Otherwise reghad repeats its request. */
        admin->store_pid = spawn_admin(admin, words);
}

static void run_monitor(struct loop_timer *timer, struct monotime now)
{
    struct init_admin *admin = timer->owner;
    char words[] = "monitor";

    (void)now;
    if (admin->monitor_pid == 0 && !admin->is_stopped)
        admin->monitor_pid = spawn_admin(admin, words);
}

static void run_backup(struct loop_timer *timer, struct monotime now)
{
    struct init_admin *admin = timer->owner;
    char words[] = "backup --if-due";

    (void)now;
    if (admin->backup_pid == 0 && !admin->is_stopped)
        admin->backup_pid = spawn_admin(admin, words);
}

/* A false match only starts a program that finds nothing to do. */
static bool has_event_for(const char *events, ssize_t length, const char *path)
{
    const char *name = strrchr(path, '/') + 1;

    return length > 0 && memmem(events, (size_t)length, name, strlen(name) + 1);
}

static void handle_trigger(struct loop_io *io, unsigned events, struct monotime now)
{
    struct init_admin *admin = io->owner;
    char buffer[4096];
    const ssize_t length = read(io->fd, buffer, sizeof(buffer));

    (void)events;
    if (has_event_for(buffer, length, PROCESS_SYNC_TRIGGER))
        (void)loop_timer_set(admin->loop, &admin->writer_timer, monotime_add(now, WRITER_DELAY_NS));
    if (has_event_for(buffer, length, PROCESS_RENEWAL_TRIGGER))
        (void)loop_timer_set(admin->loop, &admin->renewal_timer,
                             monotime_add(now, WRITER_DELAY_NS));
    if (has_event_for(buffer, length, PROCESS_STORE_TRIGGER))
        (void)loop_timer_set(admin->loop, &admin->store_timer, monotime_add(now, WRITER_DELAY_NS));
    if (has_event_for(buffer, length, PROCESS_BACKUP_TRIGGER))
        (void)loop_timer_set(admin->loop, &admin->backup_timer, monotime_add(now, WRITER_DELAY_NS));
    if (has_event_for(buffer, length, PROCESS_MONITOR_TRIGGER))
        (void)loop_timer_set(admin->loop, &admin->monitor_timer,
                             monotime_add(now, WRITER_DELAY_NS));
}

static void log_audit_record(struct loop_io *io, unsigned events, struct monotime now)
{
    char record[PROCESS_AUDIT_RECORD_BYTES + 1] = "";

    (void)events;
    (void)now;
    if (read(io->fd, record, PROCESS_AUDIT_RECORD_BYTES) > 0)
        log_info(PROCESS_AUDIT_MESSAGE, "%s", record);
}

/* Without the FIFO, a command prints its record itself. */
static void open_audit_fifo(struct init_admin *admin)
{
    (void)mkfifo(PROCESS_AUDIT_FIFO, 0600);
    const int fd = open(PROCESS_AUDIT_FIFO, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    admin->audit_fifo = (struct loop_io){.name = "audit", .fd = fd, .handler = log_audit_record};
    if (fd >= 0 && loop_io_start(admin->loop, &admin->audit_fifo, LOOP_READ) < 0)
        close(fd);
}

static void run_and_wait(struct init_admin *admin, char *words)
{
    const pid_t pid = spawn_admin(admin, words);

    if (pid != 0)
        (void)waitpid(pid, NULL, 0);
}

bool init_admin_prepare(struct init_admin *admin, struct loop *loop, const char *libexec_dir)
{
    char commands[][16] = {"sync --offline", "prepare"};
    struct err ignored_err;

    *admin = (struct init_admin){.loop = loop};
    loop_timer_init(&admin->writer_timer, "writer", run_writer, admin);
    loop_timer_init(&admin->renewal_timer, "renewal", run_renewal, admin);
    loop_timer_init(&admin->store_timer, "store", run_store_inspection, admin);
    loop_timer_init(&admin->monitor_timer, "monitor", run_monitor, admin);
    loop_timer_init(&admin->backup_timer, "backup", run_backup, admin);
    if (process_find_program(libexec_dir, "regha-admin", admin->path, &ignored_err) < 0)
        admin->path[0] = '\0';
    for (size_t i = 0; i < ARRAY_SIZE(commands) && admin->path[0] != '\0' && has_shared_config();
         i++)
        run_and_wait(admin, commands[i]);
    if (admin->path[0] != '\0' && access(PROCESS_GC_PAUSE_PATH, F_OK) == 0)
        run_and_wait(admin, (char[]){"finish-gc"});
    return access(PROCESS_GC_PAUSE_PATH, F_OK) < 0;
}

void init_admin_start(struct init_admin *admin, struct monotime now)
{
    if (admin->path[0] == '\0')
        return;
    open_audit_fifo(admin);
    const int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    admin->trigger_watch =
        (struct loop_io){.name = "trigger", .fd = fd, .handler = handle_trigger, .owner = admin};
    const int r = fd < 0 || inotify_add_watch(fd, PROCESS_RUNTIME_DIR "/reghad", IN_CLOSE_WRITE) < 0
                      ? -errno
                      : loop_io_start(admin->loop, &admin->trigger_watch, LOOP_READ);
    if (r < 0)
        log_warning("cannot watch for changes of the shared configuration", "error=\"%s\"",
                    strerror(-r));
    (void)loop_timer_set(admin->loop, &admin->writer_timer, now);
    (void)loop_timer_set(admin->loop, &admin->renewal_timer, monotime_add(now, FIRST_RENEWAL_NS));
}

void init_admin_stop(struct init_admin *admin)
{
    admin->is_stopped = true;
    loop_io_stop(admin->loop, &admin->trigger_watch);
    if (admin->audit_fifo.watch) {
        loop_io_stop(admin->loop, &admin->audit_fifo);
        close(admin->audit_fifo.fd);
    }
    if (admin->writer_pid != 0)
        (void)kill(admin->writer_pid, SIGTERM);
    if (admin->renewal_pid != 0)
        (void)kill(admin->renewal_pid, SIGTERM);
    if (admin->backup_pid != 0)
        (void)kill(admin->backup_pid, SIGTERM);
    if (admin->monitor_pid != 0)
        (void)kill(admin->monitor_pid, SIGTERM);
}

bool init_admin_handle_child_exit(struct init_admin *admin, pid_t pid, int wait_status,
                                  struct monotime now)
{
    if (pid == admin->renewal_pid) {
        admin->renewal_pid = 0;
        return true;
    }
    if (pid == admin->monitor_pid) {
        admin->monitor_pid = 0;
        return true;
    }
    if (pid == admin->backup_pid) {
        admin->backup_pid = 0;
        return true;
    }
    if (pid == admin->store_pid) {
        admin->store_pid = 0;
        return true;
    }
    if (pid != admin->writer_pid)
        return false;
    admin->writer_pid = 0;
    /* After an ordinary error, reghad repeats its request. */
    if (WIFSIGNALED(wait_status) || admin->is_writer_requested)
        (void)loop_timer_set(
            admin->loop, &admin->writer_timer,
            monotime_add(now, WIFSIGNALED(wait_status) ? WRITER_CRASH_DELAY_NS : WRITER_DELAY_NS));
    return true;
}
