/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/garage_watch.h"

void garage_watch_poll(struct garage_watch *watch, const struct settings *settings,
                       struct monotime now)
{
    const struct garage_server *server = &watch->server;

    watch->node_count = garage_server_count_nodes(settings);
    watch->has_server = watch->node_count > 0 && garage_server_load(&watch->server) == 0;
    if (watch->node_count == 0)
        watch->inspection = (struct inspection){.request_count = 0};
    else
        inspection_renew(&watch->inspection,
                         watch->has_server && server->error.text[0] == '\0' ? server->pid : 0, now);
}

bool garage_watch_is_unanswered(const struct garage_watch *watch)
{
    return !watch->has_server && watch->inspection.request_count > INSPECTION_DOUBLINGS_MAX;
}
