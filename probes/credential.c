/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/credential.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

#define CREDENTIAL_FILE_BYTES_MAX 1024
/*
 * Group read access is allowed: 0600 and 0640 pass, as do the 0400 and 0440 that a service manager
 * sets.
 */
#define FORBIDDEN_FILE_MODE_BITS (S_IWGRP | S_IRWXO)

void probe_credential_wipe(struct probe_credential *credential)
{
    explicit_bzero(credential, sizeof(*credential));
}

static bool is_printable(const char *text, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        if (ascii_is_control(text[i]))
            return false;
    return true;
}

/*
 * Splits at the first colon: a user name cannot contain one, but a password can (RFC 7617 section
 * 2).
 */
static bool split_user_password(const struct file *file, struct probe_credential *credential)
{
    const size_t bytes = ascii_trim_blank_lines(file->bytes, file->length_bytes);
    const char *const colon = bytes > 0 ? memchr(file->bytes, ':', bytes) : NULL;
    size_t user_bytes, password_bytes;

    if (colon == NULL || !is_printable(file->bytes, bytes))
        return false;
    user_bytes = (size_t)(colon - file->bytes);
    password_bytes = bytes - user_bytes - 1;
    if (user_bytes == 0 || user_bytes >= PROBE_CREDENTIAL_BYTES || password_bytes == 0 ||
        password_bytes >= PROBE_CREDENTIAL_BYTES)
        return false;
    memset(credential, 0, sizeof(*credential));
    memcpy(credential->user, file->bytes, user_bytes);
    memcpy(credential->password, colon + 1, password_bytes);
    return true;
}

static int read_credential_file(const char *path, struct probe_credential *ret_credential,
                                struct err *err)
{
    CLEANUP(file_free)
    struct file file = {.bytes = NULL};
    struct err read_err;
    int result = file_read(path, CREDENTIAL_FILE_BYTES_MAX, &file, &read_err);

    if (result < 0)
        return err_set(err, -result, "%s %s", path, read_err.text);
    const size_t bom_bytes = string_bom_bytes(file.bytes);
    const struct file text = {.bytes = file.bytes + bom_bytes,
                              .length_bytes = file.length_bytes - bom_bytes};
    if (file.stat.st_mode & FORBIDDEN_FILE_MODE_BITS)
        result = err_set(err, EPERM, "%s has mode 0%o, must be 0600 or 0640", path,
                         (unsigned)(file.stat.st_mode & 07777));
    else if (!split_user_password(&text, ret_credential))
        result = err_set(err, EINVAL, "%s must contain one line of the form user:password", path);
    explicit_bzero(file.bytes, file.length_bytes);
    return result;
}

/* Stores the first existing candidate path in `path`. Returns false if none exists. */
static bool find_credential_file(const char *name, char path[PATH_MAX])
{
    static const char *const file_name_prefixes[] = {"", "probe_"};
    const char *const dir = getenv("CREDENTIALS_DIRECTORY");

    for (size_t i = 0; dir != NULL && i < ARRAY_SIZE(file_name_prefixes); i++)
        if (strbuf_format_exact(path, PATH_MAX, "%s/%s%s", dir, file_name_prefixes[i], name) == 0 &&
            access(path, F_OK) == 0)
            return true;
    return strbuf_format_exact(path, PATH_MAX, "%s/%s", PROBE_CREDENTIAL_DIR, name) == 0 &&
           (access(path, F_OK) == 0 || errno != ENOENT);
}

int probe_credential_read(const char *name, struct probe_credential *ret_credential,
                          struct err *err)
{
    char path[PATH_MAX];

    /*
     * Reject names that could lead out of the credentials directory. The configuration parser does
     * so too; this is a second line of defense.
     */
    if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != NULL)
        return err_set(err, EINVAL, "invalid credential name \"%s\"", name);
    if (!find_credential_file(name, path))
        return err_set(err, ENOENT, "%s does not exist", path);
    return read_credential_file(path, ret_credential, err);
}

int probe_credential_check(const char *name, struct err *err)
{
    struct probe_credential credential;
    const int result = probe_credential_read(name, &credential, err);

    if (result == 0)
        probe_credential_wipe(&credential);
    return result;
}
