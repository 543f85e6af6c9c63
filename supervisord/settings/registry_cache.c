/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_cache.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/bundle.h"
#include "base/ipc/sealed_memfd.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_binary.h"
#include "supervisord/settings/host.h"

static struct registry_cache_entry *find_entry(struct registry_cache *cache, const char *path)
{
    for (size_t i = 0; i < REGISTRY_CACHE_ENTRIES_MAX; i++)
        if (strcmp(cache->entries[i].path, path) == 0)
            return &cache->entries[i];
    return NULL;
}

/* Finds or creates the entry for `path`. Returns NULL if the table is full. */
static struct registry_cache_entry *get_or_add_entry(struct registry_cache *cache, const char *path)
{
    struct registry_cache_entry *entry = find_entry(cache, path);

    if (!entry && (entry = find_entry(cache, "")))
        snprintf(entry->path, sizeof(entry->path), "%s", path);
    return entry;
}

/*
 * Returns the cached values of a registry's config.yml, so a temporarily unreadable file does not
 * make regha.conf invalid.
 */
static int get_cached_registry_info(void *owner, const struct registry_params *params,
                                    const struct registry_config_info **ret_info)
{
    const struct registry_cache_entry *entry =
        registry_cache_find(host_get_user_data(owner), params->config_path);

    if (!entry || !(entry->has_local_file_info || entry->has_bundle_info))
        return -EAGAIN;
    *ret_info = entry->has_bundle_info ? &entry->merged_info : &entry->local_file_info;
    return 0;
}

int registry_cache_read_settings(struct registry_cache *cache, const char *path, FILE *errors,
                                 FILE *warnings, struct settings **ret_settings)
{
    struct settings_host_ops host_ops;
    struct host *host;
    struct err err;
    int r = host_new(&host, &err);

    if (r < 0) {
        fprintf(errors, "%s\n", err.text);
        return r;
    }
    host_set_user_data(host, cache);
    host_ops = host_get_callbacks(host);
    host_ops.get_registry_info = get_cached_registry_info;
    host_ops.is_registry_info_cached = true;
    host_ops.get_registry_error = NULL;
    /* Not needed here: regha-launcher checks the registry's files every ten seconds. */
    host_ops.check_file_as_user = NULL;
    /* Not needed here: the registry itself reports a missing storage driver when it starts. */
    host_ops.has_storage_driver = NULL;
    r = settings_read(path, &host_ops, errors, warnings, ret_settings);
    host_free(host);
    return r;
}

/* The parsed config.yml of a registry. It is compared with memcmp(), so padding must be zeroed. */
struct parsed_config {
    struct registry_config_info info;
    struct registry_storage storage;
};

bool registry_cache_fill_source(const struct bundle *bundle, struct arena *arena,
                                struct registry_config_source *source)
{
    const char **environment = arena_allocate(arena, bundle->count + 1, sizeof(*environment));
    const char *program = NULL;
    size_t count = 0;

    for (size_t i = 0; environment && i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];

        if (item->kind == BUNDLE_ITEM_ARGUMENT && !program)
            program = item->data;
        if (item->kind != BUNDLE_ITEM_ENV_VARIABLE)
            continue;
        const size_t size_bytes = strlen(item->name) + item->data_bytes + sizeof("=");
        char *variable = arena_allocate(arena, 1, size_bytes);
        if (!variable)
            return false;
        snprintf(variable, size_bytes, "%s=%s", item->name, item->data);
        environment[count++] = variable;
    }
    source->environment = environment;
    source->major_version = program ? registry_binary_detect_major_version(program) : 0;
    return environment;
}

static int parse_bundle(const uint8_t *bytes, size_t length_bytes, struct parsed_config *ret_parsed,
                        struct err *err)
{
    struct bundle bundle;

    if (bundle_decode(bytes, length_bytes, &bundle) < 0)
        return err_set(err, EPROTO,
                       "regha-launcher sent an invalid copy of the registry's configuration");
    const struct bundle_item *config = bundle_get_config_file(&bundle);
    struct registry_config_source source = {.yaml = config->data, .yaml_bytes = config->data_bytes};
    struct arena *arena = arena_new();
    const int r = arena && registry_cache_fill_source(&bundle, arena, &source)
                      ? registry_yaml_parse_with_environment(&source, &ret_parsed->info,
                                                             &ret_parsed->storage, err)
                      : err_set(err, ENOMEM, "out of memory");
    arena_free(arena);
    return r;
}

