/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"

#define ARGS_MAX 16

/* Returns the exit status, or a negative errno. */
static int run_command(const char *command_line, int stdout_fd, int stderr_fd)
{
    char text[PATH_MAX + 128], *remaining_text = text;
    const char *args[ARGS_MAX + 1] = {NULL};

    if (strbuf_format_exact(text, sizeof(text), "%s", command_line) < 0)
        return -E2BIG;
    for (size_t i = 0; remaining_text && i < ARGS_MAX; i++)
        args[i] = strsep(&remaining_text, " ");
    fflush(stdout);
    return process_run(args, stdout_fd, stderr_fd);
}

int setup_command_run(const char *command_line, struct err *err)
{
    CLEANUP(cleanup_close) const int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const int status = null_fd < 0 ? -errno : run_command(command_line, null_fd, STDERR_FILENO);

    if (status == 0)
        return 0;
    if (status < 0)
        return err_set(err, -status, "cannot run \"%s\": %s", command_line, strerror(-status));
    return err_set(err, EIO, "\"%s\" failed with exit status %d", command_line, status);
}

bool setup_command_query(const char *command_line, char *output, size_t size_bytes)
{
    CLEANUP(cleanup_close) const int fd = memfd_create("output", MFD_CLOEXEC);

    memset(output, 0, size_bytes);
    return fd >= 0 && run_command(command_line, fd, fd) == 0 &&
           pread(fd, output, size_bytes - 1, 0) >= 0;
}

int setup_command_run_systemctl(const char *systemctl_verb, const char *unit, struct err *err)
{
    char line[128];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", systemctl_verb, unit);
    return setup_command_run(line, err);
}

bool setup_command_check_unit_state(const char *systemctl_query, const char *unit)
{
    char line[128], ignored[1];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", systemctl_query, unit);
    return setup_command_has_systemd() && setup_command_query(line, ignored, sizeof(ignored));
}

bool setup_command_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0; /* The same test as sd_booted(3). */
}

bool setup_command_is_unit_masked(const char *unit)
{
    char line[128], state[16];

    snprintf(line, sizeof(line), "systemctl show --value --property=LoadState %s", unit);
    return setup_command_query(line, state, sizeof(state)) && strcmp(state, "masked\n") == 0;
}
