/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/string_list.h"

/* Rejects a file that other users can access, because it contains secrets. */
static ssize_t read_environment_file(const char *path,
                                     char bytes[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1],
                                     struct err *err)
{
    struct stat stat;

    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
    if (fd < 0 || fstat(fd, &stat) < 0)
        return err_set_from_errno(err, "cannot read %s", path);
    if (!S_ISREG(stat.st_mode) || (stat.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        return err_set(err, EACCES, "%s must be a regular file with mode 0600", path);
    const ssize_t length = read(fd, bytes, REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1);
    if (length < 0)
        return err_set_from_errno(err, "cannot read %s", path);
    if (length > REGISTRY_ENVIRONMENT_FILE_BYTES_MAX)
        return err_set(err, EFBIG, "%s is larger than %d bytes", path,
                       REGISTRY_ENVIRONMENT_FILE_BYTES_MAX);
    return length;
}

const char *registry_environment_file_strerror(enum registry_environment_result result)
{
    static const char *const messages[] = {
        [REGISTRY_ENVIRONMENT_OK] = "",
        [REGISTRY_ENVIRONMENT_BAD_LINE] =
            "must be NAME=value without control characters, ended by LF or CRLF",
        [REGISTRY_ENVIRONMENT_DUPLICATE_VARIABLE] = "sets the same variable twice",
        [REGISTRY_ENVIRONMENT_TOO_MANY_VARIABLES] = "exceeds the maximum number of variables",
        [REGISTRY_ENVIRONMENT_RESERVED_NAME] = "sets a variable that is reserved for regha",
    };

    return messages[result];
}

/* Errors report only the line number, because the content may be a secret. */
static int add_variables_from_file(const char *path,
                                   char bytes[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1],
                                   struct registry_environment *environment, struct err *err)
{
    size_t line = 0;

    if (path[0] == '\0')
        return 0;
    const ssize_t length = read_environment_file(path, bytes, err);
    if (length < 0)
        return (int)length;
    if (length >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0))
        return err_set(err, EINVAL, "%s:1: is UTF-16; save the file as UTF-8", path);
    const enum registry_environment_result result =
        registry_environment_add_file(environment, bytes, (size_t)length, &line);
    if (result != REGISTRY_ENVIRONMENT_OK)
        return err_set(err, EINVAL, "%s:%zu: %s", path, line,
                       registry_environment_file_strerror(result));
    return 0;
}

int registry_environment_file_load_and_merge(struct registry_environment_source source,
                                             char lines[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1],
                                             struct registry_environment *ret_environment,
                                             struct err *err)
{
    ret_environment->count = 0;
    ret_environment->variables[0] = NULL;
    STRING_LIST_FOR_EACH (variable, source.variables, source.variables_bytes) {
        const enum registry_environment_result result =
            registry_environment_add(ret_environment, variable);
        if (result != REGISTRY_ENVIRONMENT_OK)
            return err_set(err, EINVAL, "the registry's environment %s",
                           registry_environment_file_strerror(result));
    }
    return add_variables_from_file(source.path, lines, ret_environment, err);
}
