/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_server_state - what world/own_server and core/drive_check know of this node's MinIO. */
#ifndef SUPERVISORD_WORLD_OWN_SERVER_STATE_H
#define SUPERVISORD_WORLD_OWN_SERVER_STATE_H

#include "supervisord/policy/quorum.h"
#include "supervisord/settings/settings.h"

/* One for writes and one for reads, for each registry. */
#define WORLD_OWN_SERVER_QUORUMS_MAX (2 * SETTINGS_REGISTRIES_MAX)

enum world_offline_drive {
    WORLD_OFFLINE_DRIVE_NONE,
    WORLD_OFFLINE_DRIVE_HERE,
    WORLD_OFFLINE_DRIVE_ELSEWHERE,
};

struct world_own_server {
    size_t quorum_count;
    struct world_quorum {
        char probe_name[PROBE_NAME_BYTES];
        struct quorum_state state;
    } quorums[WORLD_OWN_SERVER_QUORUMS_MAX];
    enum world_offline_drive offline_drive;
    bool lacks_dirsync; /* See struct minio_server. */
};

#endif
