/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/place.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_copy.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/policy/cache/cache.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/store/directory.h"

#define TREE_BYTES (PATH_MAX + S3_PATH_BYTES)

static bool is_created_garage(const struct settings_registry *first,
                              const struct registry_config_info *info)
{
    struct url url;

    return first->store.managed_directory[0] != '\0' && url_parse(info->s3_url, &url) == URL_OK &&
           url.port == MANAGED_STORE_S3_PORT && registry_endpoint_is_loopback(url.host);
}

static void use_own_bucket(const char *name, struct s3_config *s3)
{
    uint8_t id[12], secret[32]; /* Garage accepts only keys of this form. */

    randombytes_buf(id, sizeof(id));
    randombytes_buf(secret, sizeof(secret));
    memcpy(s3->access_key, "GK", 2);
    sodium_bin2hex(s3->access_key + 2, sizeof(s3->access_key) - 2, id, sizeof(id));
    sodium_bin2hex(s3->secret_key, sizeof(s3->secret_key), secret, sizeof(secret));
    explicit_bzero(secret, sizeof(secret));
    snprintf(s3->bucket, sizeof(s3->bucket), CACHE_PLACE_PREFIX "%s", name);
    s3->root_directory[0] = '\0';
}

static int append_directory(char root[S3_PATH_BYTES], const char *name, struct err *err)
{
    size_t length = strlen(root);

    while (length > 0 && root[length - 1] == '/')
        length--;
    if (strbuf_format_exact(root + length, S3_PATH_BYTES - length, "/" CACHE_PLACE_PREFIX "%s",
                            name) < 0)
        return err_set(err, ENAMETOOLONG, "the storage's rootdirectory is too long");
    return 0;
}

int admin_cache_place_find(const struct admin_snapshot *files, const struct settings *settings,
                           const char *name, struct admin_cache_place *ret_place, struct err *err)
{
    struct registry_storage *storage = &ret_place->storage;
    struct registry_config_info info;
    const int r =
        admin_stage_parse_storage(files, &settings->registries[0].params, &info, storage, err);

    if (r < 0)
        return r;
    if (storage->inaccessible_reason[0] != '\0')
        return err_set(err, EPERM, "regha cannot limit the size of a cache in this storage: %s",
                       storage->inaccessible_reason);
    ret_place->has_own_bucket = is_created_garage(settings->registries, &info);
    if (storage->driver == REGISTRY_STORAGE_FILESYSTEM)
        return append_directory(storage->directory, name, err);
    if (!ret_place->has_own_bucket)
        return append_directory(storage->s3.root_directory, name, err);
    use_own_bucket(name, &storage->s3);
    return 0;
}

static int copy_s3_section(const struct admin_file *config, char **yaml, struct err *err)
{
    struct arena *arena = arena_new();
    const struct yaml_tree_node *root = NULL;

    if (!arena)
        return err_set(err, ENOMEM, "out of memory");
    int r = yaml_tree_parse(config->data, config->length, arena, &root, err);
    const struct yaml_tree_node *section = yaml_tree_find(yaml_tree_find(root, "storage"), "s3");
    if (r == 0 && !yaml_tree_is_null(section))
        r = yaml_copy_value(yaml, "storage.s3", section, err);
    arena_free(arena);
    return r;
}

