/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * garage_watch - keeps the settings of this node's Garage server up to date.
 *
 * Garage reads its file only at startup, so the watch has root read it once per server process.
 */
#ifndef SUPERVISORD_WORLD_GARAGE_WATCH_H
#define SUPERVISORD_WORLD_GARAGE_WATCH_H

#include "supervisord/settings/garage_server.h"
#include "supervisord/world/inspection.h"

struct garage_watch {
    size_t node_count; /* See garage_server_count_nodes(). */
    bool has_server;   /* This node should run Garage, and root has saved `server`. */
    struct garage_server server;
    struct inspection inspection;
};

/* Call every second. */
void garage_watch_poll(struct garage_watch *watch, const struct settings *settings,
                       struct monotime now);

/* Returns true if root has repeatedly not responded. */
bool garage_watch_is_unanswered(const struct garage_watch *watch);

#endif
