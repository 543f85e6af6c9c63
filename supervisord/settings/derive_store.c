/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The probes that use a registry's storage as the registry does: its bucket, or its folder. */
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "supervisord/settings/derive.h"

#define TREE "docker/registry/v2/"
/* The object that the registry itself looks for when it is asked for regha/any:latest. */
#define READ_KEY TREE "repositories/regha/any/_manifests/tags/latest/current/link"
/* Beside "blobs" and "repositories", which are all that a registry reads there. */
#define WRITE_KEY TREE "regha/write"

#define READ_TIMEOUT_NS   (2 * NS_PER_S) /* as long as a read from the registry may take */
#define WRITE_INTERVAL_NS (5 * NS_PER_S)

static const char as_registry[] = "the registry's configuration";
static const char write_interval[] = "how soon it is told that pushes fail";
static const char read_timeout[] = "what a read from the registry may take";

/* Amazon's own store has a name in each region. */
static bool write_url(const struct registry_facts *facts, char url[PROBE_URL_BYTES])
{
    const bool is_china = strncmp(facts->region, "cn-", 3) == 0;
    struct url parsed;

    if (facts->endpoint[0] == '\0')
        snprintf(url, PROBE_URL_BYTES, "https://s3.%.64s.amazonaws.com%s", facts->region,
                 is_china ? ".cn" : "");
    else
        snprintf(url, PROBE_URL_BYTES, "%.*s", PROBE_URL_BYTES - 1, facts->endpoint);
    return url_parse(url, &parsed) == URL_OK && parsed.scheme[0] == 'h';
}

/* "" and "/" are the bucket itself; other folders end without a slash. */
static bool write_key(const char *root, const char *key, char text[PROBE_VALUE_BYTES])
{
    const char *begin = root + strspn(root, "/");
    size_t root_bytes = strlen(begin);

    while (root_bytes > 0 && begin[root_bytes - 1] == '/')
        root_bytes--;
    const int length = snprintf(text, PROBE_VALUE_BYTES, "%.*s%s%s", (int)root_bytes, begin,
                                root_bytes > 0 ? "/" : "", key);
    return length > 0 && length < PROBE_VALUE_BYTES;
}

/* Another registry may store there, too. */
static const struct probe_params *find_same(const struct derive *derive,
                                            const struct probe_params *probe)
{
    for (size_t at = 0; at < derive->settings->probe_count; at++) {
        const struct probe_params *other = &derive->settings->probes[at];

        if (other->type == probe->type && strcmp(other->url, probe->url) == 0 &&
            strcmp(other->bucket.name, probe->bucket.name) == 0)
            return other;
    }
    return NULL;
}

static void note_store(struct derive *derive, const struct probe_params *added)
{
    static const char *const names[] = {"bucket", "region", "read_key", "keys_of"};

    for (size_t at = 0; at < ARRAY_SIZE(names); at++)
        derive_note(derive, added, names[at], as_registry);
    if (added->bucket.write_key[0])
        derive_note(derive, added, "write_key", as_registry);
}

/* A value that is not written yet gets its default later. */
static bool is_sound(const struct probe_params *probe)
{
    struct probe_params whole = *probe;

    whole.interval_ns = whole.timeout_ns = NS_PER_S;
    whole.rise = whole.fall = 1;
    return probe_request_validate(&whole) == NULL;
}

/* Distribution 3 needs no region with an endpoint, but the probe's key must have a valid value. */
static bool is_region_name(const char *region)
{
    return region[0] != '\0' && strcmp(region, REGISTRY_STORAGE_NULL) != 0;
}

static bool make_bucket(const struct settings_registry *registry,
                        const struct registry_facts *facts, struct probe_params *ret_probe)
{
    struct probe_params probe = {.name = DERIVE_BUCKET,
                                 .type = PROBE_TYPE_S3,
                                 .scope = PROBE_SCOPE_SHARED,
                                 .tls_verify = facts->endpoint_verify,
                                 .timeout_ns = READ_TIMEOUT_NS};

    snprintf(probe.bucket.name, sizeof(probe.bucket.name), "%s", facts->bucket);
    snprintf(probe.bucket.region, sizeof(probe.bucket.region), "%.*s",
             (int)sizeof(probe.bucket.region) - 1,
             is_region_name(facts->region) ? facts->region : "us-east-1");
    snprintf(probe.keys_of, sizeof(probe.keys_of), "%s", registry->params.config);
    if (!facts->is_accessible || !write_url(facts, probe.url) ||
        !write_key(facts->root, READ_KEY, probe.bucket.read_key) || !is_sound(&probe))
        return false;
    *ret_probe = probe;
    return true;
}

