/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/configtest/shutdown_order.h"

#include <ctype.h>
#include <dirent.h>
#include <limits.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/store_kind.h"

#define SERVICE_SUFFIX            ".service"
#define DOCKER_SCOPE_PREFIX       "docker-"
#define DRAIN_SERVICE_DROP_IN_DIR "/etc/systemd/system/regha-drain.service.d"
#define DROP_IN_FILE_MAX_BYTES    65536

static bool ends_with(const char *text, size_t length, const char *suffix)
{
    const size_t suffix_length = strlen(suffix);

    return length > suffix_length &&
           memcmp(text + length - suffix_length, suffix, suffix_length) == 0;
}

bool shutdown_order_parse_cgroup_unit(const char *line,
                                      char ret_unit[SHUTDOWN_ORDER_UNIT_NAME_BYTES])
{
    for (const char *path_component = strchr(line, '/'); path_component;
         path_component = strchr(path_component, '/')) {
        const size_t length = strcspn(++path_component, "/\n");

        if (ends_with(path_component, length, ".scope") &&
            strncmp(path_component, DOCKER_SCOPE_PREFIX, strlen(DOCKER_SCOPE_PREFIX)) == 0) {
            memcpy(ret_unit, "docker.service", sizeof("docker.service"));
            return true;
        }
        if (!ends_with(path_component, length, SERVICE_SUFFIX) ||
            length >= SHUTDOWN_ORDER_UNIT_NAME_BYTES)
            continue;
        memcpy(ret_unit, path_component, length);
        ret_unit[length] = '\0';
        return true;
    }
    return false;
}

bool shutdown_order_has_after_dependency(const char *text, const char *unit)
{
    const size_t length = strlen(unit);

    for (const char *line = text; line; line = strchr(line, '\n')) {
        line += strspn(line, "\n");
        if (strncmp(line, "After=", strlen("After=")) != 0)
            continue;
        const char *token = line + strlen("After=");
        for (size_t token_length; (token_length = strcspn(token, " \n")) > 0;
             token += token_length + (token[token_length] == ' '))
            if (token_length == length && memcmp(token, unit, length) == 0)
                return true;
    }
    return false;
}

static void cleanup_dir(DIR **dir)
{
    if (*dir)
        closedir(*dir);
}

/* regha-drain.service itself lists these units in After=. */
static bool is_usual_store_unit(const char *unit)
{
    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++)
        for (size_t i = 0; i < STORE_KIND_UNITS_MAX && store_kind_get(kind)->units[i]; i++)
            if (strcmp(store_kind_get(kind)->units[i], unit) == 0)
                return true;
    return false;
}

static bool is_drain_service_ordered_after(const char *unit)
{
    CLEANUP(cleanup_dir)
    DIR *dir = opendir(DRAIN_SERVICE_DROP_IN_DIR);
    const struct dirent *entry;
    bool is_ordered = is_usual_store_unit(unit);

    while (!is_ordered && dir && (entry = readdir(dir))) {
        CLEANUP(file_free)
        struct file file = {.bytes = NULL};
        char path[sizeof(DRAIN_SERVICE_DROP_IN_DIR) + NAME_MAX + 1];
        struct err err;

        snprintf(path, sizeof(path), DRAIN_SERVICE_DROP_IN_DIR "/%s", entry->d_name);
        is_ordered = ends_with(path, strlen(path), ".conf") &&
                     file_read(path, DROP_IN_FILE_MAX_BYTES, &file, &err) == 0 &&
                     shutdown_order_has_after_dependency(file.bytes, unit);
    }
    return is_ordered;
}

/* Reads the first line of /proc/`pid`/`name`. Returns false if the process has exited. */
static bool read_proc_line(const char *pid, const char *name,
                           char line[SHUTDOWN_ORDER_UNIT_NAME_BYTES])
{
    char path[NAME_MAX + 16];

    snprintf(path, sizeof(path), "/proc/%s/%s", pid, name);
    CLEANUP(cleanup_fclose) FILE *file = fopen(path, "re");
    return file && fgets(line, SHUTDOWN_ORDER_UNIT_NAME_BYTES, file);
}

/* Returns the store whose server has the process ID `pid`, or NULL. */
static const struct store_kind_info *find_store_of_process(const char *pid)
{
    char name[SHUTDOWN_ORDER_UNIT_NAME_BYTES];

    if (!read_proc_line(pid, "comm", name))
        return NULL;
    name[strcspn(name, "\n")] = '\0';
    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++)
        if (store_kind_get(kind)->process_name &&
            strcmp(store_kind_get(kind)->process_name, name) == 0)
            return store_kind_get(kind);
    return NULL;
}

static void warn_if_store_unit_not_ordered(const char *pid, FILE *err)
{
    const struct store_kind_info *store = find_store_of_process(pid);
    char line[SHUTDOWN_ORDER_UNIT_NAME_BYTES], unit[SHUTDOWN_ORDER_UNIT_NAME_BYTES];

    if (!store || !read_proc_line(pid, "cgroup", line) ||
        !shutdown_order_parse_cgroup_unit(line, unit) || is_drain_service_ordered_after(unit))
        return;
    fprintf(err,
            "warning: %s runs on this node as %s, and a shutdown might stop it before the node is "
            "drained: add that unit to After= in regha-drain.service; see UNITS in reghad(8)\n",
            store->product, unit);
}

void shutdown_order_warn_if_store_stops_early(FILE *err)
{
    CLEANUP(cleanup_dir)
    DIR *proc_dir = opendir("/proc");
    const struct dirent *entry;

    while (proc_dir && (entry = readdir(proc_dir)))
        if (isdigit((unsigned char)entry->d_name[0]))
            warn_if_store_unit_not_ordered(entry->d_name, err);
}
