/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/garage_server.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/settings/model/model.h"
#include "supervisord/settings/server_process.h"

#define SAVED_PATH PROCESS_RUNTIME_DIR "/garage"
/* The start of a process and the time of a file are both rounded to clock ticks. */
#define START_TIME_MARGIN_NS (50 * NS_PER_MS)

static const struct wire_field data_dir_fields[] = {
    WIRE_TEXT_FIELD(garage_toml_data_dir, path),
    WIRE_BOOL_FIELD(garage_toml_data_dir, is_read_only),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(garage_server, pid),
    WIRE_TEXT_FIELD(garage_server, config_path),
    WIRE_TEXT_FIELD(garage_server, error.text),
    WIRE_BOOL_FIELD(garage_server, needs_restart),
    WIRE_INT_FIELD(garage_server, toml.replication_factor),
    WIRE_BOOL_FIELD(garage_server, toml.is_consistent),
    WIRE_BOOL_FIELD(garage_server, toml.has_data_fsync),
    WIRE_BOOL_FIELD(garage_server, toml.has_metadata_fsync),
    WIRE_BOOL_FIELD(garage_server, toml.is_lmdb),
    WIRE_BOOL_FIELD(garage_server, toml.has_snapshots),
    WIRE_BOOL_FIELD(garage_server, toml.has_peer_discovery),
    WIRE_TEXT_FIELD(garage_server, toml.metadata_dir),
    WIRE_ARRAY_FIELD(garage_server, toml.data_dirs, toml.data_dir_count, data_dir_fields),
    WIRE_INT_FIELD(garage_server, toml.rpc_timeout_ms),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout layout = {16, 1, sizeof(struct garage_server), fields, "garage"};

size_t garage_server_count_nodes(const struct settings *settings)
{
    bool is_on_nodes = false;
    size_t count = 0;

    for (size_t i = 0; i < settings->registry_count; i++)
        is_on_nodes |= settings->registries[i].store.kind == STORE_KIND_GARAGE &&
                       settings->registries[i].store.is_on_nodes;
    for (size_t i = 0; i < settings->node_count; i++)
        count += !settings->nodes[i].is_witness;
    if (settings_is_local_node_witness(settings))
        return 0;
    return is_on_nodes ? MAX(count, 1U) : 0;
}

/* A time in the future shows only that the clock was set back. */
static bool was_changed_after_start(const struct stat *file, int pid)
{
    const int64_t changed_ns = file->st_mtim.tv_sec * NS_PER_S + file->st_mtim.tv_nsec;
    const int64_t tick_ns = NS_PER_S / sysconf(_SC_CLK_TCK), now_ns = wall_clock_ns();
    struct timespec uptime;

    (void)clock_gettime(CLOCK_BOOTTIME, &uptime);
    const int64_t started_ns = now_ns - (uptime.tv_sec * NS_PER_S + uptime.tv_nsec) +
                               process_read_start_time_ticks(pid) * tick_ns;
    return changed_ns > started_ns + START_TIME_MARGIN_NS && changed_ns <= now_ns;
}

int garage_server_inspect(const char *path, struct garage_server *ret_server)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int pid = path ? 0 : server_process_find("garage");
    char path_in_proc[2 * TOML_VALUE_BYTES];

    *ret_server = (struct garage_server){.pid = pid};
    struct strbuf name = strbuf_from_buffer(ret_server->config_path, TOML_VALUE_BYTES);
    if (pid == 0 || !(server_process_find_word(pid, "cmdline", "--config", &name) ||
                      server_process_find_word(pid, "cmdline", "-c", &name) ||
                      server_process_find_word(pid, "environ", "GARAGE_CONFIG_FILE", &name)))
        strbuf_add(&name, path ? path : GARAGE_TOML_PATH);
    /* The server may have its own mounts and working directory. */
    snprintf(path_in_proc, sizeof(path_in_proc), "/proc/%d/%s/%s", pid,
             name.data[0] == '/' ? "root" : "cwd", name.data);
    int r = name.is_truncated ? err_set(&ret_server->error, ENAMETOOLONG, "has too long a path")
                              : file_read(pid > 0 ? path_in_proc : name.data, GARAGE_TOML_BYTES_MAX,
                                          &file, &ret_server->error);
    if (r < 0)
        return r;
    r = garage_toml_parse(file.bytes, file.length_bytes, &ret_server->toml, &ret_server->error);
    if (r < 0)
        ret_server->toml = (struct garage_toml){.replication_factor = 0};
    ret_server->needs_restart = pid > 0 && was_changed_after_start(&file.stat, pid);
    explicit_bzero(file.bytes, file.length_bytes);
    return r;
}

void garage_server_print_warnings(const struct garage_server *server, size_t node_count,
                                  const char *prefix, FILE *out)
{
    struct check_garage_finding finding;

    for (enum check_garage_topic topic = 0; topic < CHECK_GARAGE_TOPIC_COUNT; topic++)
        if (check_garage_examine(topic, server, node_count, &finding))
            fprintf(out, "%s: %s; %s\n", prefix, finding.problem, finding.remedy);
}

/* If other users may not search a directory above `path`, that one stands for the file system. */
static void replace_hidden_path(char path[TOML_VALUE_BYTES])
{
    char real_path[PATH_MAX];
    struct stat target, parent;

    /* reghad's sandbox mounts another file system over /root and /home. */
    if (!realpath(path, real_path) || stat(real_path, &target) < 0 ||
        string_has_prefix(real_path, "/root/") || string_has_prefix(real_path, "/home/"))
        return;
    for (char *slash = strchr(real_path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (stat(real_path, &parent) == 0 && !(parent.st_mode & S_IXOTH)) {
            if (parent.st_dev == target.st_dev && strlen(real_path) < TOML_VALUE_BYTES)
                memcpy(path, real_path, strlen(real_path) + 1);
            return;
        }
        *slash = '/';
    }
}

void garage_server_replace_hidden_paths(struct garage_server *server)
{
    replace_hidden_path(server->toml.metadata_dir);
    for (size_t i = 0; i < server->toml.data_dir_count; i++)
        replace_hidden_path(server->toml.data_dirs[i].path);
}

int garage_server_save(const struct garage_server *server)
{
    return server_process_save(SAVED_PATH, &layout, server);
}

int garage_server_load(struct garage_server *ret_server)
{
    return server_process_load(SAVED_PATH, &layout, ret_server);
}
