/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/garage_server.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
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

#define SAVED_PATH      PROCESS_RUNTIME_DIR "/garage"
#define SAVED_BYTES_MAX (2 * sizeof(struct garage_server))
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
    if (settings->self_index != SETTINGS_NO_NODE &&
        settings->nodes[settings->self_index].is_witness)
        return 0;
    return is_on_nodes ? MAX(count, 1U) : 0;
}

/*
 * Searches a list of NUL-terminated words, such as /proc/PID/cmdline, for one that starts with
 * `prefix`. Adds the rest of that word to `value`, or the next word if there is no rest.
 */
static bool find_word(int pid, const char *list, const char *prefix, struct strbuf *value)
{
    char path[64], *word = NULL;
    size_t size = 0;
    bool is_found = false;

    snprintf(path, sizeof(path), "/proc/%d/%s", pid, list);
    FILE *file = fopen(path, "re");
    while (file && !is_found && getdelim(&word, &size, '\0', file) > 0)
        is_found = string_has_prefix(word, prefix);
    if (is_found && value) {
        const char *rest = word + strlen(prefix);

        if (*rest != '\0')
            strbuf_add(value, rest + (*rest == '='));
        else if (getdelim(&word, &size, '\0', file) > 0)
            strbuf_add(value, word);
    }
    free(word);
    if (file)
        fclose(file);
    return is_found;
}

/*
 * Returns the PID of `garage server` in this network namespace, or 0. The lowest UID wins, so that
 * a login user's own Garage cannot hide the system's.
 */
static int find_process(void)
{
    struct stat own_network, network;
    uid_t lowest_uid = (uid_t)-1;
    glob_t paths;
    int found_pid = 0;

    if (stat("/proc/self/ns/net", &own_network) < 0 || glob("/proc/[1-9]*", 0, NULL, &paths) != 0)
        return 0;
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        const int pid = (int)strtol(paths.gl_pathv[i] + strlen("/proc/"), NULL, 10);
        struct stat process;
        char path[64];

        snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
        if (find_word(pid, "comm", "garage", NULL) && find_word(pid, "cmdline", "server", NULL) &&
            stat(path, &network) == 0 && network.st_ino == own_network.st_ino &&
            stat(paths.gl_pathv[i], &process) == 0 && process.st_uid < lowest_uid) {
            lowest_uid = process.st_uid;
            found_pid = pid;
        }
    }
    globfree(&paths);
    return found_pid;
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
    const int pid = path ? 0 : find_process();
    char path_in_proc[2 * TOML_VALUE_BYTES];

    *ret_server = (struct garage_server){.pid = pid};
    struct strbuf name = strbuf_from_buffer(ret_server->config_path, TOML_VALUE_BYTES);
    if (pid == 0 ||
        !(find_word(pid, "cmdline", "--config", &name) || find_word(pid, "cmdline", "-c", &name) ||
          find_word(pid, "environ", "GARAGE_CONFIG_FILE", &name)))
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

int garage_server_save(const struct garage_server *server)
{
    const struct file_replace_params params = {
        .path = SAVED_PATH, .mode = 0644, .flags = FILE_REPLACE_IGNORE_UMASK};
    uint8_t bytes[SAVED_BYTES_MAX];
    const int length = wire_encode(&layout, server, bytes, sizeof(bytes));

    return length < 0 ? length : file_replace(AT_FDCWD, &params, bytes, (size_t)length);
}

int garage_server_load(struct garage_server *ret_server)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;
    const int r = file_read(SAVED_PATH, SAVED_BYTES_MAX, &file, &ignored_err);

    return r < 0 ? r
                 : wire_decode(&layout, (const uint8_t *)file.bytes, file.length_bytes, ret_server,
                               sizeof(*ret_server));
}
