/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * drive_check - detects an offline drive of a MinIO whose servers all run.
 *
 * MinIO names its drives only to an administrator. Each node therefore queries regularly whether
 * the storage could spare its own server, and reports a refusal in its heartbeats. If a drive is
 * offline, only the server with that drive can be spared. A MinIO that has never had a server to
 * spare is not reported, and neither is a loss that its parity covers in addition to a server.
 */
#ifndef SUPERVISORD_CORE_DRIVE_CHECK_H
#define SUPERVISORD_CORE_DRIVE_CHECK_H

#include "supervisord/core/state/maintenance_query.h"

struct drive_check {
    struct maintenance_query query;
    struct storage_maintenance_check reply;
    struct monotime next_query_at;
    unsigned refusal_count; /* Consecutive replies that the quorum needs this server. */
    bool is_spare, was_ever_spare;
};

void drive_check_init(struct drive_check *check, struct loop *loop);
void drive_check_fini(struct drive_check *check);

/*
 * Advances the check, and stores the result in `world` and a refusal in `health`. Call this once per
 * second, after spare_check_run().
 */
void drive_check_run(struct drive_check *check, struct world *world, struct monotime now,
                     struct peer_status_health *health);

#endif
