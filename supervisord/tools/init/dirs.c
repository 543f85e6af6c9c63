/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/dirs.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/issuer_names.h"
#include "base/os/privileges.h"
#include "base/os/process.h"

struct dir {
    const char *path;
    const char *user; /* Owner of the directory; NULL means root. */
    mode_t mode;
};

/* Must match etc/tmpfiles.d/regha.conf, except for the proxy, and the units' StateDirectory=. */
static const struct dir dirs[] = {
    {PROCESS_RUNTIME_DIR, NULL, 0755},
    {PROCESS_RUNTIME_DIR "/reghad", PROCESS_REGHAD_USER, 0755},
    {PROCESS_RUNTIME_DIR "/vrrp", PROCESS_VRRP_DAEMON_USER, 0755},
    {PROCESS_RUNTIME_DIR "/net", PROCESS_NET_DAEMON_USER, 0755},
    {PROCESS_RUNTIME_DIR "/launcher", PROCESS_LAUNCHER_USER, 0755},
    {PROCESS_CONFIG_BUNDLE_DIR, PROCESS_LAUNCHER_USER, 0755},
    {"/var/lib/regha", PROCESS_REGHAD_USER, 0700},
};

#define CONTROL_SOCKET_SYMLINK PROCESS_RUNTIME_DIR "/control.sock"
#define CONTROL_SYMLINK_TARGET "reghad/control.sock"

int init_dirs_open(const char *path, const char *user, mode_t mode, struct err *err)
{
    uid_t uid = 0;
    gid_t gid = 0;
    const int r = user != NULL ? privileges_lookup_user(user, &uid, &gid, err) : 0;

    if (r < 0)
        return r;
    if (mkdir(path, 0700) < 0 && errno != EEXIST)
        return err_set_from_errno(err, "cannot create the directory %s", path);
    /* Use a descriptor, because the directory's owner could replace the path with a symlink. */
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fchown(fd, uid, gid) < 0 || fchmod(fd, mode) < 0)
        return err_set_from_errno(err, "cannot set the owner and mode of the directory %s", path);
    return cleanup_take_fd(&fd);
}

static int create_control_socket_symlink(struct err *err)
{
    char target[sizeof(CONTROL_SYMLINK_TARGET) + 1];

    const ssize_t length = readlink(CONTROL_SOCKET_SYMLINK, target, sizeof(target));
    if (length == sizeof(CONTROL_SYMLINK_TARGET) - 1 &&
        memcmp(target, CONTROL_SYMLINK_TARGET, (size_t)length) == 0)
        return 0;
    if (unlink(CONTROL_SOCKET_SYMLINK) < 0 && errno != ENOENT)
        return err_set_from_errno(err, "cannot replace %s", CONTROL_SOCKET_SYMLINK);
    if (symlink(CONTROL_SYMLINK_TARGET, CONTROL_SOCKET_SYMLINK) < 0)
        return err_set_from_errno(err, "cannot create the symbolic link %s",
                                  CONTROL_SOCKET_SYMLINK);
    return 0;
}

/* The issuer's socket inherits reghad's group. Only roles need it, and the issuer reports its absence. */
static void create_issuer_dir(void)
{
    struct err ignored_err;
    CLEANUP(cleanup_close)
    int fd = init_dirs_open(ISSUER_RUNTIME_DIR, ISSUER_NAME, 0755, &ignored_err);
    const struct group *group = getgrnam(PROCESS_SOCKET_GROUP);

    /* Without CAP_FSETID, only a member of the group can set its set-group-ID bit. */
    if (fd >= 0 && group && fchown(fd, (uid_t)-1, group->gr_gid) == 0 &&
        setegid(group->gr_gid) == 0) {
        (void)fchmod(fd, S_ISGID | 0755);
        (void)!setegid(getgid());
    }
}

int init_dirs_create(struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(dirs); i++) {
        const int fd = init_dirs_open(dirs[i].path, dirs[i].user, dirs[i].mode, err);
        if (fd < 0)
            return fd;
        close(fd);
    }
    create_issuer_dir();
    return create_control_socket_symlink(err);
}