int registry_cache_parse_bundle(const uint8_t *bytes, size_t length_bytes,
                                struct registry_config_info *ret_info, struct err *err)
{
    struct parsed_config parsed = {.info.port = 0};
    const int r = parse_bundle(bytes, length_bytes, &parsed, err);

    *ret_info = parsed.info;
    explicit_bzero(&parsed, sizeof(parsed));
    return r;
}

/*
 * Parses the configuration bundle in a memfd that the launcher has sealed. The memfd must have at
 * least the announced length.
 */
static int parse_memfd(int fd, size_t length_bytes, struct parsed_config *ret_parsed,
                       struct err *err)
{
    struct stat status;

    if (fd < 0 || length_bytes == 0 || length_bytes > BUNDLE_BYTES_MAX)
        return err_set(
            err, EINVAL,
            "regha-launcher sent an empty or oversized copy of the registry's configuration");
    if (fstat(fd, &status) < 0 || status.st_size < (off_t)length_bytes)
        return err_set(err, EINVAL,
                       "regha-launcher sent a truncated copy of the registry's configuration");
    void *bytes = sealed_memfd_map(fd, length_bytes);
    if (!bytes)
        return err_set_from_errno(
            err, "cannot map regha-launcher's copy of the registry's configuration");
    const int r = parse_bundle(bytes, length_bytes, ret_parsed, err);
    (void)munmap(bytes, length_bytes);
    return r;
}

static void merge_local_and_bundle_config(struct registry_cache_entry *entry)
{
    entry->merged_info = entry->bundle_info;
    if (!entry->has_local_file_info)
        return;
    entry->merged_info.has_http_secret = entry->local_file_info.has_http_secret;
    entry->merged_info.referenced_files_bytes = entry->local_file_info.referenced_files_bytes;
    memcpy(entry->merged_info.referenced_files, entry->local_file_info.referenced_files,
           sizeof(entry->merged_info.referenced_files));
    /*
     * Take the redirect settings from this node's files, because regha uses them to decide whether
     * to disable redirects in the local registry's environment.
     */
    entry->merged_info.download_redirect_target = entry->local_file_info.download_redirect_target;
    entry->merged_info.has_explicit_redirect_setting =
        entry->local_file_info.has_explicit_redirect_setting;
    entry->merged_info.has_redirect_endpoint = entry->local_file_info.has_redirect_endpoint;
}

int registry_cache_update(struct registry_cache *cache, const char *path, int fd,
                          size_t length_bytes, struct err *err)
{
    struct registry_cache_entry *entry = get_or_add_entry(cache, path);
    struct parsed_config parsed_config;

    if (!entry)
        return err_set(err, ENOSPC, "cannot load more than %d registry configurations",
                       REGISTRY_CACHE_ENTRIES_MAX);
    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(&parsed_config, 0, sizeof(parsed_config));
    const int r = parse_memfd(fd, length_bytes, &parsed_config, err);
    if (r < 0) {
        strbuf_format_message(entry->parse_error, sizeof(entry->parse_error), "%s", err->text);
        return r;
    }
    entry->parse_error[0] = '\0';
    const bool is_unchanged =
        entry->has_local_file_info &&
        memcmp(&entry->local_file_info, &parsed_config.info, sizeof(parsed_config.info)) == 0 &&
        memcmp(&entry->local_s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3)) == 0;
    memcpy(&entry->local_file_info, &parsed_config.info, sizeof(parsed_config.info));
    memcpy(&entry->local_s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3));
    explicit_bzero(&parsed_config, sizeof(parsed_config));
    entry->has_local_file_info = true;
    merge_local_and_bundle_config(entry);
    return !is_unchanged;
}

