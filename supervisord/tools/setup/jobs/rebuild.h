/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rebuild - `setup --restore`: installs a lost cluster's configuration from a backup, and sets it up.
 *
 * Those are two plans, so that the operator can edit saved files that do not suit this machine.
 * Declining the second plan undoes the first. A drill (drill.h) has one plan.
 */
#ifndef SUPERVISORD_SETUP_JOBS_REBUILD_H
#define SUPERVISORD_SETUP_JOBS_REBUILD_H

#include "supervisord/tools/setup/jobs/task.h"

int setup_rebuild_run(struct setup_task *task, struct err *err);

#endif