/* The first registry may have these in its environment, which the cache does not get. */
static int write_s3_settings(const struct s3_config *s3, char **yaml, struct err *err)
{
    const struct {
        const char *path, *value;
    } strings[] = {
        {"storage.s3.regionendpoint", s3->endpoint},
        {"storage.s3.region", s3->region},
        {"storage.s3.bucket", s3->bucket},
        {"storage.s3.rootdirectory", s3->root_directory},
        {"storage.s3.accesskey", s3->access_key},
        {"storage.s3.secretkey", s3->secret_key},
        {"storage.s3.sessiontoken", s3->session_token},
        {"storage.s3.keyid", s3->kms_key_id},
    };
    const struct {
        const char *path;
        bool value;
    } flags[] = {
        {"storage.s3.secure", !s3->use_plain_http},
        {"storage.s3.skipverify", s3->skip_tls_verify},
        {"storage.s3.forcepathstyle", !s3->use_virtual_hosted_style},
        {"storage.s3.encrypt", s3->server_side_encryption},
    };
    int r = 0;

    for (size_t i = 0; r >= 0 && i < ARRAY_SIZE(strings); i++)
        r = strings[i].value[0] != '\0'
                ? yaml_edit_set_string(yaml, strings[i].path, strings[i].value, err)
                : yaml_edit_remove(yaml, strings[i].path, err);
    for (size_t i = 0; r >= 0 && i < ARRAY_SIZE(flags); i++)
        r = yaml_edit_set(yaml, flags[i].path, flags[i].value ? "true" : "false", err);
    return r;
}

int admin_cache_place_write(const struct admin_cache_place *place,
                            const struct admin_file *first_config, char **yaml, struct err *err)
{
    const struct registry_storage *storage = &place->storage;
    const bool is_bucket = storage->driver == REGISTRY_STORAGE_S3;
    int r = yaml_edit_remove(yaml, "storage.s3", err);

    if (r >= 0)
        r = yaml_edit_remove(yaml, "storage.filesystem", err);
    if (r >= 0 && is_bucket && first_config)
        r = copy_s3_section(first_config, yaml, err);
    if (r >= 0)
        r = is_bucket ? write_s3_settings(&storage->s3, yaml, err)
                      : yaml_edit_set_string(yaml, "storage.filesystem.rootdirectory",
                                             storage->directory, err);
    return r < 0 ? r : 0;
}

/* Formats the registry's tree with one slash after each component. */
static void format_tree(const struct registry_storage *storage, char ret_tree[TREE_BYTES])
{
    const bool is_bucket = storage->driver == REGISTRY_STORAGE_S3;
    const char *path = is_bucket ? storage->s3.root_directory : storage->directory;
    CLEANUP(cleanup_free_string) char *resolved = is_bucket ? NULL : realpath(path, NULL);
    struct strbuf tree = strbuf_from_buffer(ret_tree, TREE_BYTES);

    strbuf_format(&tree, "%s/", is_bucket ? storage->s3.bucket : "");
    if (resolved)
        path = resolved;
    for (path += strspn(path, "/"); *path != '\0'; path += strspn(path, "/")) {
        const size_t length = strcspn(path, "/");

        strbuf_format(&tree, "%.*s/", (int)length, path);
        path += length;
    }
    strbuf_add(&tree, STORE_DIRECTORY_TREE "/");
}

bool admin_cache_place_overlaps(const struct registry_storage *a, const struct registry_storage *b)
{
    char tree_a[TREE_BYTES], tree_b[TREE_BYTES];

    if (a->driver != b->driver || a->driver == REGISTRY_STORAGE_OTHER_DRIVER)
        return false;
    format_tree(a, tree_a);
    format_tree(b, tree_b);
    return string_has_prefix(tree_a, tree_b) || string_has_prefix(tree_b, tree_a);
}

int admin_cache_place_check_overlap(const struct admin_snapshot *files,
                                    const struct settings *settings, const char *name,
                                    const struct registry_storage *storage, struct err *err)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        struct registry_config_info info;
        struct registry_storage other;

        if (strcmp(params->name, name) == 0)
            continue;
        const int r = admin_stage_parse_storage(files, params, &info, &other, err);
        if (r < 0)
            return r;
        if (admin_cache_place_overlaps(storage, &other))
            return err_set(
                err, EPERM,
                "the storage of cache \"%s\" overlaps that of registry \"%s\", whose images the cache would serve and delete",
                name, params->name);
    }
    return 0;
}
