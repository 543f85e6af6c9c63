/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/loop.h"
#include "base/macro.h"
#include "base/os/process.h"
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

struct launch {
    const struct init_spawn_params *params;
    char **environment;
};

static int execute(void *argument)
{
    const struct launch *launch = argument;
    const struct init_spawn_params *params = launch->params;

    if (setpgid(0, 0) < 0)
        return -errno;
    loop_reset_signals();
    if (params->stdout_fd >= 0 && dup2(params->stdout_fd, STDOUT_FILENO) < 0)
        return -errno;
    if (params->discard_stderr && dup2(open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO) < 0)
        return -errno;
    execve(params->path, params->argv, launch->environment);
    return -errno;
}

int init_spawn_child(const struct init_spawn_params *params, pid_t *ret_pid)
{
    struct launch launch = {params, build_child_environment(params->extra_env)};

    if (launch.environment == NULL)
        return -ENOMEM;
    const int r = process_spawn(execute, &launch, KEPT_FDS(params->stdout_fd), ret_pid);
    free(launch.environment);
    return r;
}
