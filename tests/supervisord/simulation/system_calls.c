/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/system_calls.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/os/process.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/faults.h"
#include "tests/supervisord/simulation/trace.h"

#define FIRST_FD        1000
#define DESCRIPTORS_MAX 256
#define WALL_ORIGIN_S   1800000000

/* With _FORTIFY_SOURCE, the compiler may call these instead. */
int __open_2(const char *path, int flags);
int __openat_2(int dir_fd, const char *path, int flags);
ssize_t __read_chk(int fd, void *buffer, size_t count, size_t buffer_bytes);

REPLACE(__open_2);
REPLACE(__openat_2);
REPLACE(__read_chk);
REPLACE(access);
REPLACE(chmod);
REPLACE(chown);
REPLACE(clock_gettime);
REPLACE(close);
REPLACE(closedir);
REPLACE(fchmod);
REPLACE(fchown);
REPLACE(fdopendir);
REPLACE(flock);
REPLACE(fopen);
REPLACE(fstat);
REPLACE(fsync);
REPLACE(getegid);
REPLACE(geteuid);
REPLACE(getgrgid);
REPLACE(getgrnam);
REPLACE(getgrouplist);
REPLACE(getpid);
REPLACE(getpwnam);
REPLACE(getpwuid);
REPLACE(getuid);
REPLACE(glob);
REPLACE(link);
REPLACE(linkat);
REPLACE(lstat);
REPLACE(mkdir);
REPLACE(open);
REPLACE(openat);
REPLACE(opendir);
REPLACE(poll);
REPLACE(process_run);
REPLACE(read);
REPLACE(readdir);
REPLACE(rename);
REPLACE(renameat);
REPLACE(socket);
REPLACE(stat);
REPLACE(time);
REPLACE(unlink);
REPLACE(unlinkat);
REPLACE(write);

typeof(access) __real_access;
typeof(getpid) __real_getpid;
typeof(mkdir) __real_mkdir;
typeof(open) __real_open;

struct descriptor {
    struct sim_inode *inode; /* NULL if the descriptor is closed. */
    const struct sim_process *process;
    size_t offset;
};

static struct descriptor descriptors[DESCRIPTORS_MAX];
static const struct sim_tree *inspected_tree;
static bool is_simulating;

void sim_system_calls_set_simulating(bool is_on)
{
    is_simulating = is_on;
}

void sim_system_calls_inspect(const struct sim_tree *tree)
{
    inspected_tree = tree;
}

static int fail(int code)
{
    errno = code;
    return -1;
}

static struct sim_disk *get_disk(void)
{
    return sim_current_machine()->disk;
}

static struct descriptor *get_descriptor(int fd)
{
    if (fd < FIRST_FD || fd >= FIRST_FD + DESCRIPTORS_MAX || !descriptors[fd - FIRST_FD].inode)
        sim_fail("simulator", "descriptor %d is not a simulated file", fd);
    return &descriptors[fd - FIRST_FD];
}

static struct sim_entry resolve(int dir_fd, const char *path)
{
    return sim_disk_resolve(inspected_tree ? inspected_tree : &get_disk()->live,
                            dir_fd == AT_FDCWD ? NULL : get_descriptor(dir_fd)->inode, path);
}

static bool lacks_space(const struct sim_inode *inode)
{
    return get_disk()->is_full && !inode->is_in_memory;
}

/* Each call that changes the disk ends here, and the machine may crash before it returns. */
static int finish_write(const struct sim_inode *inode)
{
    if (!inode->is_in_memory)
        sim_faults_handle_write();
    return 0;
}

/* Descriptors. */

int __wrap_openat(int dir_fd, const char *path, int flags, ...)
{
    struct sim_entry place = resolve(dir_fd, path);
    va_list arguments;
    int index = 0;

    va_start(arguments, flags);
    const mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    if (!place.dir || (!place.inode && !(flags & O_CREAT)))
        return fail(ENOENT);
    if (place.inode && (flags & O_EXCL))
        return fail(EEXIST);
    if (!place.inode)
        place.inode = sim_disk_create(get_disk(), &place, S_IFREG | mode);
    if (flags & O_TRUNC)
        place.inode->length = place.inode->synced_length = 0;
    if ((flags & O_WRONLY) && strcmp(path, PROCESS_SYNC_TRIGGER) == 0)
        sim_machine_start_writer(sim_current_machine());
    while (index < DESCRIPTORS_MAX && descriptors[index].inode)
        index++;
    assert(index < DESCRIPTORS_MAX);
    descriptors[index] = (struct descriptor){place.inode, sim_current_process(), 0};
    return FIRST_FD + index;
}

