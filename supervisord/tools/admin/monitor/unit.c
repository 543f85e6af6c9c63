/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/monitor/unit.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/settings/managed_store.h"

static int run_systemctl(const char *option, const char *verb, int stdout_fd)
{
    const char *const arguments[] = {"systemctl", option, verb, MANAGED_STORE_UNIT, NULL};

    return process_run(arguments, stdout_fd, STDERR_FILENO);
}

enum admin_monitor_unit_state admin_monitor_unit_get_state(void)
{
    CLEANUP(cleanup_close) const int fd = memfd_create("state", MFD_CLOEXEC);
    char state[64] = "";

    if (fd < 0 || run_systemctl("--property=ActiveState", "show", fd) != 0 ||
        pread(fd, state, sizeof(state) - 1, 0) < 0)
        return ADMIN_MONITOR_UNIT_RUNNING;
    if (strstr(state, "=inactive") || strstr(state, "=failed"))
        return ADMIN_MONITOR_UNIT_STOPPED;
    return strstr(state, "=deactivating") ? ADMIN_MONITOR_UNIT_STOPPING
                                          : ADMIN_MONITOR_UNIT_RUNNING;
}

bool admin_monitor_unit_stop(void)
{
    return run_systemctl("--no-block", "stop", STDOUT_FILENO) == 0;
}

bool admin_monitor_unit_kill(void)
{
    const char *const arguments[] = {"systemctl", "--kill-who=main",  "--signal=KILL",
                                     "kill",      MANAGED_STORE_UNIT, NULL};

    return process_run(arguments, STDOUT_FILENO, STDERR_FILENO) == 0;
}

bool admin_monitor_unit_start(void)
{
    return run_systemctl("--no-block", "start", STDOUT_FILENO) == 0;
}
