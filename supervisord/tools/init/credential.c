/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/init/credential.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/tools/init/dirs.h"

#define CLUSTER_KEY_FILE_NAME "cluster.key"
/*
 * Prefix of the copied probe secrets. systemd's LoadCredential= names the files of a directory in
 * the same way.
 */
#define PROBE_SECRET_PREFIX "probe_"
#define SECRET_BYTES        4096 /* Buffer size; larger than any secret. */
#define SECRETS_MAX         64

/* The destination directory and the owner of the copies. */
struct destination {
    int dir_fd;
    uid_t uid;
    gid_t gid;
};

static void cleanup_closedir(DIR **dir)
{
    if (*dir)
        closedir(*dir);
}

/* Returns the secret's length, -ENOENT if it does not exist, or another negative errno. */
static ssize_t read_secret(const char *path, char secret[SECRET_BYTES], struct err *err)
{
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return -ENOENT;
    const ssize_t length = fd < 0 ? -1 : read(fd, secret, SECRET_BYTES);
    if (length < 0)
        return err_set_from_errno(err, "cannot read %s", path);
    return length;
}

/* Copies the secret at `path` to `name`. If the secret does not exist, its copy is removed. */
static int copy_secret(const struct destination *destination, const char *path, const char *name,
                       struct err *err)
{
    char secret[SECRET_BYTES];
    const ssize_t length = read_secret(path, secret, err);
    const struct file_replace_params copy = {.path = name,
                                             .mode = 0400,
                                             .flags = FILE_REPLACE_SET_OWNER,
                                             .owner = destination->uid,
                                             .group = destination->gid};

    if (length < 0) {
        /* Errors are ignored, because usually no copy exists. */
        (void)unlinkat(destination->dir_fd, name, 0);
        return length == -ENOENT ? 0 : (int)length;
    }
    const int result = file_replace(destination->dir_fd, &copy, secret, (size_t)length);
    explicit_bzero(secret, sizeof(secret));
    if (result < 0)
        return err_set(err, -result, "cannot write %s/%s: %s", INIT_CREDENTIAL_DIR, name,
                       strerror(-result));
    return 0;
}

/*
 * Whether `name` is a secret name that regha.conf can refer to. Files with other names are skipped.
 */
static bool is_valid_secret_name(const char *name)
{
    static const char allowed_chars[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    return name[0] != '.' && name[0] != '-' && name[strspn(name, allowed_chars)] == '\0';
}

/*
 * Rejects a secret that other users can access. The check must be made here, because reghad sees
 * only the copy.
 */
static int check_secret_permissions(const char *path, struct err *err)
{
    struct stat st;

    if (stat(path, &st) < 0)
        return err_set_from_errno(err, "cannot access %s", path);
    if (!S_ISREG(st.st_mode))
        return err_set(err, EINVAL, "%s is not a regular file", path);
    if (st.st_mode & (S_IWGRP | S_IRWXO))
        return err_set(err, EPERM, "%s is accessible to other users, must have mode 0600 or 0640",
                       path);
    return 0;
}

static int copy_probe_secret(const struct destination *destination, const char *name,
                             struct err *err)
{
    char path[sizeof(INIT_CREDENTIAL_PROBE_SECRETS_DIR) + NAME_MAX + 1];
    char copy_name[sizeof(PROBE_SECRET_PREFIX) + NAME_MAX];
    int result;

    (void)snprintf(path, sizeof(path), INIT_CREDENTIAL_PROBE_SECRETS_DIR "/%s", name);
    (void)snprintf(copy_name, sizeof(copy_name), PROBE_SECRET_PREFIX "%s", name);
    result = check_secret_permissions(path, err);
    if (result < 0) {
        (void)unlinkat(destination->dir_fd, copy_name, 0);
        return result;
    }
    return copy_secret(destination, path, copy_name, err);
}

static void remove_probe_secret_copies(const struct destination *destination)
{
    CLEANUP(cleanup_closedir)
    DIR *dir = opendir(INIT_CREDENTIAL_DIR);

    for (const struct dirent *entry; dir && (entry = readdir(dir)) != NULL;)
        if (string_has_prefix(entry->d_name, PROBE_SECRET_PREFIX))
            (void)unlinkat(destination->dir_fd, entry->d_name, 0);
}

/* A secret that cannot be copied does not block the others; the last error is returned. */
static int copy_probe_secrets(const struct destination *destination, struct err *err)
{
    CLEANUP(cleanup_closedir)
    DIR *dir = opendir(INIT_CREDENTIAL_PROBE_SECRETS_DIR);
    int result = 0, count = 0;

    remove_probe_secret_copies(destination);
    for (const struct dirent *entry; dir && (entry = readdir(dir)) != NULL;) {
        int r;

        if (!is_valid_secret_name(entry->d_name))
            continue;
        r = count++ < SECRETS_MAX
                ? copy_probe_secret(destination, entry->d_name, err)
                : err_set(err, E2BIG, INIT_CREDENTIAL_PROBE_SECRETS_DIR " has more than %d secrets",
                          SECRETS_MAX);
        if (r < 0)
            result = r;
    }
    return result;
}

int init_credential_copy_all(struct err *err)
{
    struct destination destination;
    int result, probe_secrets_result;

    result = privileges_lookup_user(PROCESS_REGHAD_USER, &destination.uid, &destination.gid, err);
    if (result < 0)
        return result;
    CLEANUP(cleanup_close)
    int dir_fd = init_dirs_open(INIT_CREDENTIAL_DIR, PROCESS_REGHAD_USER, 0500, err);
    if (dir_fd < 0)
        return dir_fd;
    destination.dir_fd = dir_fd;
    probe_secrets_result = copy_probe_secrets(&destination, err);
    result =
        copy_secret(&destination, INIT_CREDENTIAL_CLUSTER_KEY_PATH, CLUSTER_KEY_FILE_NAME, err);
    return result < 0 ? result : probe_secrets_result;
}
