/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/node_programs.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <signal.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define REPORT_BYTES 16384
/* The colon anchors the path, so that the units of a container or a user do not match. */
#define SYSTEM_SLICE ":/system.slice/"

static const struct program {
    const char *name, *cgroup;
} programs[] = {
    {"reghad", SYSTEM_SLICE "reghad.service"},
    {"regha-vrrp", SYSTEM_SLICE "regha-vrrp.service"},
    {"regha-net", SYSTEM_SLICE "regha-net.service"},
    {"regha-launcher", SYSTEM_SLICE "regha-launcher.service"},
    {"regha-issuer", SYSTEM_SLICE "regha-issuer.service"},
    {"regha-monitor", SYSTEM_SLICE "regha-monitor.service"},
    {"regha-proxy", SYSTEM_SLICE "regha-proxy.service"},
    {"regha-registry", SYSTEM_SLICE "system-regha\\x2dregistry.slice/"},
    {"garage", SYSTEM_SLICE "garage.service"},
};

static const struct program *find_program(const char *process_dir)
{
    char path[PATH_MAX], cgroups[4096];

    if (strbuf_format_exact(path, sizeof(path), "%s/cgroup", process_dir) < 0 ||
        file_read_start(path, cgroups, sizeof(cgroups)) < 0)
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
        if (strstr(cgroups, programs[i].cgroup))
            return &programs[i];
    return NULL;
}

/* `mapping` is a line of /proc/PID/maps. Code that a JIT compiler has generated has no lasting file. */
static bool is_replaced_code(const char *mapping)
{
    const char *path = strchr(mapping, '/');

    return path && strstr(mapping, " r-xp ") && strstr(path, " (deleted)\n") &&
           !string_has_prefix(path, "/memfd:") && !string_has_prefix(path, "/tmp/");
}

static bool runs_replaced_code(const char *process_dir)
{
    CLEANUP(cleanup_free_string) char *line = NULL;
    char path[PATH_MAX];
    size_t size = 0;

    if (strbuf_format_exact(path, sizeof(path), "%s/maps", process_dir) < 0)
        return false;
    CLEANUP(cleanup_fclose) FILE *maps = fopen(path, "re");
    while (maps && getline(&line, &size, maps) > 0)
        if (is_replaced_code(line))
            return true;
    return false;
}

int node_programs_save_replaced(const char *proc_dir, const char *report_path)
{
    const struct file_replace_params params = {
        .path = report_path, .mode = 0644, .flags = FILE_REPLACE_IGNORE_UMASK};
    char pattern[PATH_MAX], text[REPORT_BYTES];
    struct strbuf report = strbuf_from_buffer(text, sizeof(text));
    glob_t processes;

    if (strbuf_format_exact(pattern, sizeof(pattern), "%s/[1-9]*", proc_dir) < 0 ||
        glob(pattern, 0, NULL, &processes) != 0)
        return -ENOENT;
    for (size_t i = 0; i < processes.gl_pathc; i++) {
        const char *process_dir = processes.gl_pathv[i];
        const struct program *program = find_program(process_dir);

        if (program && runs_replaced_code(process_dir))
            strbuf_format(&report, "%s %s\n", program->name, process_dir + strlen(proc_dir) + 1);
    }
    globfree(&processes);
    return file_replace(AT_FDCWD, &params, text, report.length);
}

/* No program's name is a part of another's. */
static bool has_living_process(const char *report, const char *name)
{
    for (const char *line = strstr(report, name); line; line = strstr(line + 1, name)) {
        const pid_t pid = (pid_t)strtol(line + strlen(name), NULL, 10);

        if (pid > 0 && (kill(pid, 0) == 0 || errno == EPERM))
            return true;
    }
    return false;
}

struct node_programs node_programs_load_replaced(const char *report_path, bool is_garage_managed)
{
    struct node_programs replaced = {""};
    struct strbuf names = strbuf_from_buffer(replaced.names, sizeof(replaced.names));
    char report[REPORT_BYTES];

    (void)file_read_start(report_path, report, sizeof(report)); /* Empty if there is none yet. */
    for (size_t i = 0; i < ARRAY_SIZE(programs); i++) {
        const char *name = programs[i].name;

        if ((is_garage_managed || strcmp(name, "garage") != 0) && has_living_process(report, name))
            strbuf_add_item(&names, ", ", "%s", name);
    }
    return replaced;
}
