/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * space - checks that Garage's database can grow, and keeps the ballast beside it.
 *
 * The functions block, and must run as the server's user, to whom a quota applies.
 */
#ifndef SUPERVISORD_ADMIN_MONITOR_SPACE_H
#define SUPERVISORD_ADMIN_MONITOR_SPACE_H

/*
 * Returns 0, -ENOSPC or -EDQUOT. Only an allocation reveals a user's or a group's quota, but it writes
 * to the file system's journal.
 */
int admin_space_check(int directory_fd, bool allocates);

/* Creates MANAGED_STORE_BALLAST if it is missing and the disk has ample space. */
void admin_space_keep_ballast(int directory_fd);

#endif