int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;

    va_start(arguments, flags);
    const mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    if (!is_simulating)
        return __real_open(path, flags, mode);
    return __wrap_openat(AT_FDCWD, path, flags, mode);
}

int __wrap___open_2(const char *path, int flags)
{
    return __wrap_open(path, flags);
}

int __wrap___openat_2(int dir_fd, const char *path, int flags)
{
    return __wrap_openat(dir_fd, path, flags);
}

int __wrap_close(int fd)
{
    struct descriptor *descriptor = get_descriptor(fd);

    if (descriptor->inode->lock_holder == descriptor) {
        descriptor->inode->lock_holder = NULL;
        sim_wake(descriptor->inode);
    }
    *descriptor = (struct descriptor){.inode = NULL};
    return 0;
}

void sim_system_calls_close_all(const struct sim_process *process)
{
    for (int i = 0; i < DESCRIPTORS_MAX; i++)
        if (descriptors[i].process == process)
            __wrap_close(FIRST_FD + i);
}

/* Every lock is exclusive. */
int __wrap_flock(int fd, int operation)
{
    const struct descriptor *descriptor = get_descriptor(fd);

    assert(operation & LOCK_EX);
    while (descriptor->inode->lock_holder) {
        if (operation & LOCK_NB)
            return fail(EWOULDBLOCK);
        sim_wait_for(descriptor->inode);
    }
    descriptor->inode->lock_holder = descriptor;
    return 0;
}

ssize_t __wrap_read(int fd, void *buffer, size_t count)
{
    struct descriptor *descriptor = get_descriptor(fd);
    const size_t length = MIN(count, descriptor->inode->length - descriptor->offset);

    memcpy(buffer, descriptor->inode->bytes + descriptor->offset, length);
    descriptor->offset += length;
    return (ssize_t)length;
}

ssize_t __wrap___read_chk(int fd, void *buffer, size_t count, size_t buffer_bytes)
{
    assert(count <= buffer_bytes);
    return __wrap_read(fd, buffer, count);
}

/* The product only appends. */
ssize_t __wrap_write(int fd, const void *bytes, size_t count)
{
    struct sim_inode *inode = get_descriptor(fd)->inode;

    if (lacks_space(inode))
        return fail(ENOSPC);
    sim_disk_append(inode, bytes, count);
    finish_write(inode);
    return (ssize_t)count;
}

int __wrap_fsync(int fd)
{
    struct sim_inode *inode = get_descriptor(fd)->inode;
    struct sim_process *process = sim_current_process();

    if (process) {
        process->is_writing = true;
        sim_sleep(sim_random_ms(0, get_disk()->is_slow ? 600 : 4));
        process->is_writing = false;
    }
    inode->synced_length = inode->length;
    sim_disk_commit(get_disk());
    return finish_write(inode);
}

/* Attributes. Permissions are not enforced. */

static int get_status(const struct sim_inode *inode, struct stat *ret_status)
{
    if (!inode)
        return fail(ENOENT);
    *ret_status = (struct stat){.st_mode = inode->mode,
                                .st_nlink = 1,
                                .st_uid = inode->owner,
                                .st_gid = inode->group,
                                .st_size = (off_t)inode->length};
    return 0;
}

int __wrap_fstat(int fd, struct stat *ret_status)
{
    return get_status(get_descriptor(fd)->inode, ret_status);
}

int __wrap_stat(const char *path, struct stat *ret_status)
{
    return get_status(resolve(AT_FDCWD, path).inode, ret_status);
}

int __wrap_lstat(const char *path, struct stat *ret_status)
{
    return __wrap_stat(path, ret_status);
}

