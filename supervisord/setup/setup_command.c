/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup_command.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/os/process.h"

#define WORDS_MAX 8

/*
 * The words of `line`, which has no quotes. Returns the exit status, or a negative errno. The output
 * on the descriptor `unheard` is not shown.
 */
static int run(const char *line, int unheard)
{
    char text[PATH_MAX + 128], *words[WORDS_MAX + 1] = {NULL}, *rest = text;
    posix_spawn_file_actions_t actions;
    size_t count = 0;
    pid_t child;
    int status;

    snprintf(text, sizeof(text), "%s", line);
    for (char *word = strsep(&rest, " "); word && count < WORDS_MAX; word = strsep(&rest, " "))
        words[count++] = word;
    fflush(stdout);
    int failed = posix_spawn_file_actions_init(&actions);
    if (failed == 0)
        failed = posix_spawn_file_actions_addopen(&actions, unheard, "/dev/null", O_WRONLY, 0);
    if (failed == 0)
        failed = posix_spawnp(&child, words[0], &actions, NULL, words, environ);
    posix_spawn_file_actions_destroy(&actions);
    if (failed != 0)
        return -failed;
    while (waitpid(child, &status, 0) < 0)
        if (errno != EINTR)
            return -errno;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -EINTR;
}

static int run_or_say(const char *line, struct err *err)
{
    const int status = run(line, STDOUT_FILENO);

    if (status == 0)
        return 0;
    if (status < 0)
        return err_set(err, -status, "cannot run \"%.160s\": %s", line, strerror(-status));
    return err_set(err, EIO, "\"%.160s\" ended with status %d", line, status);
}

int setup_command_systemctl(const char *verb, const char *unit, struct err *err)
{
    char line[128];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", verb, unit);
    return run_or_say(line, err);
}

bool setup_command_is(const char *question, const char *unit)
{
    char line[128];

    snprintf(line, sizeof(line), "systemctl --quiet %s %s", question, unit);
    return setup_command_has_systemd() && run(line, STDERR_FILENO) == 0;
}

bool setup_command_has_systemd(void)
{
    return access("/run/systemd/system", F_OK) == 0; /* sd_booted(3) */
}

int setup_command_reghactl(const char *words, struct err *err)
{
    char program[PATH_MAX], line[PATH_MAX + 64];
    const int failed = process_find_program("", "reghactl", program, err);

    if (failed < 0)
        return failed;
    snprintf(line, sizeof(line), "%s %s", program, words);
    return run_or_say(line, err);
}
