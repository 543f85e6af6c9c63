/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/facts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/bundle.h"
#include "base/ipc/sealed_memfd.h"
#include "registry-launcher/message.h"
#include "supervisord/distribution/registry_release.h"
#include "supervisord/settings/host.h"

static struct facts_entry *find_entry(struct facts *facts, const char *path)
{
    for (size_t i = 0; i < FACTS_MAX; i++)
        if (strcmp(facts->entries[i].path, path) == 0)
            return &facts->entries[i];
    return NULL;
}

/* Finds or creates the entry for `path`. Returns NULL if the table is full. */
static struct facts_entry *get_or_add_entry(struct facts *facts, const char *path)
{
    struct facts_entry *entry = find_entry(facts, path);

    if (!entry && (entry = find_entry(facts, "")))
        snprintf(entry->path, sizeof(entry->path), "%s", path);
    return entry;
}

/*
 * Returns the cached values of a registry's config.yml, so a temporarily unreadable file does not
 * make regha.conf invalid.
 */
static int find_cached_facts(void *owner, const struct registry_params *params,
                             const struct registry_info **ret_facts)
{
    const struct facts_entry *entry = facts_find(host_owner(owner), params->config_path);

    if (!entry || !(entry->is_captured || entry->has_running_facts))
        return -EAGAIN;
    *ret_facts = entry->has_running_facts ? &entry->merged_facts : &entry->facts;
    return 0;
}

int facts_read_settings(struct facts *facts, const char *path, FILE *errors, FILE *warnings,
                        struct settings **ret_settings)
{
    struct settings_host host_ops;
    struct host *host;
    struct err err;
    int r = host_new(&host, &err);

    if (r < 0) {
        fprintf(errors, "%s\n", err.text);
        return r;
    }
    host_set_owner(host, facts);
    host_ops = host_settings(host);
    host_ops.find_facts = find_cached_facts;
    host_ops.facts_error = NULL;
    host_ops.check_file_as_user = NULL; /* The launcher checks the files every ten seconds. */
    host_ops.has_driver = NULL;         /* The registry reports a missing driver when it starts. */
    r = settings_read(path, &host_ops, errors, warnings, ret_settings);
    host_free(host);
    return r;
}

/* The parsed config.yml of a registry. It is compared with memcmp(), so padding must be zeroed. */
struct parsed_config {
    struct registry_info facts;
    struct registry_storage storage;
};

/*
 * Sets the environment and the registry version in `source` from the configuration bundle. Returns
 * false if out of memory.
 */
static bool fill_source_from_bundle(const struct bundle *bundle, struct arena *arena,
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
    source->major_version = program ? registry_release_detect_major_version(program) : 0;
    return environment;
}

static int parse_bundle(const uint8_t *bytes, size_t length_bytes, struct parsed_config *ret_parsed,
                        struct err *err)
{
    struct bundle bundle;

    if (bundle_decode(bytes, length_bytes, &bundle) < 0)
        return err_set(err, EPROTO, "what the launcher captured is no bundle");
    const struct bundle_item *config = bundle_get_config_file(&bundle);
    struct registry_config_source source = {.yaml = config->data, .yaml_bytes = config->data_bytes};
    struct arena *arena = arena_new();
    const int r =
        arena && fill_source_from_bundle(&bundle, arena, &source)
            ? registry_yaml_resolve(&source, &ret_parsed->facts, &ret_parsed->storage, err)
            : err_set(err, ENOMEM, "no memory");
    arena_free(arena);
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
        return err_set(err, EINVAL, "the captured configuration is empty");
    if (fstat(fd, &status) < 0 || status.st_size < (off_t)length_bytes)
        return err_set(err, EINVAL, "the captured configuration is shorter than announced");
    void *bytes = sealed_memfd_map(fd, length_bytes);
    if (!bytes)
        return err_set_from_errno(err, "cannot map the captured configuration");
    const int r = parse_bundle(bytes, length_bytes, ret_parsed, err);
    (void)munmap(bytes, length_bytes);
    return r;
}

