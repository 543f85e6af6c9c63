/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/duration.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/proxy_gate.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/proxy/access.h"

#define COPIES_MAX 100
#define LOCK_PATH  "/run/regha-admin.lock"

#define LOCK_POLL_MS   20
#define LOCK_NOTICE_MS 1000 /* Longer than one step of the root writer. */
#define LOCK_REPEAT_MS 30000

/* Names the process whose ID is in the lock file. An older release writes no ID. */
static void describe_lock_holder(int fd, struct err *err)
{
    char text[256] = "", path[32], name[16], state;
    const int pid = pread(fd, text, 16, 0) > 0 ? (int)strtol(text, NULL, 10) : 0;

    snprintf(path, sizeof(path), "/proc/%d/stat", pid);
    if (file_read_start(path, text, sizeof(text)) <= 0 ||
        sscanf(text, "%*d (%15[^)]) %c", name, &state) != 2)
        (void)err_set(err, ETIMEDOUT, "another process holds the lock " LOCK_PATH);
    else
        (void)err_set(err, ETIMEDOUT, "process %d (%s) holds the lock " LOCK_PATH "%s", pid, name,
                      state == 'T' ? " and is suspended; resume it or end it" : "");
}

int admin_disk_lock_within(int64_t timeout_ms, struct err *err)
{
    CLEANUP(cleanup_close)
    int fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

    for (int64_t waited_ms = 0; fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0;
         waited_ms += LOCK_POLL_MS) {
        if (errno != EWOULDBLOCK)
            return err_set_from_errno(err, "cannot lock " LOCK_PATH);
        describe_lock_holder(fd, err);
        if (waited_ms >= timeout_ms)
            return -ETIMEDOUT;
        (void)poll(NULL, 0, LOCK_POLL_MS);
    }
    (void)dprintf(fd, "%-15d\n", (int)getpid());
    return cleanup_take_fd(&fd);
}

int admin_disk_lock(struct err *err)
{
    const char *timeout = getenv(PROCESS_TIMEOUT_VARIABLE);
    int64_t timeout_ns;

    if (timeout && duration_parse(timeout, &timeout_ns) == 0)
        return admin_disk_lock_within(timeout_ns / NS_PER_MS, err);
    int fd = admin_disk_lock_within(LOCK_NOTICE_MS, err);
    for (; fd == -ETIMEDOUT; fd = admin_disk_lock_within(LOCK_REPEAT_MS, err))
        fprintf(stderr, "Waiting for another change on this node: %s\n", err->text);
    return fd;
}

/*
 * Other nodes create directories with mode 0755, so a file's own group and mode must keep out the
 * users that a directory above it keeps out here.
 */
static void inherit_restrictions(const char *path, struct stat *file)
{
    CLEANUP(cleanup_free_string) char *dir = realpath(path, NULL);
    struct stat status;

    for (char *slash; dir && (slash = strrchr(dir, '/'));) {
        *slash = '\0';
        if (stat(dir, &status) < 0 || (status.st_mode & S_IXOTH))
            continue;
        const mode_t others = file->st_mode & S_IRWXO;
        if (!(status.st_mode & S_IXGRP)) {
            file->st_mode &= S_IRWXU;
        } else if (status.st_gid != file->st_gid) {
            file->st_mode = (file->st_mode & S_IRWXU) | others << 3;
            file->st_gid = status.st_gid;
        }
        file->st_mode &= ~(mode_t)S_IRWXO;
    }
}

int admin_disk_read_file(struct admin_snapshot *snapshot, struct arena *arena, const char *path,
                         struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct err cause;
    const int r = file_read(path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, &cause);

    if (r == -ENOENT || r == -EISDIR)
        return 0;
    if (r < 0)
        return err_set(err, -r, "%s %s", path, cause.text);
    /* Each node makes that directory private, and refuses a credential with a wrong mode. */
    if (!admin_snapshot_is_below(path, ADMIN_CREDENTIALS_DIR))
        inherit_restrictions(path, &file.stat);
    const struct passwd *user = getpwuid(file.stat.st_uid);
    const struct group *group = getgrgid(file.stat.st_gid);
    /* A login user exists only on some nodes, so root gets the files of all users but regha. */
    const bool is_daemon_file = user && strcmp(user->pw_name, PROCESS_REGHAD_USER) == 0;
    const struct admin_file entry = {.path = path,
                                     .data = file.bytes,
                                     .length = file.length_bytes,
                                     .user = is_daemon_file ? PROCESS_REGHAD_USER : "root",
                                     .group = group ? group->gr_name : "root",
                                     .mode = file.stat.st_mode & 0755};
    return admin_snapshot_put(snapshot, arena, &entry, err);
}

