/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt - `reghactl adopt`: builds a cluster beside an old registry, and then replaces that registry.
 *
 *     check -> found the cluster -> join the nodes -> import -> cutover (cutover.h)
 *
 * The cluster refuses pushes from its first start until the end of the cutover. A mark beside that
 * setting in config.yml shows every node that the adoption is unfinished.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_JOB_ADOPT_H
#define SUPERVISORD_SETUP_ADOPT_JOB_ADOPT_H

#include "supervisord/tools/setup/jobs/task.h"

#define SETUP_ADOPT_REFUSAL_HINT                                                                   \
    "For a way without this command, see \"Move any other registry\" in regha-adopt(7).\n"

int setup_adopt_begin(struct setup_task *task, struct err *err);

/* For the node that has the record, also after the end. */
int setup_adopt_continue(struct setup_task *task, struct err *err);

#endif
