/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/strbuf.h"

static bool is_service_manager_variable(const char *variable)
{
    static const char *const prefixes[] = {"NOTIFY_SOCKET=", "WATCHDOG_", "LISTEN_",
                                           "INVOCATION_ID="};

    for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
        if (string_has_prefix(variable, prefixes[i]))
            return true;
    return false;
}

/*
 * Returns a copy of `environ` without the service manager's variables and with `extra_env`. The
 * caller frees the array, but not the strings.
 */
static char **build_child_environment(char *extra_env)
{
    size_t count = 0;
    size_t kept_count = 0;

    while (environ[count] != NULL)
        count++;
    char **list = calloc(count + 2, sizeof(*list));
    for (size_t i = 0; list != NULL && i < count; i++)
        if (!is_service_manager_variable(environ[i]))
            list[kept_count++] = environ[i];
    if (list != NULL && extra_env != NULL)
        list[kept_count++] = extra_env;
    return list;
}

static int set_file_actions(posix_spawn_file_actions_t *actions,
                            const struct init_spawn_params *params)
{
    int r = 0;

    if (params->stdout_fd >= 0)
        r = posix_spawn_file_actions_adddup2(actions, params->stdout_fd, STDOUT_FILENO);
    if (r == 0 && params->discard_stderr)
        r = posix_spawn_file_actions_addopen(actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    return r;
}

static void set_spawn_attributes(posix_spawnattr_t *attributes)
{
    sigset_t all_signals;
    sigset_t no_signals;

    sigfillset(&all_signals);
    sigemptyset(&no_signals);
    posix_spawnattr_setsigdefault(attributes, &all_signals);
    posix_spawnattr_setsigmask(attributes, &no_signals);
    posix_spawnattr_setpgroup(attributes, 0);
    posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK |
                                             POSIX_SPAWN_SETPGROUP);
}

int init_spawn_child(const struct init_spawn_params *params, pid_t *ret_pid)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    char **environment = build_child_environment(params->extra_env);

    if (environment == NULL)
        return -ENOMEM;
    int r = posix_spawn_file_actions_init(&actions);
    if (r != 0) {
        free(environment);
        return -r;
    }
    r = posix_spawnattr_init(&attributes);
    if (r == 0) {
        set_spawn_attributes(&attributes);
        r = set_file_actions(&actions, params);
        if (r == 0)
            r = posix_spawn(ret_pid, params->path, &actions, &attributes, params->argv,
                            environment);
        posix_spawnattr_destroy(&attributes);
    }
    posix_spawn_file_actions_destroy(&actions);
    free(environment);
    return -r;
}