bool admin_disk_has_file(const struct admin_file *file)
{
    CLEANUP(file_free) struct file on_disk = {.bytes = NULL};
    struct err ignored_err;

    return file_read(file->path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &on_disk, &ignored_err) == 0 &&
           on_disk.length_bytes == file->length &&
           memcmp(on_disk.bytes, file->data, file->length) == 0;
}

/* Whether `path` belongs to this node alone, or is a backup or a temporary file. */
static bool is_ignored(const char *path)
{
    static const char *const patterns[] = {PROCESS_SHARED_CONFIG_DIR,
                                           PROCESS_SHARED_CONFIG_DIR "/*",
                                           ADMIN_LOCAL_DIR,
                                           ADMIN_LOCAL_DIR "/*",
                                           "*/.*",
                                           "*~",
                                           "*.new",
                                           "*.bak",
                                           "*.orig",
                                           "*.dpkg-*",
                                           "*.rpm*",
                                           "*.before-setup*",
                                           "*.unpublished*"};

    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        if (fnmatch(patterns[i], path, 0) == 0)
            return true;
    return false;
}

typedef int file_reader(struct admin_snapshot *snapshot, struct arena *arena, const char *path,
                        struct err *err);

static int read_file_to_share(struct admin_snapshot *snapshot, struct arena *arena,
                              const char *path, struct err *err)
{
    struct err cause;
    const int r = admin_disk_read_file(snapshot, arena, path, &cause);

    return r < 0 ? err_set(err, -r, "%s%s", cause.text,
                           r == -E2BIG ? "" : "; move it to " ADMIN_LOCAL_DIR)
                 : 0;
}

/* Whether a quoted path in one of the files ends with the last component of `path`. */
static bool is_named(const struct admin_snapshot *snapshot, const char *path)
{
    const char *name = strrchr(path, '/') + 1;

    for (size_t i = 0; i < snapshot->count; i++) {
        const char *text = snapshot->files[i].data;

        for (const char *match = text; (match = strstr(match, name)); match++)
            if (match > text && strchr("/\"", match[-1]) && match[strlen(name)] == '"')
                return true;
    }
    return false;
}

/* Skips an unreadable file, such as a large hook program; the validation finds it on the disk. */
static int read_file_if_used(struct admin_snapshot *snapshot, struct arena *arena, const char *path,
                             struct err *err)
{
    static const char *const default_paths[] = {
        ADMIN_REGHA_DIR "/cluster.key", PROCESS_HTTP_SECRET_PATH,
        ADMIN_REGHA_DIR "/ca.crt",      ADMIN_REGHA_DIR "/ca.key",
        ADMIN_REGHA_DIR "/next-ca.crt", ADMIN_REGHA_DIR "/next-ca.key"};
    bool is_used = admin_snapshot_is_below(path, ADMIN_CREDENTIALS_DIR) ||
                   admin_snapshot_is_below(path, ADMIN_CERTBOT_DIR) ||
                   admin_snapshot_is_below(path, ADMIN_BACKUP_DIR) || is_named(snapshot, path);

    for (size_t i = 0; i < ARRAY_SIZE(default_paths); i++)
        is_used |= strcmp(path, default_paths[i]) == 0;
    if (!is_used || admin_snapshot_find(snapshot, path))
        return 0;
    const int r = admin_disk_read_file(snapshot, arena, path, err);
    return r == -E2BIG || r == -ENOMEM ? r : 0;
}

static int read_directory(struct admin_snapshot *snapshot, struct arena *arena, const char *path,
                          file_reader *read_file, struct err *err)
{
    DIR *dir = opendir(path);
    char child[PATH_MAX];
    struct stat status;
    int r = 0;

    if (!dir)
        return errno == ENOENT ? 0 : err_set_from_errno(err, "cannot open %s", path);
    for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
        if (strbuf_format_exact(child, sizeof(child), "%s/%s", path, entry->d_name) < 0 ||
            is_ignored(child) || lstat(child, &status) < 0)
            continue;
        r = S_ISDIR(status.st_mode) ? read_directory(snapshot, arena, child, read_file, err)
                                    : read_file(snapshot, arena, child, err);
    }
    closedir(dir);
    return r;
}

/* Reads a file of a registry. Wherever it is installed, the registry's user can read it. */
static int read_registry_file(struct admin_snapshot *snapshot, struct arena *arena,
                              const char *path, struct err *err)
{
    const int r = path[0] == '\0' || admin_snapshot_find(snapshot, path)
                      ? 0
                      : admin_disk_read_file(snapshot, arena, path, err);
    struct admin_file *file = admin_snapshot_find_mutable(snapshot, path);

    if (file) {
        file->group = ADMIN_REGISTRY_GROUP;
        file->mode = (file->mode & 0644) | 0640;
    }
    return r;
}

