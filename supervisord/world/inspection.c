/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/inspection.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/process.h"

void inspection_renew(struct inspection *inspection, int pid, struct monotime now)
{
    /* Signal 0 finds a process that /proc hides. */
    if (pid > 0 && (kill(pid, 0) == 0 || errno == EPERM)) {
        *inspection = (struct inspection){.next_request_at = now};
    } else if (monotime_is_deadline_reached(inspection->next_request_at, now)) {
        const int fd =
            open(PROCESS_STORE_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);

        cleanup_close(&fd);
        inspection->next_request_at =
            monotime_add(now, NS_PER_S << MIN(inspection->request_count, INSPECTION_DOUBLINGS_MAX));
        inspection->request_count++;
    }
}
