/* SPDX-License-Identifier: GPL-2.0-or-later */
/* aside - moves files into a private directory, which it creates. A missing file is no error. */
#ifndef SUPERVISORD_SETUP_SYSTEM_ASIDE_H
#define SUPERVISORD_SETUP_SYSTEM_ASIDE_H

#include <limits.h>

#include "base/err.h"

int setup_aside_join_path(char path[PATH_MAX], const char *directory, const char *name,
                          struct err *err);

/* The file keeps its full path below `target_directory`, which can be on another file system. */
int setup_aside_move(const char *target_directory, const char *path, struct err *err);

/* Never copies, because the data can be large. */
int setup_aside_rename(const char *directory, const char *name, const char *target_directory,
                       struct err *err);

#endif
