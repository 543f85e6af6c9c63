/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drop_ins - the systemd drop-ins that a registry needs to store its images in a directory.
 *
 * They let the registry and regha-gc write there despite their sandboxes, and keep the registry from
 * starting while the directory's file system is not mounted.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_DROP_INS_H
#define SUPERVISORD_SETUP_SYSTEM_DROP_INS_H

#include "supervisord/tools/setup/system/directory.h"

#define SETUP_DROP_INS_NAME "regha-directory.conf"

/* In both functions, `registry` is the registry's name. A NULL `directory` needs no drop-ins. */
bool setup_drop_ins_are_current(const char *registry, const struct setup_directory *directory);

/* Writes or removes the drop-ins, and restarts regha-launcher, which clients do not notice. */
int setup_drop_ins_update(const char *registry, const struct setup_directory *directory,
                          struct err *err);

#endif
