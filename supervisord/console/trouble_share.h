/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trouble_share - why a node gets no connections of a shared port.
 */
#ifndef SUPERVISORD_TROUBLE_SHARE_H
#define SUPERVISORD_TROUBLE_SHARE_H

#include "supervisord/console/trouble_report.h"

void trouble_share_report(struct trouble_report *report, const struct world_share *share);

#endif
