/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_nodes - gathers the evidence on each node of a shared port, and keeps policy/share's verdicts.
 */
#ifndef SUPERVISORD_CORE_SHARE_NODES_H
#define SUPERVISORD_CORE_SHARE_NODES_H

#include "supervisord/world/world.h"

/* Sets what this node tells, the state of each node, and `begun`. */
void share_nodes_judge(struct world *world, struct world_share *share, struct monotime now);

#endif
