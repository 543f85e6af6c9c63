/* SPDX-License-Identifier: GPL-2.0-or-later */
/* placement - finds out whether a directory is on a file system of its own. */
#ifndef SUPERVISORD_SETUP_FACTS_REQUIREMENTS_PLACEMENT_H
#define SUPERVISORD_SETUP_FACTS_REQUIREMENTS_PLACEMENT_H

enum setup_placement {
    SETUP_PLACEMENT_UNKNOWN,
    SETUP_PLACEMENT_SEPARATE,
    SETUP_PLACEMENT_ROOT,
    SETUP_PLACEMENT_EMPTY, /* Also on the root file system, like an unused mount point. */
    SETUP_PLACEMENT_MISSING,
    SETUP_PLACEMENT_UNMOUNTED, /* /etc/fstab has a mount point that is closer to the directory. */
    SETUP_PLACEMENT_UNRESPONSIVE,
    SETUP_PLACEMENT_COUNT,
};

/* Uses a child process with a deadline, because a file server can hang. */
enum setup_placement setup_placement_inspect(const char *path);

#endif