/* Writes are asked for in a probe of their own, which only the node with the registry runs. */
static void add_writer(struct derive *derive, const struct settings_registry *registry,
                       const struct registry_facts *facts, const struct probe_params *reader)
{
    struct probe_params probe = *reader;

    if (facts->readonly || !write_key(facts->root, WRITE_KEY, probe.bucket.write_key))
        return;
    snprintf(probe.name, sizeof(probe.name), DERIVE_BUCKET_WRITE);
    probe.timeout_ns = 0;
    probe.interval_ns = WRITE_INTERVAL_NS;
    const struct probe_params *added = derive_probes_bring(derive, registry, &probe);
    note_store(derive, added);
    derive_note(derive, added, "interval", write_interval);
}

/* A CA file that only the registry can read must not make the storage look down. */
static bool can_verify(struct derive *derive, const struct settings_registry *registry,
                       const struct registry_facts *facts)
{
    const struct settings_host *host = derive->host;
    struct err err;

    if (facts->ca_file[0] == '\0' || !facts->endpoint_verify || !host->find_file ||
        strncmp(facts->endpoint, "http://", strlen("http://")) == 0 ||
        host->find_file(host->owner, facts->ca_file, &err) == 0)
        return true;
    derive_warn(derive, registry->params.config, "bucket %s is not probed: CA file %s",
                facts->bucket, err.text);
    return false;
}

static const char *add_bucket(struct derive *derive, const struct settings_registry *registry,
                              const struct registry_facts *facts)
{
    struct probe_params probe;

    if (!make_bucket(registry, facts, &probe) || !can_verify(derive, registry, facts))
        return "";
    const struct probe_params *same = find_same(derive, &probe);
    if (same)
        return same->name;
    const struct probe_params *added = derive_probes_bring(derive, registry, &probe);
    note_store(derive, added);
    derive_note(derive, added, "timeout", read_timeout);
    add_writer(derive, registry, facts, &probe);
    return added->name;
}

static const char *add_folder(struct derive *derive, const struct settings_registry *registry,
                              const struct registry_facts *facts)
{
    struct probe_params probe = {.type = PROBE_TYPE_FILE,
                                 .scope = PROBE_SCOPE_SHARED,
                                 .tls_verify = true,
                                 .file.require_space = true,
                                 .timeout_ns = READ_TIMEOUT_NS,
                                 .interval_ns = WRITE_INTERVAL_NS,
                                 .name = DERIVE_FOLDER};

    const int length = snprintf(probe.url, sizeof(probe.url), "file://%s", facts->root);
    if (!facts->is_accessible || length >= (int)sizeof(probe.url) || !is_sound(&probe))
        return "";
    const struct probe_params *same = find_same(derive, &probe);
    if (same)
        return same->name;
    const struct probe_params *added = derive_probes_bring(derive, registry, &probe);
    derive_note(derive, added, "room", "what a push needs");
    derive_note(derive, added, "timeout", read_timeout);
    derive_note(derive, added, "interval", write_interval);
    return added->name;
}

/* With a probe of a bucket in the file the operator has chosen how it is watched. */
static bool is_bucket_written(const struct derive *derive)
{
    for (size_t at = 0; at < derive->written_probes; at++)
        if (derive->settings->probes[at].type == PROBE_TYPE_S3)
            return true;
    return false;
}

const char *derive_store_add(struct derive *derive, const struct settings_registry *registry,
                             const struct registry_facts *facts)
{
    if (is_bucket_written(derive))
        return "";
    if (strncmp(facts->storage, "s3", 2) == 0)
        return add_bucket(derive, registry, facts);
    return strcmp(facts->storage, "filesystem") == 0 ? add_folder(derive, registry, facts) : "";
}
