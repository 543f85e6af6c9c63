/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For LD_PRELOAD in an ordinary user's namespace, which has only one user and one group. */
#include <grp.h>
#include <unistd.h>

int initgroups(const char *user, gid_t group)
{
    (void)user;
    (void)group;
    return 0;
}

int fchown(int, uid_t, gid_t)
{
    return 0;
}