/* An environment_file is refused if its group has access, so the registry's user must own it. */
static void restrict_environment_files(struct admin_snapshot *snapshot,
                                       const struct settings *settings)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        struct admin_file *file =
            admin_snapshot_find_mutable(snapshot, settings->registries[i].params.environment_file);

        if (file) {
            file->user = ADMIN_REGISTRY_USER;
            file->mode = 0600;
        }
    }
}

static bool is_in_registry_dir(const struct settings_registry *registry, const char *path)
{
    char dir[REGISTRY_PATH_BYTES];

    memcpy(dir, registry->params.config_path, sizeof(dir));
    char *last_slash = strrchr(dir, '/');
    if (!last_slash)
        return false;
    *last_slash = '\0';
    /* A config.yml directly in /etc must not make all of /etc writable. */
    if (strrchr(dir, '/') <= dir && strcmp(path, registry->params.config_path) != 0)
        return false;
    return admin_snapshot_is_below(path, dir);
}

static int read_registry(struct admin_snapshot *snapshot, struct arena *arena,
                         const struct settings_registry *registry, struct err *err)
{
    const struct registry_params *params = &registry->params;
    struct registry_config_info info;
    struct err ignored_err;
    int r = read_registry_file(snapshot, arena, params->config_path, err);

    if (r == 0)
        r = read_registry_file(snapshot, arena, params->environment_file, err);
    STRING_LIST_FOR_EACH (path, params->files, params->files_bytes)
        if (r == 0)
            r = read_registry_file(snapshot, arena, path, err);
    /* An invalid config.yml is reported by the validation, unless the change corrects it. */
    if (admin_stage_parse_registry(snapshot, params, &info, &ignored_err) < 0)
        info = (struct registry_config_info){.referenced_files_bytes = 0};
    /* A storage CA in another directory is the system's, which each node maintains itself. */
    if (r == 0 && is_in_registry_dir(registry, info.ca_file))
        r = read_registry_file(snapshot, arena, info.ca_file, err);
    else if (r == 0 && admin_snapshot_is_below(info.ca_file, ADMIN_REGHA_DIR) &&
             !is_ignored(info.ca_file))
        r = admin_disk_read_file(snapshot, arena, info.ca_file, err);
    STRING_LIST_FOR_EACH (path, info.referenced_files, info.referenced_files_bytes)
        if (r == 0 &&
            !string_list_contains(registry->local_files, registry->local_files_bytes, path))
            r = read_registry_file(snapshot, arena, path, err);
    STRING_LIST_FOR_EACH (path, registry->local_files, registry->local_files_bytes)
        admin_snapshot_remove(snapshot, path);
    return r;
}

static int read_registries(struct admin_snapshot *snapshot, struct arena *arena, FILE *out,
                           struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;

    if (!admin_snapshot_find(snapshot, ADMIN_REGHA_CONF))
        return 0;
    int r = admin_stage_parse(snapshot, out, &settings, err);
    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = read_registry(snapshot, arena, &settings->registries[i], err);
    if (r == 0)
        restrict_environment_files(snapshot, settings);
    return r;
}

int admin_disk_read_all(struct admin_snapshot *snapshot, struct arena *arena, FILE *out,
                        struct err *err)
{
    const int r = read_directory(snapshot, arena, ADMIN_REGHA_DIR, read_file_to_share, err);

    return r < 0 ? r : read_registries(snapshot, arena, out, err);
}

int admin_disk_read_used(struct admin_snapshot *snapshot, struct arena *arena, FILE *out,
                         struct err *err)
{
    int r = admin_disk_read_file(snapshot, arena, ADMIN_REGHA_CONF, err);

    /* A file that was read with @include can name further files. */
    for (size_t count = SIZE_MAX; r == 0 && count != snapshot->count;) {
        count = snapshot->count;
        r = read_directory(snapshot, arena, ADMIN_REGHA_DIR, read_file_if_used, err);
    }
    return r < 0 ? r : read_registries(snapshot, arena, out, err);
}

bool admin_disk_is_config_file(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, path) == 0)
            return true;
    return strcmp(path, ADMIN_REGHA_CONF) == 0;
}

bool admin_disk_is_writable_path(const struct settings *settings, const char *path)
{
    bool is_writable = admin_snapshot_is_below(path, ADMIN_REGHA_DIR);

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        if (string_list_contains(registry->local_files, registry->local_files_bytes, path))
            return false;
        is_writable |= is_in_registry_dir(registry, path);
    }
    return is_writable && !is_ignored(path);
}

/* Returns NULL if the user is missing, as on a witness. */
static const struct passwd *find_registry_user(const struct settings *settings, const char *path)
{
    const char *name = NULL;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;

        if (!name || strcmp(params->config_path, path) == 0 ||
            strcmp(params->environment_file, path) == 0 ||
            string_list_contains(params->files, params->files_bytes, path))
            name = settings->registries[i].user;
    }
    return name ? getpwnam(name) : NULL;
}

