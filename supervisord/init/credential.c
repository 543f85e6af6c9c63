/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/init/credential.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/os/confine.h"
#include "base/os/process.h"
#include "supervisord/init/folders.h"

#define KEY_NAME     "cluster.key"
#define PREFIX       "probe_" /* as LoadCredential= calls what it finds in a folder */
#define SECRET_BYTES 4096     /* more than any */
#define SECRETS_MAX  64

/* The copies' folder, and whose they are. */
struct target {
    int folder;
    uid_t uid;
    gid_t gid;
};

static void cleanup_folder(DIR **folder)
{
    if (*folder)
        closedir(*folder);
}

/* Returns its length, -ENOENT if there is none, or another negative errno. */
static ssize_t read_secret(const char *path, char secret[SECRET_BYTES], struct err *err)
{
    CLEANUP(cleanup_close)
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT)
        return -ENOENT;
    const ssize_t length = fd < 0 ? -1 : read(fd, secret, SECRET_BYTES);
    if (length < 0)
        return err_errno(err, "cannot read %s", path);
    return length;
}

static int write_copy(const struct target *target, const char *name, const char *secret,
                      ssize_t length)
{
    const struct file_target file = {.path = name,
                                     .mode = 0400,
                                     .flags = FILE_SET_OWNER,
                                     .owner = target->uid,
                                     .group = target->gid};

    return file_replace(target->folder, &file, secret, (size_t)length);
}

/* Copy the secret at `path` as `name`; if there is none, its copy goes, too. */
static int renew(const struct target *target, const char *path, const char *name, struct err *err)
{
    char secret[SECRET_BYTES];
    const ssize_t length = read_secret(path, secret, err);
    int result;

    if (length < 0) {
        (void)unlinkat(target->folder, name, 0); /* most often there is none */
        return length == -ENOENT ? 0 : (int)length;
    }
    result = write_copy(target, name, secret, length);
    explicit_bzero(secret, sizeof(secret));
    if (result < 0)
        return err_set(err, -result, "cannot write %s/%s: %s", INIT_CREDENTIAL_FOLDER, name,
                       strerror(-result));
    return 0;
}

/* Whether the configuration can name it; a copy that is half written has another name. */
static bool is_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    return name[0] != '.' && name[0] != '-' && name[strspn(name, allowed)] == '\0';
}

/* A secret file that others may read is refused here, for reghad sees only the copy. */
static int check_mode(const char *path, struct err *err)
{
    struct stat stat_of_path;

    if (stat(path, &stat_of_path) < 0)
        return err_errno(err, "cannot look at %s", path);
    if (!S_ISREG(stat_of_path.st_mode))
        return err_set(err, EINVAL, "%s is no file", path);
    if (stat_of_path.st_mode & (S_IWGRP | S_IRWXO))
        return err_set(err, EPERM, "%s can be read by others, must have mode 0600 or 0640", path);
    return 0;
}

static int renew_probe(const struct target *target, const char *name, struct err *err)
{
    char path[sizeof(INIT_CREDENTIAL_PROBES) + NAME_MAX + 1];
    char copy[sizeof(PREFIX) + NAME_MAX];
    int result;

    (void)snprintf(path, sizeof(path), INIT_CREDENTIAL_PROBES "/%s", name);
    (void)snprintf(copy, sizeof(copy), PREFIX "%s", name);
    result = check_mode(path, err);
    if (result < 0) {
        (void)unlinkat(target->folder, copy, 0);
        return result;
    }
    return renew(target, path, copy, err);
}

static void drop_probes(const struct target *target)
{
    CLEANUP(cleanup_folder)
    DIR *folder = opendir(INIT_CREDENTIAL_FOLDER);

    for (const struct dirent *entry; folder && (entry = readdir(folder)) != NULL;)
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0)
            (void)unlinkat(target->folder, entry->d_name, 0);
}

/* One secret that cannot be copied does not keep the others back; the last reason is returned. */
static int renew_probes(const struct target *target, struct err *err)
{
    CLEANUP(cleanup_folder)
    DIR *folder = opendir(INIT_CREDENTIAL_PROBES);
    int result = 0, count = 0;

    drop_probes(target);
    for (const struct dirent *entry; folder && (entry = readdir(folder)) != NULL;) {
        int failed;

        if (!is_name(entry->d_name))
            continue;
        failed = count++ < SECRETS_MAX
                     ? renew_probe(target, entry->d_name, err)
                     : err_set(err, E2BIG, INIT_CREDENTIAL_PROBES " has more than %d secrets",
                               SECRETS_MAX);
        if (failed < 0)
            result = failed;
    }
    return result;
}

int init_credential_renew(struct err *err)
{
    struct target target;
    int result, probes;

    result = confine_lookup_user(PROCESS_REGHAD_USER, &target.uid, &target.gid, err);
    if (result < 0)
        return result;
    CLEANUP(cleanup_close)
    int folder = init_folders_open(INIT_CREDENTIAL_FOLDER, PROCESS_REGHAD_USER, 0500, err);
    if (folder < 0)
        return folder;
    target.folder = folder;
    probes = renew_probes(&target, err);
    result = renew(&target, INIT_CREDENTIAL_SOURCE, KEY_NAME, err);
    return result < 0 ? result : probes;
}
