/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/location.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/url.h"
#include "base/os/mount.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/policy/backup/file_format.h"
#include "supervisord/tools/store/bucket.h"
#include "supervisord/tools/store/directory.h"

#define SKOPEO_ADVICE "copy saved images with skopeo, see \"Air gaps\" in regha-install(7)"

bool backup_location_is_directory(const struct backup_location *location)
{
    return location->storage.driver == REGISTRY_STORAGE_FILESYSTEM;
}

int backup_location_from_storage(const struct registry_storage *storage,
                                 struct backup_location *ret_location, struct err *err)
{
    const char *root = storage->s3.root_directory + strspn(storage->s3.root_directory, "/");

    if (storage->inaccessible_reason[0] != '\0')
        return err_set(err, ENOTSUP, "%s", storage->inaccessible_reason);
    *ret_location = (struct backup_location){.storage = *storage};
    if (backup_location_is_directory(ret_location))
        strbuf_format_message(ret_location->name, sizeof(ret_location->name), "%s",
                              storage->directory);
    else
        strbuf_format_message(ret_location->name, sizeof(ret_location->name), "s3://%s/%s",
                              storage->s3.bucket, root);
    return 0;
}

static bool is_bare_tree(const char *directory)
{
    CLEANUP(cleanup_close) const int fd = open(directory, O_PATH | O_CLOEXEC);

    return faccessat(fd, STORE_DIRECTORY_TREE, F_OK, 0) < 0 &&
           faccessat(fd, STORE_KEY_REPOSITORIES_DIR, F_OK, 0) == 0;
}

static int read_storage(const char *path, struct registry_storage *ret_storage, struct err *err)
{
    CLEANUP(cleanup_free_string) char *absolute_path = realpath(path, NULL);
    CLEANUP(file_free) struct file file = {.bytes = NULL};

    if (!absolute_path)
        return errno == ENOENT
                   ? err_set(err, ENOENT, "%s does not exist; is its file system mounted?", path)
                   : err_set_from_errno(err, "cannot access %s", path);
    int r = file_read(path, REGISTRY_YAML_BYTES_MAX, &file, err);
    if (r == -EISDIR) {
        ret_storage->driver = REGISTRY_STORAGE_FILESYSTEM;
        r = strbuf_format_exact(ret_storage->directory, sizeof(ret_storage->directory), "%s",
                                absolute_path);
        return r < 0 ? err_set(err, -r, "the path is too long: %s", path) : 0;
    }
    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    const struct registry_config_source source = {file.bytes, file.length_bytes, NULL, 0};
    r = registry_yaml_parse_with_environment(&source, NULL, ret_storage, err);
    return r < 0 ? err_set(err, -r, "%s is neither a directory nor a valid config.yml: %s", path,
                           err->text)
                 : 0;
}

static int read_variable(const char *name, const char *other_name, char *ret_value,
                         size_t size_bytes, struct err *err)
{
    const char *value = getenv(name);

    if (!value || value[0] == '\0')
        value = getenv(other_name);
    return strbuf_format_exact(ret_value, size_bytes, "%s", value ? value : "") < 0
               ? err_set(err, ENAMETOOLONG, "the variable %s is too long", name)
               : 0;
}

static bool has_numeric_host(const char *endpoint)
{
    const struct url_parts url = url_split(endpoint);

    return url.has_brackets || strspn(url.host.start, "0123456789.") >= url.host.length;
}

/* Only the proxy comes from the environment, because REGISTRY_* could select another bucket. */
static int set_route_to_bucket(struct backup_location *location, struct err *err)
{
    struct registry_storage *storage = &location->storage;
    struct s3_config *s3 = &storage->s3;
    int r = read_variable("HTTP_PROXY", "http_proxy", s3->http_proxy, sizeof(s3->http_proxy), err);

    if (r == 0)
        r = read_variable("HTTPS_PROXY", "https_proxy", s3->https_proxy, sizeof(s3->https_proxy),
                          err);
    if (r == 0)
        r = read_variable("NO_PROXY", "no_proxy", s3->no_proxy, sizeof(s3->no_proxy), err);
    s3->use_virtual_hosted_style |= storage->declines_path_style && !has_numeric_host(s3->endpoint);
    location->route = s3_uses_proxy(s3) ? "the proxy in HTTP_PROXY or HTTPS_PROXY" : NULL;
    return r;
}

int backup_location_from_path(const char *path, struct backup_location *ret_location,
                              struct err *err)
{
    struct registry_storage storage = {.driver = REGISTRY_STORAGE_OTHER_DRIVER};
    int r = read_storage(path, &storage, err);

    if (r == 0)
        r = backup_location_from_storage(&storage, ret_location, err);
    if (r == 0 && storage.driver == REGISTRY_STORAGE_S3)
        r = set_route_to_bucket(ret_location, err);
    if (r == 0 && backup_location_is_directory(ret_location))
        ret_location->is_bare_tree = is_bare_tree(storage.directory);
    return r;
}

int backup_location_open(const struct backup_location *location, struct store **ret_store,
                         struct err *err)
{
    const struct store_directory_params params = {
        .root = location->storage.directory,
        .tree = location->is_bare_tree ? "." : STORE_DIRECTORY_TREE,
        .create_mode = location->create_mode,
        .uid = location->uid,
        .gid = location->gid,
    };

    if (backup_location_is_directory(location))
        return store_directory_open_tree(&params, ret_store, err);
    const int r = store_bucket_open(&location->storage.s3, ret_store, err);
    if (r == 0)
        (*ret_store)->route = location->route;
    return r;
}

/* The advice covers both kinds of content, because an image archive's index can be at its very end. */
static void explain_file(const char *path, struct err *err)
{
    char start[BACKUP_FILE_FORMAT_START_BYTES + 1];
    const ssize_t length = file_read_start(path, start, sizeof(start));
    const char *format = length > 0 ? backup_file_format_detect(start, (size_t)length) : NULL;

    if (format)
        strbuf_format_message(err->text, sizeof(err->text),
                              "%s is %s; unpack a storage or backup first, or " SKOPEO_ADVICE, path,
                              format);
}

/* manifest.json is in skopeo's dir: format, and in an unpacked archive of `docker save`. */
static void explain_directory(const char *path, struct err *err)
{
    CLEANUP(cleanup_close) const int fd = open(path, O_PATH | O_CLOEXEC);

    if (faccessat(fd, "oci-layout", F_OK, 0) == 0 || faccessat(fd, "manifest.json", F_OK, 0) == 0)
        strbuf_format_message(err->text, sizeof(err->text),
                              "%s is an image directory, not a registry's storage; " SKOPEO_ADVICE,
                              path);
}

void backup_location_explain_saved_images(const char *path, struct err *err)
{
    struct stat status;

    if (stat(path, &status) < 0)
        return;
    if (S_ISREG(status.st_mode))
        explain_file(path, err);
    else if (S_ISDIR(status.st_mode))
        explain_directory(path, err);
}

int backup_location_check_mounted(const struct backup_location *location, struct err *err)
{
    struct mount mount;

    if (!backup_location_is_directory(location))
        return 0;
    const int r = mount_find_by_path(location->storage.directory, &mount);
    if (r < 0)
        return err_set(err, -r, "cannot find the mount of %s: %s", location->name, strerror(-r));
    if (strcmp(mount.entry.mount_point, "/") != 0)
        return 0;
    return err_set(err, EPERM,
                   "%s is on this node's root file system, and would be lost with the node; mount "
                   "a file system from outside the cluster there",
                   location->name);
}
