/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/server_process.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/file.h"

#define SAVED_BYTES_MAX 65536

static FILE *open_list(int pid, const char *list)
{
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/%s", pid, list);
    return fopen(path, "re");
}

void server_process_read_arguments(int pid, struct strbuf *text)
{
    CLEANUP(cleanup_fclose) FILE *file = open_list(pid, "cmdline");

    for (int byte; file && (byte = getc(file)) != EOF;)
        strbuf_format(text, "%c", byte != '\0' ? byte : ' ');
}

bool server_process_find_word(int pid, const char *list, const char *prefix, struct strbuf *value)
{
    char *word = NULL;
    size_t size = 0;
    bool is_found = false;

    CLEANUP(cleanup_fclose) FILE *file = open_list(pid, list);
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
    return is_found;
}

/* Any user can start a setuid program under a server's name, so the effective UID is no evidence. */
uid_t server_process_read_real_uid(int pid)
{
    CLEANUP(cleanup_fclose) FILE *file = open_list(pid, "status");
    uid_t uid = (uid_t)-1;
    char line[256];

    while (file && uid == (uid_t)-1 && fgets(line, sizeof(line), file))
        if (string_has_prefix(line, "Uid:"))
            uid = (uid_t)strtoul(line + strlen("Uid:"), NULL, 10);
    return uid;
}

int server_process_find(const char *name)
{
    struct stat own_network, network;
    uid_t lowest_uid = (uid_t)-1;
    glob_t paths;
    int found_pid = 0;

    if (stat("/proc/self/ns/net", &own_network) < 0 || glob("/proc/[1-9]*", 0, NULL, &paths) != 0)
        return 0;
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        const int pid = (int)strtol(paths.gl_pathv[i] + strlen("/proc/"), NULL, 10);
        char path[64];

        snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
        if (server_process_find_word(pid, "comm", name, NULL) &&
            server_process_find_word(pid, "cmdline", "server", NULL) && stat(path, &network) == 0 &&
            network.st_ino == own_network.st_ino &&
            server_process_read_real_uid(pid) < lowest_uid) {
            lowest_uid = server_process_read_real_uid(pid);
            found_pid = pid;
        }
    }
    globfree(&paths);
    return found_pid;
}

int server_process_save(const char *path, const struct wire_layout *layout, const void *result)
{
    const struct file_replace_params params = {
        .path = path, .mode = 0644, .flags = FILE_REPLACE_IGNORE_UMASK};
    uint8_t bytes[SAVED_BYTES_MAX];
    const int length = wire_encode(layout, result, bytes, sizeof(bytes));

    return length < 0 ? length : file_replace(AT_FDCWD, &params, bytes, (size_t)length);
}

int server_process_load(const char *path, const struct wire_layout *layout, void *ret_result)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err ignored_err;
    const int r = file_read(path, SAVED_BYTES_MAX, &file, &ignored_err);

    return r < 0 ? r
                 : wire_decode(layout, (const uint8_t *)file.bytes, file.length_bytes, ret_result,
                               layout->struct_bytes);
}
