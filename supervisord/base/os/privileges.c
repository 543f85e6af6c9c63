/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/privileges.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cap-ng.h>

#define IS_EMPTY(text) ((text) == NULL || *(text) == '\0')
/*
 * Equivalent of CAPNG_SELECT_ALL, which libcap-ng lacks before 0.8. Older versions ignore the bit
 * for the ambient set (64).
 */
#define SELECT_ALL_CAPABILITY_SETS ((capng_select_t)(CAPNG_SELECT_BOTH | 64))

int privileges_lookup_user(const char *user, uid_t *ret_uid, gid_t *ret_gid, struct err *err)
{
    errno = 0;
    const struct passwd *entry = getpwnam(user);
    if (entry == NULL && errno != 0 && errno != ENOENT && errno != ESRCH)
        return err_set_from_errno(err, "cannot look up the user %s", user);
    if (entry == NULL)
        return err_set(err, ENOENT,
                       "there is no user %s; create it with systemd-sysusers regha.conf", user);
    *ret_uid = entry->pw_uid;
    *ret_gid = entry->pw_gid;
    return 0;
}

static int find_group(const char *group, gid_t *ret_gid, struct err *err)
{
    errno = 0;
    const struct group *entry = getgrnam(group);
    if (entry == NULL && errno != 0 && errno != ENOENT && errno != ESRCH)
        return err_set_from_errno(err, "cannot look up the group %s", group);
    if (entry == NULL)
        return err_set(err, ENOENT,
                       "there is no group %s; create it with systemd-sysusers regha.conf", group);
    *ret_gid = entry->gr_gid;
    return 0;
}

static bool has_any_capability(void)
{
    for (unsigned capability = 0; capability <= CAP_LAST_CAP; capability++)
        if (capng_have_capability(CAPNG_PERMITTED, capability) == 1 ||
            capng_have_capability(CAPNG_INHERITABLE, capability) == 1)
            return true;
    return false;
}

static bool is_capability_permitted(int capability)
{
    return capng_have_capability(CAPNG_PERMITTED, (unsigned)capability) == 1;
}

/* Selects the capabilities to keep in libcap-ng's state, without applying them yet. */
static int select_capabilities_to_keep(const struct privileges_params *params, struct err *err)
{
    bool has_optional_capability[PRIVILEGES_CAPABILITIES_MAX];

    for (size_t i = 0; i < params->capability_count; i++)
        if (!is_capability_permitted(params->capabilities[i]))
            return err_set(err, EPERM,
                           "the capability %s is missing; start the program as "
                           "root or through its systemd unit",
                           capng_capability_to_name((unsigned)params->capabilities[i]));
    for (size_t i = 0; i < params->optional_capability_count; i++)
        has_optional_capability[i] = is_capability_permitted(params->optional_capabilities[i]);

    capng_clear(SELECT_ALL_CAPABILITY_SETS);
    for (size_t i = 0; i < params->capability_count; i++)
        capng_update(CAPNG_ADD, CAPNG_EFFECTIVE | CAPNG_PERMITTED,
                     (unsigned)params->capabilities[i]);
    for (size_t i = 0; i < params->optional_capability_count; i++)
        if (has_optional_capability[i])
            capng_update(CAPNG_ADD, CAPNG_EFFECTIVE | CAPNG_PERMITTED,
                         (unsigned)params->optional_capabilities[i]);
    return 0;
}

/*
 * Changes user and groups. Also clears the bounding set, so that programs executed later inherit no
 * capabilities.
 */
static int switch_user(const struct privileges_params *params, struct err *err)
{
    uid_t uid;
    gid_t gid;
    gid_t group;
    size_t group_count = 0;

    int r = privileges_lookup_user(params->user, &uid, &gid, err);
    if (r == 0 && !IS_EMPTY(params->group)) {
        r = find_group(params->group, &group, err);
        group_count = 1;
    }
    if (r < 0)
        return r;
    if (setgroups(group_count, &group) < 0)
        return err_set_from_errno(err, "cannot change the supplementary groups");
    const int change_id_result = capng_change_id((int)uid, (int)gid, CAPNG_CLEAR_BOUNDING);
    if (change_id_result < 0)
        return err_set(err, EPERM, "cannot switch to the user %s: libcap-ng failed at step %d",
                       params->user, -change_id_result);
    return 0;
}

struct capability_state {
    bool has_any_capability;    /* The process has at least one capability. */
    bool may_drop_bounding_set; /* The process may reduce its bounding set. */
};

/* Drops capabilities without changing user: the process is not root, or stays root. */
static int drop_capabilities(const struct capability_state *capability_state, struct err *err)
{
    /*
     * Skip capset(2) if there is nothing to drop, because the unit's system call filter may forbid
     * it.
     */
    if (!capability_state->has_any_capability)
        return 0;
    if (prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot clear the ambient capabilities");
    if (capng_apply(capability_state->may_drop_bounding_set ? CAPNG_SELECT_BOTH
                                                            : CAPNG_SELECT_CAPS) < 0)
        return err_set(err, EPERM, "cannot drop capabilities");
    return 0;
}

static int harden_process(struct err *err)
{
    const struct rlimit zero_limit = {0, 0};

    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot set no_new_privs");
    /* A core dump, or a debugger of the same user, would expose the cluster key. */
    if (setrlimit(RLIMIT_CORE, &zero_limit) < 0 || prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
        return err_set_from_errno(err, "cannot disable core dumps");
    umask(0077);
    return 0;
}

int privileges_drop(const struct privileges_params *params, struct err *err)
{
    if (capng_get_caps_process() < 0)
        return err_set(err, EPERM, "cannot read the capabilities of this process");
    const struct capability_state capability_state = {
        .has_any_capability = has_any_capability(),
        .may_drop_bounding_set = capng_have_capability(CAPNG_EFFECTIVE, CAP_SETPCAP) == 1,
    };
    int r = select_capabilities_to_keep(params, err);
    if (r == 0 && geteuid() == 0 && !IS_EMPTY(params->user))
        r = switch_user(params, err);
    else if (r == 0)
        r = drop_capabilities(&capability_state, err);
    if (r == 0)
        r = harden_process(err);
    return r;
}
