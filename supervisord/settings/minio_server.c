/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/minio_server.h"

#include <glob.h>
#include <stdlib.h>

#include "base/os/mount.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/settings/server_process.h"

#define SAVED_PATH               PROCESS_RUNTIME_DIR "/minio"
#define DRIVE_MARKER             "/.minio.sys"
#define BLANKS                   " \t\n"
#define FULLY_LISTED_DRIVE_COUNT 4

/* The drives that the server's arguments name. */
struct volumes {
    glob_t local_drives;
    unsigned pool_count;       /* Only those with the expansion notation. */
    unsigned long drive_count; /* On all hosts. */
};

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(minio_server, pid),
    WIRE_VARIABLE_BYTES_FIELD(minio_server, drives, drives_bytes),
    WIRE_BOOL_FIELD(minio_server, lists_from_few_drives),
    WIRE_BOOL_FIELD(minio_server, lacks_dirsync),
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

/* Returns the number of names for which a word with ranges such as "{1...4}" stands. */
static unsigned long count_expansions(const char *word)
{
    unsigned long count = 1;

    for (const char *brace = strchr(word, '{'); brace; brace = strchr(brace + 1, '{')) {
        char *end;
        const unsigned long first = strtoul(brace + 1, &end, 10);

        if (string_has_prefix(end, "..."))
            count *= strtoul(end + strlen("..."), NULL, 10) - first + 1;
    }
    return count;
}

static struct volumes read_volumes(char *words)
{
    struct volumes volumes = {};

    for (const char *word; (word = strsep(&words, BLANKS));) {
        const size_t former_count = volumes.local_drives.gl_pathc;

        find_drives(word, &volumes.local_drives);
        volumes.pool_count += strstr(word, "...") != NULL;
        if (strstr(word, "://") || volumes.local_drives.gl_pathc > former_count)
            volumes.drive_count += count_expansions(word);
    }
    return volumes;
}

/* See getListQuorum() and erasureObjects.listPath() in MinIO's cmd/metacache-set.go. */
static bool lists_from_few_drives(int pid, unsigned long drive_count)
{
    char quorum[16] = "";
    struct strbuf value = strbuf_from_buffer(quorum, sizeof(quorum));

    (void)server_process_find_word(pid, "environ", "MINIO_API_LIST_QUORUM", &value);
    if (drive_count == 1 || quorum[0] == '\0' || strcmp(quorum, "strict") == 0)
        return false;
    return drive_count != FULLY_LISTED_DRIVE_COUNT || strcmp(quorum, "auto") == 0;
}

/* The loss and its remedy are known only for these file systems. */
static bool lacks_dirsync(const char *path)
{
    struct mount mount;

    return mount_find_by_path(path, &mount) == 0 &&
           (strcmp(mount.entry.type, "ext4") == 0 || strcmp(mount.entry.type, "xfs") == 0) &&
           !mountinfo_has_option(mount.entry.options, "dirsync") &&
           !mountinfo_has_option(mount.entry.options, "sync");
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

    server_process_read_arguments(pid, &words);
    struct volumes volumes = read_volumes(bytes);
    glob_t *drives = &volumes.local_drives;
    words = strbuf_from_buffer(bytes, sizeof(bytes));
    if (drives->gl_pathc == 0 && server_process_find_word(pid, "environ", "MINIO_VOLUMES", &words))
        volumes = read_volumes(bytes);
    *ret_server = (struct minio_server){.lists_from_few_drives =
                                            lists_from_few_drives(pid, volumes.drive_count)};
    for (size_t i = 0; i < drives->gl_pathc; i++)
        ret_server->lacks_dirsync |= lacks_dirsync(drives->gl_pathv[i]);
    for (size_t i = 0; i < drives->gl_pathc && volumes.pool_count <= 1; i++)
        add_drive(ret_server, drives->gl_pathv[i]);
    ret_server->pid = ret_server->drives_bytes > 0 ? pid : 0;
    globfree(drives);
}

int minio_server_save(const struct minio_server *server)
{
    return server_process_save(SAVED_PATH, &layout, server);
}

int minio_server_load(struct minio_server *ret_server)
{
    return server_process_load(SAVED_PATH, &layout, ret_server);
}