bool registry_cache_set_active_bundle(struct registry_cache *cache, const char *path,
                                      const char *digest, const uint8_t *bytes, size_t length_bytes)
{
    struct registry_cache_entry *entry = get_or_add_entry(cache, path);
    struct parsed_config parsed_config;
    struct err err;

    if (!entry || (bytes && entry->has_bundle_info && strcmp(digest, entry->bundle_digest) == 0))
        return false;
    memset(&parsed_config, 0, sizeof(parsed_config));
    const bool has_bundle_info =
        bytes && parse_bundle(bytes, length_bytes, &parsed_config, &err) == 0;
    const bool has_changed =
        memcmp(has_bundle_info ? &parsed_config.info : &entry->local_file_info,
               entry->has_bundle_info ? &entry->bundle_info : &entry->local_file_info,
               sizeof(parsed_config.info)) != 0 ||
        memcmp(has_bundle_info ? &parsed_config.storage.s3 : &entry->local_s3,
               entry->has_bundle_info ? &entry->bundle_s3 : &entry->local_s3,
               sizeof(parsed_config.storage.s3)) != 0;
    entry->has_bundle_info = has_bundle_info;
    entry->bundle_storage_hash =
        has_bundle_info ? registry_storage_hash(&parsed_config.storage) : 0;
    snprintf(entry->bundle_digest, sizeof(entry->bundle_digest), "%s", digest);
    memcpy(&entry->bundle_info, &parsed_config.info, sizeof(parsed_config.info));
    memcpy(&entry->bundle_s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3));
    explicit_bzero(&parsed_config, sizeof(parsed_config));
    merge_local_and_bundle_config(entry);
    return has_changed;
}

int registry_cache_get_s3_config(const struct registry_cache *cache, const char *path,
                                 struct s3_config *ret_s3)
{
    const struct registry_cache_entry *entry = registry_cache_find(cache, path);

    if (!entry)
        return -ENOENT;
    const struct registry_config_info *active_info =
        entry->has_bundle_info ? &entry->bundle_info : &entry->local_file_info;
    if (!active_info->is_storage_accessible || active_info->bucket[0] == '\0')
        return -ENOENT;
    *ret_s3 = entry->has_bundle_info ? entry->bundle_s3 : entry->local_s3;
    return 0;
}

int registry_cache_check_login(const struct registry_cache *cache,
                               const struct settings_registry *registry, const uint8_t *bytes,
                               size_t length_bytes, struct err *err)
{
    const char *path = registry->params.config_path;
    const struct registry_cache_entry *entry = registry_cache_find(cache, path);
    struct parsed_config parsed;

    if (!entry)
        return 0;
    /* The registry may accept a file that regha does not. */
    const int r = bytes ? parse_bundle(bytes, length_bytes, &parsed, err) : 0;
    if (r < 0)
        return registry->requires_login ? r : 0;
    explicit_bzero(&parsed.storage, sizeof(parsed.storage));
    const struct registry_config_info *info = bytes ? &parsed.info : &entry->local_file_info;
    if (info->is_open && registry->requires_login)
        return err_set(err, EPERM, "%s requires no login; add auth, or set require_login = false",
                       path);
    if (info->has_ignored_login && entry->has_bundle_info && !entry->bundle_info.is_open)
        return err_set(err, EPERM, "%s " REGISTRY_YAML_IGNORED_LOGIN_TEXT, path);
    return 0;
}

static bool is_config_in_use(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, path) == 0)
            return true;
    return false;
}

void registry_cache_prune(struct registry_cache *cache, const struct settings *settings)
{
    for (size_t i = 0; i < REGISTRY_CACHE_ENTRIES_MAX; i++)
        if (cache->entries[i].path[0] != '\0' &&
            !is_config_in_use(settings, cache->entries[i].path))
            memset(&cache->entries[i], 0, sizeof(cache->entries[i]));
}

const struct registry_cache_entry *registry_cache_find(const struct registry_cache *cache,
                                                       const char *path)
{
    for (size_t i = 0; i < REGISTRY_CACHE_ENTRIES_MAX; i++)
        if (cache->entries[i].path[0] != '\0' && strcmp(cache->entries[i].path, path) == 0)
            return &cache->entries[i];
    return NULL;
}
