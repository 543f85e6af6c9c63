/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/facts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/bundle.h"
#include "base/ipc/sealed.h"
#include "registry-launcher/message.h"
#include "supervisord/settings/host.h"
#include "supervisord/settings/registry_release.h"

static struct facts_entry *find_entry(struct facts *facts, const char *path)
{
    for (size_t at = 0; at < FACTS_MAX; at++)
        if (strcmp(facts->entries[at].path, path) == 0)
            return &facts->entries[at];
    return NULL;
}

/* Finds or makes it. NULL: no room. */
static struct facts_entry *entry_of(struct facts *facts, const char *path)
{
    struct facts_entry *entry = find_entry(facts, path);

    if (!entry && (entry = find_entry(facts, "")))
        snprintf(entry->path, sizeof(entry->path), "%s", path);
    return entry;
}

/*
 * If a registry's file cannot be read now, that is no mistake in regha.conf: the last facts count,
 * or those of the bundle in force.
 */
static int answer_facts(void *owner, const struct registry_params *params,
                        const struct registry_facts **ret_facts)
{
    const struct facts_entry *entry = facts_find(host_owner(owner), params->config);

    if (!entry || !(entry->known || entry->has_running))
        return -EAGAIN;
    *ret_facts = entry->has_running ? &entry->both : &entry->facts;
    return 0;
}

int facts_read_settings(struct facts *facts, const char *path, FILE *mistakes, FILE *warnings,
                        struct settings **ret_settings)
{
    struct settings_host answers;
    struct host *host;
    struct err err;
    int failed = host_new(&host, &err);

    if (failed < 0) {
        fprintf(mistakes, "%s\n", err.text);
        return failed;
    }
    host_set_owner(host, facts);
    answers = host_settings(host);
    answers.find_facts = answer_facts;
    answers.facts_error = NULL;
    answers.look_at = NULL;    /* the launcher does, each ten seconds */
    answers.has_driver = NULL; /* the registry says it at its start */
    failed = settings_read(path, &answers, mistakes, warnings, ret_settings);
    host_free(host);
    return failed;
}

/* The bytes of a configuration: all bytes count when it is compared. */
struct parsed {
    struct registry_facts facts;
    struct registry_storage storage;
};

/* Fills in the environment and the release. Returns false if memory runs out. */
static bool describe_program(const struct bundle *bundle, struct arena *arena,
                             struct registry_source *source)
{
    const char **environment = arena_allocate(arena, bundle->count + 1, sizeof(*environment));
    const char *program = NULL;
    size_t count = 0;

    for (size_t i = 0; environment && i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];

        if (item->kind == BUNDLE_ARGUMENT && !program)
            program = item->data;
        if (item->kind != BUNDLE_ENVIRONMENT)
            continue;
        const size_t size_bytes = strlen(item->name) + item->data_bytes + sizeof("=");
        char *variable = arena_allocate(arena, 1, size_bytes);
        if (!variable)
            return false;
        snprintf(variable, size_bytes, "%s=%s", item->name, item->data);
        environment[count++] = variable;
    }
    source->environment = environment;
    source->release = program ? registry_release_of(program) : 0;
    return environment;
}

static int parse(const uint8_t *bytes, size_t length_bytes, struct parsed *ret_parsed,
                 struct err *err)
{
    struct bundle bundle;

    if (bundle_decode(bytes, length_bytes, &bundle) < 0)
        return err_set(err, EPROTO, "what the launcher captured is no bundle");
    const struct bundle_item *config = bundle_config(&bundle);
    struct registry_source source = {.yaml = config->data, .yaml_bytes = config->data_bytes};
    struct arena *arena = arena_new();
    const int r =
        arena && describe_program(&bundle, arena, &source)
            ? registry_yaml_resolve(&source, &ret_parsed->facts, &ret_parsed->storage, err)
            : err_set(err, ENOMEM, "no memory");
    arena_free(arena);
    return r;
}

/*
 * The launcher has sealed the file; its size is compared with the one that the message announces.
 */
static int parse_file(int fd, size_t length_bytes, struct parsed *ret_parsed, struct err *err)
{
    struct stat status;

    if (fd < 0 || length_bytes == 0 || length_bytes > BUNDLE_BYTES_MAX)
        return err_set(err, EINVAL, "the captured configuration is empty");
    if (fstat(fd, &status) < 0 || status.st_size < (off_t)length_bytes)
        return err_set(err, EINVAL, "the captured configuration is shorter than announced");
    void *bytes = sealed_map(fd, length_bytes);
    if (!bytes)
        return err_errno(err, "cannot map the captured configuration");
    const int failed = parse(bytes, length_bytes, ret_parsed, err);
    (void)munmap(bytes, length_bytes);
    return failed;
}