static void merge_facts(struct facts_entry *entry)
{
    entry->merged_facts = entry->running_facts;
    if (!entry->is_captured)
        return;
    entry->merged_facts.has_http_secret = entry->facts.has_http_secret;
    entry->merged_facts.referenced_files_bytes = entry->facts.referenced_files_bytes;
    memcpy(entry->merged_facts.referenced_files, entry->facts.referenced_files,
           sizeof(entry->merged_facts.referenced_files));
    /*
     * The redirect settings come from this node's files, because they determine the registry's
     * environment.
     */
    entry->merged_facts.redirect_target = entry->facts.redirect_target;
    entry->merged_facts.redirect_is_explicit = entry->facts.redirect_is_explicit;
    entry->merged_facts.has_redirect_endpoint = entry->facts.has_redirect_endpoint;
}

int facts_update(struct facts *facts, const char *path, int fd, size_t length_bytes,
                 struct err *err)
{
    struct facts_entry *entry = get_or_add_entry(facts, path);
    struct parsed_config parsed_config;

    if (!entry)
        return err_set(err, ENOSPC, "more than %d configurations of registries", FACTS_MAX);
    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(&parsed_config, 0, sizeof(parsed_config));
    const int r = parse_memfd(fd, length_bytes, &parsed_config, err);
    if (r < 0) {
        snprintf(entry->error, sizeof(entry->error), "%.191s", err->text);
        return r;
    }
    entry->error[0] = '\0';
    const bool is_same =
        entry->is_captured &&
        memcmp(&entry->facts, &parsed_config.facts, sizeof(parsed_config.facts)) == 0 &&
        memcmp(&entry->s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3)) == 0;
    memcpy(&entry->facts, &parsed_config.facts, sizeof(parsed_config.facts));
    memcpy(&entry->s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3));
    explicit_bzero(&parsed_config, sizeof(parsed_config));
    entry->is_captured = true;
    merge_facts(entry);
    return !is_same;
}

bool facts_set_running(struct facts *facts, const char *path, const char *digest,
                       const uint8_t *bytes, size_t length_bytes)
{
    struct facts_entry *entry = get_or_add_entry(facts, path);
    struct parsed_config parsed_config;
    struct err err;

    if (!entry || (bytes && entry->has_running_facts && strcmp(digest, entry->running_digest) == 0))
        return false;
    memset(&parsed_config, 0, sizeof(parsed_config));
    const bool has_running_facts =
        bytes && parse_bundle(bytes, length_bytes, &parsed_config, &err) == 0;
    const bool has_changed =
        has_running_facts != entry->has_running_facts ||
        memcmp(&parsed_config.facts, &entry->running_facts, sizeof(parsed_config.facts)) != 0 ||
        memcmp(&parsed_config.storage.s3, &entry->running_s3, sizeof(parsed_config.storage.s3)) !=
            0;
    entry->has_running_facts = has_running_facts;
    snprintf(entry->running_digest, sizeof(entry->running_digest), "%s", digest);
    memcpy(&entry->running_facts, &parsed_config.facts, sizeof(parsed_config.facts));
    memcpy(&entry->running_s3, &parsed_config.storage.s3, sizeof(parsed_config.storage.s3));
    explicit_bzero(&parsed_config, sizeof(parsed_config));
    merge_facts(entry);
    return has_changed;
}

int facts_get_s3(const struct facts *facts, const char *path, struct s3_config *ret_s3)
{
    const struct facts_entry *entry = facts_find(facts, path);

    if (!entry)
        return -ENOENT;
    const struct registry_info *active_facts =
        entry->has_running_facts ? &entry->running_facts : &entry->facts;
    if (!active_facts->is_storage_accessible || active_facts->bucket[0] == '\0')
        return -ENOENT;
    *ret_s3 = entry->has_running_facts ? entry->running_s3 : entry->s3;
    return 0;
}

static bool is_used(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, path) == 0)
            return true;
    return false;
}

void facts_prune(struct facts *facts, const struct settings *settings)
{
    for (size_t i = 0; i < FACTS_MAX; i++)
        if (facts->entries[i].path[0] != '\0' && !is_used(settings, facts->entries[i].path))
            memset(&facts->entries[i], 0, sizeof(facts->entries[i]));
}

const struct facts_entry *facts_find(const struct facts *facts, const char *path)
{
    for (size_t i = 0; i < FACTS_MAX; i++)
        if (facts->entries[i].path[0] != '\0' && strcmp(facts->entries[i].path, path) == 0)
            return &facts->entries[i];
    return NULL;
}