/* Root stands in for a missing user or group. */
static uid_t find_owner(const struct settings *settings, const struct admin_file *file)
{
    const struct passwd *user = strcmp(file->user, ADMIN_REGISTRY_USER) == 0
                                    ? find_registry_user(settings, file->path)
                                    : getpwnam(file->user);

    return user ? user->pw_uid : 0;
}

static gid_t find_group(const struct settings *settings, const struct admin_file *file)
{
    if (strcmp(file->group, ADMIN_REGISTRY_GROUP) == 0) {
        const struct passwd *user = find_registry_user(settings, file->path);

        return user ? user->pw_gid : 0;
    }
    const struct group *group = getgrnam(file->group);
    return group ? group->gr_gid : 0;
}

int admin_disk_write_file(const struct settings *settings, const struct admin_file *file,
                          struct err *err)
{
    const struct file_replace_params params = {.path = file->path,
                                               .mode = file->mode & 0755,
                                               .flags = FILE_SAVE_DURABLE | FILE_SAVE_MAKE_PARENTS |
                                                        FILE_REPLACE_SET_OWNER |
                                                        FILE_REPLACE_IGNORE_UMASK,
                                               .owner = find_owner(settings, file),
                                               .group = find_group(settings, file)};

    if (admin_snapshot_is_below(file->path, ADMIN_CREDENTIALS_DIR) &&
        file_make_parent_dirs(ADMIN_CREDENTIALS_DIR) == 0)
        (void)mkdir(ADMIN_CREDENTIALS_DIR, 0700);
    return file_save_bytes(&params, file->data, file->length, err);
}

static bool can_daemon_read(const struct admin_file *file)
{
    return (file->mode & S_IROTH) || strcmp(file->user, PROCESS_REGHAD_USER) == 0 ||
           ((file->mode & S_IRGRP) && strcmp(file->group, PROCESS_SOCKET_GROUP) == 0);
}

static int record_proxy_rules(const struct admin_snapshot *files, const struct settings *settings,
                              struct err *err)
{
    const struct admin_file *rules = admin_snapshot_find(files, ADMIN_PROXY_RULES);
    const bool is_on =
        rules && settings->registry_count > 0 && settings->registries[0].has_proxy_rules;
    const bool is_forced = is_on && admin_snapshot_find(files, ADMIN_PROXY_FORCED);
    const int r = admin_proxy_access_record(is_on ? rules->data : "", err);

    return r < 0 ? r : proxy_gate_set_wanted(is_on ? rules->data : NULL, is_forced, err);
}

int admin_disk_record_applied(const struct admin_snapshot *files, FILE *out, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    CLEANUP(cleanup_free_string) char *text = NULL;
    struct admin_file copy = {
        .path = SETTINGS_APPLIED_PATH, .user = "root", .group = PROCESS_SOCKET_GROUP, .mode = 0640};
    char digest[DIGEST_TEXT_BYTES];
    int r = admin_stage_parse(files, out, &settings, err);
    FILE *stream = r < 0 ? NULL : open_memstream(&text, &copy.length);

    if (!stream)
        return r < 0 ? r : err_set(err, ENOMEM, "out of memory");
    ADMIN_SNAPSHOT_FOR_EACH (file, files) {
        digest_compute(file->data, file->length, digest);
        if (file->path[0] == '/' && can_daemon_read(file) && !strchr(file->path, '\n'))
            fprintf(stream, SETTINGS_APPLIED_FILE_FORMAT, digest, file->path);
    }
    fputs(settings->text, stream);
    if (fclose(stream) != 0)
        return err_set(err, ENOMEM, "out of memory");
    copy.data = text;
    r = record_proxy_rules(files, settings, err);
    proxy_gate_request_update();
    return r < 0 ? r : admin_disk_write_file(settings, &copy, err);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat first, second;

    return lstat(a, &first) == 0 && lstat(b, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

int admin_disk_keep_copy(const char *path, FILE *out, struct err *err)
{
    const bool is_key = fnmatch("*.key", path, 0) == 0;
    char copy_path[PATH_MAX];

    for (int number = 1; number < COPIES_MAX; number++) {
        if (strbuf_format_exact(copy_path, sizeof(copy_path), "%s.before-setup%.0d", path,
                                number > 1 ? number : 0) < 0)
            return err_set(err, ENAMETOOLONG, "cannot keep a copy of %s: the name is too long",
                           path);
        if (is_key)
            (void)unlink(copy_path);
        /* An interrupted command may have made the link. */
        if (is_same_file(path, copy_path) || link(path, copy_path) == 0) {
            fprintf(out, "  kept the previous file as %s\n", copy_path);
            return 0;
        }
        if (errno != EEXIST)
            break;
    }
    return err_set_from_errno(err, "cannot keep a copy of %s", path);
}