static void combine(struct facts_entry *entry)
{
    entry->both = entry->running;
    if (!entry->known)
        return;
    entry->both.has_secret = entry->facts.has_secret;
    entry->both.files_bytes = entry->facts.files_bytes;
    memcpy(entry->both.files, entry->facts.files, sizeof(entry->both.files));
    entry->both.redirect = entry->facts.redirect; /* which decides on the environment */
    entry->both.redirect_written = entry->facts.redirect_written;
    entry->both.has_redirect_endpoint = entry->facts.has_redirect_endpoint;
}

int facts_take(struct facts *facts, const char *path, int fd, size_t length_bytes, struct err *err)
{
    struct facts_entry *entry = entry_of(facts, path);
    struct parsed parsed;

    if (!entry)
        return err_set(err, ENOSPC, "more than %d configurations of registries", FACTS_MAX);
    memset(&parsed, 0, sizeof(parsed)); /* compared as a whole, padding too */
    const int failed = parse_file(fd, length_bytes, &parsed, err);
    if (failed < 0) {
        snprintf(entry->error, sizeof(entry->error), "%.191s", err->text);
        return failed;
    }
    entry->error[0] = '\0';
    const bool is_same = entry->known &&
                         memcmp(&entry->facts, &parsed.facts, sizeof(parsed.facts)) == 0 &&
                         memcmp(&entry->s3, &parsed.storage.s3, sizeof(parsed.storage.s3)) == 0;
    memcpy(&entry->facts, &parsed.facts, sizeof(parsed.facts));
    memcpy(&entry->s3, &parsed.storage.s3, sizeof(parsed.storage.s3));
    explicit_bzero(&parsed, sizeof(parsed));
    entry->known = true;
    combine(entry);
    return !is_same;
}

bool facts_run(struct facts *facts, const char *path, const char *digest, const uint8_t *bytes,
               size_t length_bytes)
{
    struct facts_entry *entry = entry_of(facts, path);
    struct parsed parsed;
    struct err err;

    if (!entry || (bytes && entry->has_running && strcmp(digest, entry->running_digest) == 0))
        return false;
    memset(&parsed, 0, sizeof(parsed));
    const bool has_running = bytes && parse(bytes, length_bytes, &parsed, &err) == 0;
    const bool changed =
        has_running != entry->has_running ||
        memcmp(&parsed.facts, &entry->running, sizeof(parsed.facts)) != 0 ||
        memcmp(&parsed.storage.s3, &entry->running_s3, sizeof(parsed.storage.s3)) != 0;
    entry->has_running = has_running;
    snprintf(entry->running_digest, sizeof(entry->running_digest), "%s", digest);
    memcpy(&entry->running, &parsed.facts, sizeof(parsed.facts));
    memcpy(&entry->running_s3, &parsed.storage.s3, sizeof(parsed.storage.s3));
    explicit_bzero(&parsed, sizeof(parsed));
    combine(entry);
    return changed;
}

int facts_s3(const struct facts *facts, const char *path, struct s3_config *ret_s3)
{
    const struct facts_entry *entry = facts_find(facts, path);

    if (!entry)
        return -ENOENT;
    const struct registry_facts *active = entry->has_running ? &entry->running : &entry->facts;
    if (!active->is_accessible || active->bucket[0] == '\0')
        return -ENOENT;
    *ret_s3 = entry->has_running ? entry->running_s3 : entry->s3;
    return 0;
}

static bool is_used(const struct settings *settings, const char *path)
{
    for (size_t at = 0; at < settings->registry_count; at++)
        if (strcmp(settings->registries[at].params.config, path) == 0)
            return true;
    return false;
}

void facts_keep(struct facts *facts, const struct settings *settings)
{
    for (size_t at = 0; at < FACTS_MAX; at++)
        if (facts->entries[at].path[0] != '\0' && !is_used(settings, facts->entries[at].path))
            memset(&facts->entries[at], 0, sizeof(facts->entries[at]));
}

const struct facts_entry *facts_find(const struct facts *facts, const char *path)
{
    for (size_t at = 0; at < FACTS_MAX; at++)
        if (facts->entries[at].path[0] != '\0' && strcmp(facts->entries[at].path, path) == 0)
            return &facts->entries[at];
    return NULL;
}
