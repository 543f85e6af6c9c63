/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/minio_server.h"

#include <glob.h>

#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/settings/server_process.h"

#define SAVED_PATH   PROCESS_RUNTIME_DIR "/minio"
#define DRIVE_MARKER "/.minio.sys"
#define BLANKS       " \t\n"

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(minio_server, pid),
    WIRE_VARIABLE_BYTES_FIELD(minio_server, drives, drives_bytes),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout layout = {17, 1, sizeof(struct minio_server), fields, "minio"};

/* Adds the local drives of a word such as "http://n{1...4}:9000/d{1...2}", if it names any. */
static void find_drives(const char *word, glob_t *drives)
{
    const char *host = strstr(word, "://"), *path = host ? strchr(host + strlen("://"), '/') : word;
    char bytes[PROBE_PATH_BYTES];
    struct strbuf pattern = strbuf_from_buffer(bytes, sizeof(bytes));

    if (!path || path[0] != '/')
        return;
    for (; strchr(path, '}'); path = strchr(path, '}') + 1)
        strbuf_format(&pattern, "%.*s*", (int)strcspn(path, "{}"), path);
    strbuf_add_strings(&pattern, path, DRIVE_MARKER, NULL);
    if (!pattern.is_truncated)
        (void)glob(bytes, drives->gl_pathv ? GLOB_APPEND : 0, NULL, drives);
}

/* Searches `words`, and returns the number of pools that have the expansion notation. */
static unsigned find_drives_of_pools(char *words, glob_t *drives)
{
    unsigned pool_count = 0;

    for (const char *word; (word = strsep(&words, BLANKS));) {
        pool_count += strstr(word, "...") != NULL;
        find_drives(word, drives);
    }
    return pool_count;
}

static void add_drive(struct minio_server *server, char *path)
{
    path[strlen(path) - strlen(DRIVE_MARKER)] = '\0';
    /* MinIO fills its drives evenly, so those that fit stand for the others. */
    (void)string_list_add(server->drives, &server->drives_bytes, sizeof(server->drives), path);
}

void minio_server_inspect(struct minio_server *ret_server)
{
    const int minio_pid = server_process_find(store_kind_get(STORE_KIND_MINIO)->process_name);
    const int pid = minio_pid > 0
                        ? minio_pid
                        : server_process_find(store_kind_get(STORE_KIND_SILO)->process_name);
    char bytes[32768];
    struct strbuf words = strbuf_from_buffer(bytes, sizeof(bytes));
    glob_t drives = {.gl_pathc = 0};

    *ret_server = (struct minio_server){.pid = 0};
    server_process_read_arguments(pid, &words);
    unsigned pool_count = find_drives_of_pools(bytes, &drives);
    words = strbuf_from_buffer(bytes, sizeof(bytes));
    if (drives.gl_pathc == 0 && server_process_find_word(pid, "environ", "MINIO_VOLUMES", &words))
        pool_count = find_drives_of_pools(bytes, &drives);
    for (size_t i = 0; i < drives.gl_pathc && pool_count <= 1; i++)
        add_drive(ret_server, drives.gl_pathv[i]);
    ret_server->pid = ret_server->drives_bytes > 0 ? pid : 0;
    globfree(&drives);
}

int minio_server_save(const struct minio_server *server)
{
    return server_process_save(SAVED_PATH, &layout, server);
}

int minio_server_load(struct minio_server *ret_server)
{
    return server_process_load(SAVED_PATH, &layout, ret_server);
}
