/* SPDX-License-Identifier: GPL-2.0-or-later */
/* requirements_report - passes the result of root's check of this node to reghad, in a file in /run. */
#ifndef SUPERVISORD_CLUSTER_REQUIREMENTS_REPORT_H
#define SUPERVISORD_CLUSTER_REQUIREMENTS_REPORT_H

#include "supervisord/cluster/peer_status.h"

#define REQUIREMENTS_REPORT_PATH "/run/regha/requirements"
#define REQUIREMENTS_REPORT_REMEDY                                                                 \
    "see systemctl status regha-requirements.timer regha-requirements"

int requirements_report_save(const struct peer_status_requirements *report);

/* The report is empty if there has been no check. A stale one is replaced by a gap. */
void requirements_report_load(struct peer_status_requirements *ret_report);

#endif
