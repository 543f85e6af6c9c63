/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/spawn/allowlist.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"

static int lookup_result_to_error(enum registry_allowlist_result result, size_t line,
                                  const char *path, const char *name, struct err *err)
{
    switch (result) {
    case REGISTRY_ALLOWLIST_FOUND:
        return 0;
    case REGISTRY_ALLOWLIST_NO_SUCH_NAME:
        return err_set(err, EACCES, "the launcher's local policy %s does not list registry \"%s\"",
                       path, name);
    case REGISTRY_ALLOWLIST_FILE_TOO_LARGE:
        return err_set(err, EACCES, "the launcher's local policy %s is larger than %d bytes", path,
                       REGISTRY_ALLOWLIST_FILE_BYTES_MAX);
    case REGISTRY_ALLOWLIST_BAD_LINE:
        return err_set(err, EACCES, "%s:%zu: the line must have the form NAME USER BINARY", path,
                       line);
    case REGISTRY_ALLOWLIST_PATH_NOT_ABSOLUTE:
        return err_set(err, EACCES, "%s:%zu: the path of the binary must be absolute", path, line);
    case REGISTRY_ALLOWLIST_DUPLICATE_ENTRY:
        return err_set(err, EACCES, "%s:%zu: duplicate entry for registry \"%s\"", path, line,
                       name);
    }
    return err_set(err, EACCES, "cannot parse the launcher's local policy %s", path);
}

/*
 * Returns the length or a negative errno. Reads one byte more than the size limit so that an
 * oversized file is detected.
 */
static ssize_t read_allowlist_file(const char *path,
                                   char text[REGISTRY_ALLOWLIST_FILE_BYTES_MAX + 1],
                                   struct err *err)
{
    struct stat stat;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 || fstat(fd, &stat) < 0)
        return err_set_from_errno(
            err, "cannot read the launcher's local policy (its list of allowed commands) %s", path);
    if (!S_ISREG(stat.st_mode) || stat.st_uid != 0 || (stat.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return err_set(err, EACCES,
                       "the launcher's local policy %s must be a file that only root can write",
                       path);
    const ssize_t length = read(fd, text, REGISTRY_ALLOWLIST_FILE_BYTES_MAX + 1);
    return length < 0 ? err_set_from_errno(err, "cannot read the launcher's local policy %s", path)
                      : length;
}

int registry_allowlist_lookup(const char *path, const char *name, const char *program,
                              struct registry_allowlist_entry *ret_entry, struct err *err)
{
    char text[REGISTRY_ALLOWLIST_FILE_BYTES_MAX + 1];
    const struct registry_allowlist_query query = {name, program};
    const ssize_t length = read_allowlist_file(path, text, err);
    size_t line = 0;

    if (length < 0)
        return (int)length;
    const enum registry_allowlist_result result =
        registry_allowlist_parse_find_entry(text, (size_t)length, &query, ret_entry, &line);
    if (result == REGISTRY_ALLOWLIST_NO_SUCH_NAME && program != NULL)
        return err_set(err, EACCES, "the launcher's local policy %s does not allow %s %s", path,
                       name, program);
    return lookup_result_to_error(result, line, path, program != NULL ? program : name, err);
}
