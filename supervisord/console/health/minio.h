/* SPDX-License-Identifier: GPL-2.0-or-later */
/* health/minio - health checks for a MinIO server that runs, but is cut off or lacks a drive. */
#ifndef SUPERVISORD_CONSOLE_HEALTH_MINIO_H
#define SUPERVISORD_CONSOLE_HEALTH_MINIO_H

#include "supervisord/console/health/report.h"

void health_minio_report_issues(struct health_report *report);

/* Whether the storage peer is known to run, so that a cut-off explains why it does not answer. */
bool health_minio_is_peer_beyond_cut(const struct health_report *report,
                                     const struct breaker_view_peer *peer);

#endif
