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

bool admin_monitor_unit_is_stopped(void)
{
    CLEANUP(cleanup_close) const int fd = memfd_create("state", MFD_CLOEXEC);
    char state[64] = "";

    if (fd < 0 || run_systemctl("--property=ActiveState", "show", fd) != 0 ||
        pread(fd, state, sizeof(state) - 1, 0) < 0)
        return false;
    /* A killed process stays "deactivating" for as long as its disk hangs. */
    return strstr(state, "=inactive") || strstr(state, "=failed") || strstr(state, "=deactivating");
}

bool admin_monitor_unit_stop(void)
{
    if (run_systemctl("--no-block", "stop", STDOUT_FILENO) != 0)
        return false;
    /* In an orderly shutdown Garage would keep answering while it waits for the disk. */
    (void)run_systemctl("--signal=KILL", "kill", STDOUT_FILENO);
    return true;
}

bool admin_monitor_unit_start(void)
{
    return run_systemctl("--no-block", "start", STDOUT_FILENO) == 0;
}
