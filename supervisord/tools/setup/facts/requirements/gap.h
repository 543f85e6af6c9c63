/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gap - checks one requirement on this machine. system/firewall/firewall.h checks whether ports are open. */
#ifndef SUPERVISORD_SETUP_FACTS_REQUIREMENTS_GAP_H
#define SUPERVISORD_SETUP_FACTS_REQUIREMENTS_GAP_H

#include "supervisord/cluster/peer_status.h"
#include "supervisord/settings/model/requirements.h"

/* Returns true, with the cause and the remedy, if the requirement is unmet. */
bool setup_gap_find(const struct requirement *item, struct peer_status_gap *ret_gap);

/* Adds the result of every requirement to `report`. */
void setup_gap_find_all(const struct requirements *list, struct peer_status_requirements *report);

void setup_gap_add(struct peer_status_requirements *report, const struct peer_status_gap *gap);

/* Prints a warning and returns true if the requirement is unmet. */
bool setup_gap_warn(const struct requirement *item);

#endif
