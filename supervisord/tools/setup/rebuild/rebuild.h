/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rebuild - `setup --restore`: installs a lost cluster's configuration from a backup. */
#ifndef SUPERVISORD_SETUP_REBUILD_REBUILD_H
#define SUPERVISORD_SETUP_REBUILD_REBUILD_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/setup/options.h"

/* Writes the files after confirmation. Setup then continues as on a node that was configured by hand. */
int setup_rebuild_install_files(const struct setup_options *options, struct admin_call *call,
                                struct err *err);

#endif
