/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/child.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sched.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/loop.h"
#include "base/os/system.h"

#define PASSWD_BUFFER_BYTES   16384
#define IOPRIO_TARGET_PROCESS 1

/*
 * Children must not inherit the launcher's low OOM score. A process can raise its own score without
 * privileges.
 */
static void reset_oom_score(void)
{
    /*
     * Become dumpable temporarily, because otherwise the process does not own its files in /proc.
     */
    (void)prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
    CLEANUP(cleanup_close)
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    /*
     * A failed write is harmless: if this file is not writable here, it was not writable for the
     * launcher either, so the OOM score was never lowered.
     */
    if (fd >= 0)
        (void)!write(fd, "0", 1);
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static void reset_scheduling(void)
{
    const struct sched_param default_param = {0};

    (void)sched_setscheduler(0, SCHED_OTHER, &default_param);
    (void)setpriority(PRIO_PROCESS, 0, 0);
    (void)syscall(SYS_ioprio_set, IOPRIO_TARGET_PROCESS, 0, 0);
    (void)prctl(PR_SET_TIMERSLACK, 0, 0, 0, 0);
}

/*
 * Resets limits that the launcher's unit may have raised. RLIMIT_CORE stays 0 because a core dump
 * would contain secrets.
 */
static void reset_resource_limits(void)
{
    const struct rlimit zero_limit = {0, 0};

    (void)setrlimit(RLIMIT_RTPRIO, &zero_limit);
    (void)setrlimit(RLIMIT_NICE, &zero_limit);
}

int registry_child_reset_inherited_state(struct err *err)
{
    loop_reset_signals();
    /*
     * EPERM is harmless: it means that the process already leads a session, as the main process of
     * a systemd unit does.
     */
    if (setsid() < 0 && errno != EPERM)
        return err_set_from_errno(err, "cannot create a session (setsid)");
    reset_oom_score();
    reset_scheduling();
    reset_resource_limits();
    umask(S_IWGRP | S_IWOTH);
    if (chdir("/") < 0)
        return err_set_from_errno(err, "cannot change directory to /");
    return 0;
}

static int find_user(const char *user, uid_t *ret_uid, gid_t *ret_gid, struct err *err)
{
    char buffer[PASSWD_BUFFER_BYTES];
    struct passwd entry, *found_entry = NULL;

    errno = getpwnam_r(user, &entry, buffer, sizeof(buffer), &found_entry);
    if (found_entry == NULL && errno != 0)
        return err_set_from_errno(err, "cannot look up the user %s", user);
    if (found_entry == NULL)
        return err_set(err, EACCES, "user %s does not exist", user);
    if (entry.pw_uid == 0)
        return err_set(err, EACCES,
                       "user %s has uid 0; regha-launcher does not run programs as root", user);
    *ret_uid = entry.pw_uid;
    *ret_gid = entry.pw_gid;
    return 0;
}

/*
 * Sets no_new_privs and empties the capability bounding set. Emptying the set may fail with EPERM,
 * which is tolerated because no_new_privs already prevents gaining capabilities through exec. The
 * launcher's systemd unit therefore need not grant CAP_SETPCAP.
 */
static int clear_bounding_set(struct err *err)
{
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot set no_new_privs");
    for (unsigned long capability = 0; capability <= 63; capability++) {
        const int is_in_bounding_set = prctl(PR_CAPBSET_READ, capability, 0, 0, 0);

        if (is_in_bounding_set < 0)
            break; /* Past the last capability of this kernel. */
        if (is_in_bounding_set == 1 && prctl(PR_CAPBSET_DROP, capability, 0, 0, 0) < 0 &&
            errno != EPERM)
            return err_set_from_errno(err, "cannot empty the capability bounding set");
    }
    return 0;
}

static int drop_capabilities(struct err *err)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    const struct __user_cap_data_struct no_capabilities[_LINUX_CAPABILITY_U32S_3] = {{0, 0, 0}};

    /* A child that kept an ambient CAP_SETUID could become root. */
    if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot clear the ambient capabilities");
    if (syscall(SYS_capset, &header, no_capabilities) < 0)
        return err_set_from_errno(err, "cannot drop capabilities");
    return 0;
}

int registry_child_switch_user(const char *user, struct err *err)
{
    uid_t uid, real_uid, effective_uid, saved_uid;
    gid_t gid;
    int r = find_user(user, &uid, &gid, err);

    if (r == 0)
        r = clear_bounding_set(err);
    if (r < 0)
        return r;
    if (initgroups(user, gid) < 0 || setresgid(gid, gid, gid) < 0)
        return err_set_from_errno(err, "cannot set the groups of user %s", user);
    if (setresuid(uid, uid, uid) < 0)
        return err_set_from_errno(err, "cannot switch to user %s", user);
    r = drop_capabilities(err);
    if (r < 0)
        return r;
    if (getresuid(&real_uid, &effective_uid, &saved_uid) < 0 || real_uid != uid ||
        effective_uid != uid || saved_uid != uid)
        return err_set(err, EACCES, "wrong user or group ID after switching to user %s", user);
    return 0;
}

int registry_child_lookup_primary_group(const char *user, gid_t *ret_gid, struct err *err)
{
    uid_t uid;

    return find_user(user, &uid, ret_gid, err);
}

/*
 * Casts away const for execve(2), which declares its lists without const but does not modify them.
 */
static char *const *cast_away_const(const char *const *strings)
{
    const union {
        const char *const *const_strings;
        char *const *mutable_strings;
    } list = {.const_strings = strings};

    return list.mutable_strings;
}

int registry_child_execute(const char *const *argv, const char *const *environment)
{
    /* The lookup of the user runs NSS modules, which may have opened descriptors as root. */
    (void)close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    execve(argv[0], cast_away_const(argv), cast_away_const(environment));
    return -errno;
}
