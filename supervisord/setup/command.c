/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/command.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/process.h"

#define ARGS_MAX 8

/*
 * Runs `command_line`, split at spaces without quoting, and discards the output on `silenced_fd`.
 * Returns the exit status, or a negative errno.
 */
static int run_command(const char *command_line, int silenced_fd)
{
    char text[PATH_MAX + 128], *args[ARGS_MAX + 1] = {NULL}, *remaining_text = text;
    posix_spawn_file_actions_t file_actions;
    size_t count = 0;
    pid_t child_pid;
    int status;

    snprintf(text, sizeof(text), "%s", command_line);
    for (char *arg = strsep(&remaining_text, " "); arg && count < ARGS_MAX;
         arg = strsep(&remaining_text, " "))
        args[count++] = arg;
    fflush(stdout);
    int r = posix_spawn_file_actions_init(&file_actions);
    if (r == 0)
        r = posix_spawn_file_actions_addopen(&file_actions, silenced_fd, "/dev/null", O_WRONLY, 0);
    if (r == 0)
        r = posix_spawnp(&child_pid, args[0], &file_actions, NULL, args, environ);
    posix_spawn_file_actions_destroy(&file_actions);
    if (r != 0)
        return -r;
    while (waitpid(child_pid, &status, 0) < 0)
        if (errno != EINTR)
            return -errno;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -EINTR;
}

static int run_expecting_success(const char *command_line, struct err *err)
{
    const int status = run_command(command_line, STDOUT_FILENO);

    if (status == 0)
        return 0;
    if (status < 0)
        return err_set(err, -status, "cannot run \"%.160s\": %s", command_line, strerror(-status));
    return err_set(err, EIO, "\"%.160s\" ended with status %d", command_line, status);
}

int setup_command_run_systemctl(const char *systemctl_verb, const char *unit, struct err *err)
{
    char line[128];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", systemctl_verb, unit);
    return run_expecting_success(line, err);
}

bool setup_command_check_unit_state(const char *systemctl_query, const char *unit)
{
    char line[128];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", systemctl_query, unit);
    return setup_command_has_systemd() && run_command(line, STDERR_FILENO) == 0;
}

bool setup_command_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0; /* The same test as sd_booted(3). */
}

int setup_command_run_reghactl(const char *args, struct err *err)
{
    char program[PATH_MAX], line[PATH_MAX + 64];
    const int r = process_find_program("", "reghactl", program, err);

    if (r < 0)
        return r;
    snprintf(line, sizeof(line), "%s %s", program, args);
    return run_expecting_success(line, err);
}