int __wrap_access(const char *path, int mode)
{
    if (!is_simulating)
        return __real_access(path, mode);
    return resolve(AT_FDCWD, path).inode ? 0 : fail(ENOENT);
}

static int set_mode(struct sim_inode *inode, mode_t mode)
{
    if (!inode)
        return fail(ENOENT);
    inode->mode = (inode->mode & S_IFMT) | mode;
    return 0;
}

static int set_owner(struct sim_inode *inode, uid_t owner, gid_t group)
{
    if (!inode)
        return fail(ENOENT);
    inode->owner = owner;
    inode->group = group;
    return 0;
}

int __wrap_chmod(const char *path, mode_t mode)
{
    return set_mode(resolve(AT_FDCWD, path).inode, mode);
}

int __wrap_fchmod(int fd, mode_t mode)
{
    return set_mode(get_descriptor(fd)->inode, mode);
}

int __wrap_chown(const char *path, uid_t owner, gid_t group)
{
    return set_owner(resolve(AT_FDCWD, path).inode, owner, group);
}

int __wrap_fchown(int fd, uid_t owner, gid_t group)
{
    return set_owner(get_descriptor(fd)->inode, owner, group);
}

/* Directories. */

int __wrap_mkdir(const char *path, mode_t mode)
{
    if (!is_simulating)
        return __real_mkdir(path, mode);
    const struct sim_entry place = resolve(AT_FDCWD, path);

    if (!place.dir || place.inode)
        return fail(place.dir ? EEXIST : ENOENT);
    if (lacks_space(place.dir))
        return fail(ENOSPC);
    return finish_write(sim_disk_create(get_disk(), &place, S_IFDIR | mode));
}

int __wrap_linkat(int from_fd, const char *from_path, int to_fd, const char *to_path, int flags)
{
    const struct sim_entry from = resolve(from_fd, from_path), to = resolve(to_fd, to_path);

    (void)flags;
    if (!from.inode || !to.dir)
        return fail(ENOENT);
    if (to.inode)
        return fail(EEXIST);
    sim_disk_link(get_disk(), &to, from.inode);
    return finish_write(from.inode);
}

int __wrap_link(const char *from_path, const char *to_path)
{
    return __wrap_linkat(AT_FDCWD, from_path, AT_FDCWD, to_path, 0);
}

int __wrap_renameat(int from_fd, const char *from_path, int to_fd, const char *to_path)
{
    const struct sim_entry from = resolve(from_fd, from_path), to = resolve(to_fd, to_path);

    if (!from.inode || !to.dir)
        return fail(ENOENT);
    if (to.inode && S_ISDIR(to.inode->mode))
        return fail(ENOTEMPTY);
    sim_disk_unlink(get_disk(), &from);
    sim_disk_link(get_disk(), &to, from.inode);
    return finish_write(from.inode);
}

int __wrap_rename(const char *from_path, const char *to_path)
{
    return __wrap_renameat(AT_FDCWD, from_path, AT_FDCWD, to_path);
}

int __wrap_unlinkat(int dir_fd, const char *path, int flags)
{
    const struct sim_entry place = resolve(dir_fd, path);

    (void)flags;
    if (!place.inode)
        return fail(ENOENT);
    sim_disk_unlink(get_disk(), &place);
    return finish_write(place.inode);
}

int __wrap_unlink(const char *path)
{
    return __wrap_unlinkat(AT_FDCWD, path, 0);
}

/* Stands for a DIR. The names are those at the time of opening. */
struct listing {
    int fd;
    size_t count;
    const char *names[SIM_DISK_ENTRIES_MAX];
    struct dirent entry;
};

DIR *__wrap_fdopendir(int fd)
{
    const struct sim_inode *dir = get_descriptor(fd)->inode;
    const struct sim_tree *tree = &get_disk()->live;
    struct listing *listing = malloc(sizeof(*listing));

    assert(listing);
    listing->fd = fd;
    listing->count = 0;
    for (size_t i = 0; i < tree->count; i++)
        if (tree->entries[i].dir == dir)
            listing->names[listing->count++] = tree->entries[i].name;
    return (DIR *)listing;
}

DIR *__wrap_opendir(const char *path)
{
    const int fd = __wrap_open(path, O_RDONLY);

    return fd < 0 ? NULL : __wrap_fdopendir(fd);
}

