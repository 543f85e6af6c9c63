/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/garage_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>

#include "base/cleanup.h"
#include "base/os/process.h"

/* The delay between requests doubles this often, from 1 s to 32 s. */
#define DOUBLINGS_MAX 5U

void garage_watch_poll(struct garage_watch *watch, const struct settings *settings,
                       struct monotime now)
{
    const struct garage_server *server = &watch->server;

    watch->node_count = garage_server_count_nodes(settings);
    watch->has_server = watch->node_count > 0 && garage_server_load(&watch->server) == 0;
    /* Signal 0 finds a process that /proc hides. */
    if (watch->node_count == 0 ||
        (watch->has_server && server->pid > 0 && server->error.text[0] == '\0' &&
         (kill(server->pid, 0) == 0 || errno == EPERM))) {
        watch->request_count = 0;
        watch->next_request_at = now;
    } else if (monotime_is_deadline_reached(watch->next_request_at, now)) {
        const int fd =
            open(PROCESS_GARAGE_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);

        cleanup_close(&fd);
        watch->next_request_at =
            monotime_add(now, NS_PER_S << MIN(watch->request_count, DOUBLINGS_MAX));
        watch->request_count++;
    }
}

bool garage_watch_is_unanswered(const struct garage_watch *watch)
{
    return !watch->has_server && watch->request_count > DOUBLINGS_MAX;
}
