/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/processes.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include <systemd/sd-login.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/system/command.h"

#define COMMAND_LINE_BYTES 8192
#define ENVIRONMENT_BYTES  (256 * 1024)
#define CONFIG_VARIABLE    "REGISTRY_CONFIGURATION_PATH="

static const char *const variable_prefixes[] = {
    "REGISTRY_",    "AWS_",         "SSL_CERT_FILE=", "HTTP_PROXY=", "http_proxy=",
    "HTTPS_PROXY=", "https_proxy=", "NO_PROXY=",      "no_proxy="};

struct proc_path {
    char text[64];
};

static struct proc_path format_proc_path(pid_t pid, const char *name)
{
    struct proc_path path;

    snprintf(path.text, sizeof(path.text), "/proc/%d/%s", (int)pid, name);
    return path;
}

static bool share_namespace(pid_t a, pid_t b, const char *name)
{
    struct stat status_a, status_b;

    return stat(format_proc_path(a, name).text, &status_a) == 0 &&
           stat(format_proc_path(b, name).text, &status_b) == 0 &&
           status_a.st_ino == status_b.st_ino;
}

static bool is_relevant_variable(const char *variable)
{
    for (size_t i = 0; i < ARRAY_SIZE(variable_prefixes); i++)
        if (string_has_prefix(variable, variable_prefixes[i]))
            return true;
    return false;
}

int setup_processes_read_environment(const struct setup_process *process, struct arena *arena,
                                     const char ***ret_environment, struct err *err)
{
    char *text = arena_allocate(arena, 1, ENVIRONMENT_BYTES);
    const ssize_t length = text ? file_read_start(format_proc_path(process->pid, "environ").text,
                                                  text, ENVIRONMENT_BYTES)
                                : -ENOMEM;
    size_t count = 0;

    if (length < 0 || length >= ENVIRONMENT_BYTES - 1)
        return err_set(err, EIO, "cannot read the environment of process %d", (int)process->pid);
    STRING_LIST_FOR_EACH (variable, text, length)
        count++;
    const char **next = *ret_environment = arena_allocate(arena, count + 1, sizeof(*next));
    if (!next)
        return err_set(err, ENOMEM, "out of memory");
    STRING_LIST_FOR_EACH (variable, text, length)
        if (is_relevant_variable(variable))
            *next++ = variable;
    return 0;
}

/* One process. */

/* `registry serve` without a file reads the path from this variable. */
static bool read_config_variable(const struct setup_process *process, char ret_path[PATH_MAX])
{
    struct arena *arena = arena_new();
    const char **variable = NULL;
    struct err ignored_err;
    bool is_found = false;

    if (arena)
        (void)setup_processes_read_environment(process, arena, &variable, &ignored_err);
    for (; variable && *variable && !is_found; variable++)
        is_found =
            string_has_prefix(*variable, CONFIG_VARIABLE) &&
            strbuf_format_exact(ret_path, PATH_MAX, "%s", *variable + strlen(CONFIG_VARIABLE)) >= 0;
    arena_free(arena);
    return is_found;
}

/* Returns false unless the process is `registry serve [FILE]`. */
static bool read_command_line(struct setup_process *process)
{
    char line[COMMAND_LINE_BYTES], path[PATH_MAX];
    const ssize_t length =
        file_read_start(format_proc_path(process->pid, "cmdline").text, line, sizeof(line));
    const char *command = line + strlen(line) + 1, *program = basename(line);

    if (length <= 0 || command >= line + length || strcmp(command, "serve") != 0 ||
        (!strstr(program, "registry") && !strstr(program, "distribution")) ||
        readlink(format_proc_path(process->pid, "cwd").text, process->directory, PATH_MAX - 1) < 0)
        return false;
    const char *file = command + sizeof("serve");
    if (file >= line + length) {
        if (!read_config_variable(process, path))
            return false;
        file = path;
    }
    const bool is_absolute = file[0] == '/';
    return strbuf_format_exact(process->config_path, PATH_MAX, "%s%s%s",
                               is_absolute ? "" : process->directory, is_absolute ? "" : "/",
                               file) >= 0;
}

/* A process that was started by hand also has a unit, such as ssh.service. */
static bool is_main_process(const char *unit, pid_t pid)
{
    char text[32];

    return setup_command_query(text, sizeof(text),
                               "systemctl show --value --property=MainPID -- %s", unit) &&
           strtol(text, NULL, 10) == pid;
}

static bool inspect_process(pid_t pid, struct setup_process *ret_process)
{
    CLEANUP(cleanup_free_string) char *unit = NULL;

    *ret_process = (struct setup_process){.pid = pid};
    if (!read_command_line(ret_process))
        return false;
    if (sd_pid_get_unit(pid, &unit) >= 0 && string_has_prefix(unit, "regha-"))
        return false;
    if (string_has_prefix(ret_process->config_path, PROCESS_RUNTIME_DIR "/"))
        return false;
    ret_process->is_in_unknown_container = !share_namespace(pid, getpid(), "ns/pid");
    if (unit && !ret_process->is_in_unknown_container && is_main_process(unit, pid))
        snprintf(ret_process->unit, sizeof(ret_process->unit), "%s", unit);
    return true;
}

/* Containers. */

static bool has_unassigned_process(const struct setup_processes *processes)
{
    for (size_t i = 0; i < processes->count; i++)
        if (!processes->items[i].engine && processes->items[i].unit[0] == '\0')
            return true;
    return false;
}

static bool assign_container(void *owner, const char *engine, struct setup_inspect *container)
{
    struct setup_processes *processes = owner;

    for (size_t i = 0; i < processes->count; i++) {
        struct setup_process *process = &processes->items[i];

        if (process->engine || !share_namespace(process->pid, container->pid, "ns/mnt"))
            continue;
        process->engine = engine;
        process->container = *container;
        process->is_in_unknown_container = false;
        process->unit[0] = '\0';
        container->document = NULL;
        break;
    }
    return has_unassigned_process(processes);
}

/* The list. */

int setup_processes_find(struct setup_processes **ret_processes, struct err *err)
{
    struct setup_processes *processes = *ret_processes = calloc(1, sizeof(*processes));
    DIR *dir = processes ? opendir("/proc") : NULL;
    struct setup_process process;
    int r = 0;

    if (!dir)
        return err_set_from_errno(err, "cannot list the processes");
    for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        if (pid <= 0 || !inspect_process(pid, &process))
            continue;
        if (processes->count < SETUP_PROCESSES_MAX)
            processes->items[processes->count++] = process;
        else
            r = err_set(err, E2BIG, "more than %d registries run on this machine",
                        SETUP_PROCESSES_MAX);
    }
    closedir(dir);
    if (r == 0 && has_unassigned_process(processes))
        setup_containers_for_each(assign_container, processes);
    return r;
}

void setup_processes_free(struct setup_processes **processes)
{
    for (size_t i = 0; *processes && i < (*processes)->count; i++)
        setup_inspect_fini(&(*processes)->items[i].container);
    free(*processes);
    *processes = NULL;
}

const char *setup_processes_get_name(const struct setup_process *process)
{
    if (process->engine)
        return process->container.name;
    return process->unit[0] != '\0' ? process->unit : process->config_path;
}