struct dirent *__wrap_readdir(DIR *dir)
{
    struct listing *listing = (struct listing *)dir;

    if (listing->count == 0)
        return NULL;
    const char *name = listing->names[--listing->count];
    listing->entry.d_type = DT_UNKNOWN;
    memcpy(listing->entry.d_name, name, strlen(name) + 1);
    return &listing->entry;
}

int __wrap_closedir(DIR *dir)
{
    struct listing *listing = (struct listing *)dir;

    __wrap_close(listing->fd);
    free(listing);
    return 0;
}

/* Only notices for the operator depend on the matches. */
int __wrap_glob(const char *pattern, int flags, int (*on_error)(const char *, int), glob_t *matches)
{
    (void)pattern;
    (void)flags;
    (void)on_error;
    *matches = (glob_t){.gl_pathc = 0};
    return GLOB_NOMATCH;
}

/* Users. Each has a group with the same name and ID. */

static struct {
    char name[16];
    unsigned id;
} accounts[] = {{"root", 0}, {PROCESS_REGHAD_USER, SIM_REGHAD_ID}, {"docker-registry", 101}};

struct passwd *__wrap_getpwuid(uid_t id)
{
    static struct passwd users[ARRAY_SIZE(accounts)];

    for (size_t i = 0; i < ARRAY_SIZE(accounts); i++)
        if (accounts[i].id == id) {
            users[i] = (struct passwd){.pw_name = accounts[i].name, .pw_uid = id, .pw_gid = id};
            return &users[i];
        }
    return NULL;
}

struct passwd *__wrap_getpwnam(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(accounts); i++)
        if (strcmp(accounts[i].name, name) == 0)
            return __wrap_getpwuid(accounts[i].id);
    return NULL;
}

static struct group *get_group(const struct passwd *user)
{
    static struct group group;

    if (!user)
        return NULL;
    group = (struct group){.gr_name = user->pw_name, .gr_gid = user->pw_gid};
    return &group;
}

struct group *__wrap_getgrgid(gid_t id)
{
    return get_group(__wrap_getpwuid(id));
}

struct group *__wrap_getgrnam(const char *name)
{
    return get_group(__wrap_getpwnam(name));
}

int __wrap_getgrouplist(const char *user, gid_t group, gid_t *groups, int *count)
{
    (void)user;
    groups[0] = group;
    return *count = 1;
}

uid_t __wrap_getuid(void)
{
    return 0;
}

uid_t __wrap_geteuid(void)
{
    return 0;
}

gid_t __wrap_getegid(void)
{
    return 0;
}

pid_t __wrap_getpid(void)
{
    return is_simulating ? (pid_t)(2 + sim_random(1 << 22)) : __real_getpid();
}

/* Time. */

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    const struct sim_machine *machine = sim_current_machine();
    const int64_t origin_ns =
        clock == CLOCK_REALTIME || !machine ? -WALL_ORIGIN_S * NS_PER_S : machine->clock_origin_ns;
    const int64_t time_ns = sim_now_ns() - origin_ns;

    *ret_time = (struct timespec){time_ns / NS_PER_S, time_ns % NS_PER_S};
    return 0;
}

time_t __wrap_time(time_t *ret_time)
{
    const time_t now = WALL_ORIGIN_S + sim_now_ns() / NS_PER_S;

    if (ret_time)
        *ret_time = now;
    return now;
}

int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    (void)fds;
    assert(count == 0);
    sim_sleep(timeout_ms * NS_PER_MS);
    return 0;
}

/* These would reach the real machine. */

FILE *__wrap_fopen(const char *path, const char *mode)
{
    sim_fail("simulator", "fopen(\"%s\", \"%s\") is not simulated", path, mode);
}

int __wrap_socket(int domain, int type, int protocol)
{
    sim_fail("simulator", "socket(%d, %d, %d) is not simulated", domain, type, protocol);
}

int __wrap_process_run(const char *const *arguments, int stdout_fd, int stderr_fd)
{
    (void)stdout_fd;
    (void)stderr_fd;
    sim_fail("simulator", "the program %s is not simulated", arguments[0]);
}
