/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For LD_PRELOAD in an ordinary user's namespace, which has one group and cannot call setgroups(2). */
#include <grp.h>

int initgroups(const char *user, gid_t group)
{
    (void)user;
    (void)group;
    return 0;
}
