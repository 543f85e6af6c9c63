/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/rebuild/destination.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/setup/facts/contents.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static void override(char *value, size_t size_bytes, const char *given)
{
    if (given[0] != '\0')
        strbuf_format_message(value, size_bytes, "%s", given);
}

static void apply_options(const struct setup_answers *given, struct registry_storage *storage)
{
    struct s3_config *s3 = &storage->s3;

    if (given->directory[0] == '\0' && !setup_answers_has_s3_setting(given))
        return;
    storage->driver =
        given->directory[0] != '\0' ? REGISTRY_STORAGE_FILESYSTEM : REGISTRY_STORAGE_S3;
    storage->inaccessible_reason[0] = '\0';
    override(storage->directory, sizeof(storage->directory), given->directory);
    override(s3->endpoint, sizeof(s3->endpoint), given->minio_url);
    override(s3->region, sizeof(s3->region), given->region);
    override(s3->bucket, sizeof(s3->bucket), given->bucket);
    override(s3->access_key, sizeof(s3->access_key), given->access_key);
    override(s3->secret_key, sizeof(s3->secret_key), given->secret_key);
    override(s3->ca_file, sizeof(s3->ca_file), given->storage_ca_path);
}

static int check_no_images(const struct admin_join *saved, struct backup_location *location,
                           struct err *err)
{
    struct s3_config *s3 = &location->storage.s3;
    const struct admin_file *ca = admin_snapshot_find(&saved->files, s3->ca_file);
    CLEANUP(cleanup_close) const int fd = ca ? memfd_create("storage-ca", MFD_CLOEXEC) : -1;

    /* The storage's CA is not installed yet. */
    if (ca && write(fd, ca->data, ca->length) == (ssize_t)ca->length)
        snprintf(s3->ca_file, sizeof(s3->ca_file), "/proc/self/fd/%d", fd);
    const int r = setup_contents_check_no_blobs(location, err);
    return r == -ENOENT ? 0 : r;
}

/* Returns true if the storage may have images. The options concern only the first registry. */
static bool describe_storage(const struct setup_answers *given, const struct admin_join *saved,
                             size_t index)
{
    const struct registry_params *params = &saved->settings->registries[index].params;
    struct registry_config_info info;
    struct registry_storage storage;
    struct backup_location location;
    struct err err;
    int r = admin_stage_parse_storage(&saved->files, params, &info, &storage, &err);

    if (r == 0 && index == 0)
        apply_options(given, &storage);
    if (r == 0)
        r = backup_location_from_storage(&storage, &location, &err);
    if (r == 0) {
        printf("Registry \"%s\" will keep its images in %s", params->name, location.name);
        if (!backup_location_is_directory(&location))
            printf(" at %s", storage.s3.endpoint[0] != '\0' ? storage.s3.endpoint : "Amazon S3");
        puts(".");
        r = check_no_images(saved, &location, &err);
    }
    if (r == -ENOTEMPTY)
        fprintf(stderr,
                "Warning: %s already has images. If another cluster still uses them, this one can\n"
                "change and delete them. To test the backup, use --drill.\n",
                location.name);
    else if (r < 0)
        fprintf(stderr, "Warning: the storage of \"%s\" cannot be checked for images: %s\n",
                params->name, err.text);
    explicit_bzero(&storage, sizeof(storage));
    explicit_bzero(&location, sizeof(location));
    return r < 0;
}

int setup_destination_confirm(const struct setup_options *options, const struct admin_join *saved,
                              struct err *err)
{
    const struct setup_answers *given = &options->given.answers;
    const char *garage_directory = admin_garage_files_get_directory(saved->settings);
    const bool creates_garage =
        garage_directory && given->directory[0] == '\0' && given->minio_url[0] == '\0';
    bool has_images = false;

    if (creates_garage && given->node_count > 0 && given->node_count < MANAGED_STORE_COPIES)
        return err_set(
            err, EINVAL,
            "the saved cluster's Garage needs three nodes; with fewer, name another storage with --directory (--folder) or --s3");
    if (creates_garage)
        printf("The images will be in a Garage on the nodes, in %s.\n", garage_directory);
    for (size_t i = creates_garage ? 1 : 0; i < saved->settings->registry_count; i++)
        if (!settings_cache_is_managed(&saved->settings->registries[i].cache))
            has_images |= describe_storage(given, saved, i);
    return has_images ? setup_prompt_confirm_plan(options, "Use this storage anyway?", err) : 0;
}
