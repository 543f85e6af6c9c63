/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Generates the probes that access a registry's storage, a bucket or a directory, in the same way
 * as the registry.
 */
#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/settings/derive/defaults.h"

#define REGISTRY_OBJECT_KEY_PREFIX "docker/registry/v2/"
/*
 * The S3 object that the registry itself reads when asked for regha/any:latest, the image that its
 * default probe requests.
 */
#define READ_PROBE_OBJECT_KEY                                                                      \
    REGISTRY_OBJECT_KEY_PREFIX "repositories/regha/any/_manifests/tags/latest/current/link"
/*
 * The S3 object for the write probe. It is outside "blobs" and "repositories", the only subtrees
 * that a registry reads.
 */
#define WRITE_PROBE_OBJECT_KEY REGISTRY_OBJECT_KEY_PREFIX "regha/write"

#define READ_PROBE_TIMEOUT_NS   (2 * NS_PER_S) /* Equal to the default timeout of a registry probe. */
#define WRITE_PROBE_INTERVAL_NS (5 * NS_PER_S)

static const char config_origin_description[] = "the registry's config.yml";
static const char write_interval_rationale[] =
    "the default for write probes, which detects failing pushes quickly";
static const char read_timeout_rationale[] = "the timeout of the registry's read probe";

/*
 * Formats the URL of the S3 endpoint. If config.yml sets none, uses the regional host name of
 * Amazon S3.
 */
static bool format_storage_url(const struct registry_config_info *info, char url[PROBE_URL_BYTES])
{
    const bool is_aws_china_region = strncmp(info->region, "cn-", 3) == 0;
    struct url parsed_url;

    const int r = info->s3_url[0] == '\0'
                      ? strbuf_format_exact(url, PROBE_URL_BYTES, "https://s3.%s.amazonaws.com%s",
                                            info->region, is_aws_china_region ? ".cn" : "")
                      : strbuf_format_exact(url, PROBE_URL_BYTES, "%s", info->s3_url);
    return r == 0 && url_parse(url, &parsed_url) == URL_OK && parsed_url.scheme[0] == 'h';
}

static bool format_directory_url(const struct registry_config_info *info, char url[PROBE_URL_BYTES])
{
    return strbuf_format_exact(url, PROBE_URL_BYTES, "file://%s", info->root_directory) == 0;
}

/* Joins `root` and `key` with a single slash. A root of "" or "/" means the top of the bucket. */
static bool format_object_key(const char *root, const char *key, char text[PROBE_PARAM_VALUE_BYTES])
{
    const char *root_start = root + strspn(root, "/");
    size_t root_bytes = strlen(root_start);

    while (root_bytes > 0 && root_start[root_bytes - 1] == '/')
        root_bytes--;
    return strbuf_format_exact(text, PROBE_PARAM_VALUE_BYTES, "%.*s%s%s", (int)root_bytes,
                               root_start, root_bytes > 0 ? "/" : "", key) == 0;
}

/* Another registry may use the same storage, so an equivalent probe may already exist. */
static const struct probe_params *find_equivalent_probe(const struct defaults_context *defaults,
                                                        const struct probe_params *probe)
{
    for (size_t i = 0; i < defaults->settings->probe_count; i++) {
        const struct probe_params *other = &defaults->settings->probes[i];

        if (other->type == probe->type && strcmp(other->url, probe->url) == 0 &&
            strcmp(other->bucket.name, probe->bucket.name) == 0)
            return other;
    }
    return NULL;
}

static void record_bucket_origins(struct defaults_context *defaults,
                                  const struct probe_params *added_probe)
{
    static const char *const names[] = {"bucket", "region", "read_key", "keys_of"};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        defaults_record_origin(defaults, added_probe, names[i], config_origin_description);
    if (added_probe->bucket.write_key[0])
        defaults_record_origin(defaults, added_probe, "write_key", config_origin_description);
}

/* Validates the probe's settings, using dummy values for those that get their defaults later. */
static bool is_valid_probe(const struct probe_params *probe)
{
    struct probe_params completed_probe = *probe;

    completed_probe.interval_ns = completed_probe.timeout_ns = NS_PER_S;
    completed_probe.rise = completed_probe.fall = 1;
    return probe_request_validate_params(&completed_probe) == NULL;
}

/*
 * Returns true if config.yml sets a region. Distribution 3 needs none with a custom endpoint, but
 * the S3 probe always needs one.
 */
static bool is_region_set(const char *region)
{
    return region[0] != '\0' && strcmp(region, REGISTRY_STORAGE_GO_NIL_STRING) != 0;
}

static bool make_bucket_probe(struct defaults_context *defaults,
                              const struct settings_registry *registry,
                              const struct registry_config_info *info,
                              struct probe_params *ret_probe)
{
    struct probe_params probe = {.name = BUCKET_READ_PROBE_NAME,
                                 .type = PROBE_TYPE_S3,
                                 .failure_scope = PROBE_FAILURE_SCOPE_SHARED,
                                 .tls_verify = info->s3_tls_verify,
                                 .timeout_ns = READ_PROBE_TIMEOUT_NS};

    snprintf(probe.bucket.name, sizeof(probe.bucket.name), "%s", info->bucket);
    if (strbuf_format_exact(probe.bucket.region, sizeof(probe.bucket.region), "%s",
                            is_region_set(info->region) ? info->region : "us-east-1") < 0) {
        report_config_warning(defaults, registry->params.config_path,
                              "bucket %s is not probed: the region has more than %zu characters",
                              info->bucket, sizeof(probe.bucket.region) - 1);
        return false;
    }
    snprintf(probe.registry_config_path, sizeof(probe.registry_config_path), "%s",
             registry->params.config_path);
    if (!info->is_storage_accessible || !format_storage_url(info, probe.url) ||
        !format_object_key(info->root_directory, READ_PROBE_OBJECT_KEY, probe.bucket.read_key) ||
        !is_valid_probe(&probe))
        return false;
    *ret_probe = probe;
    return true;
}

/*
 * Adds a separate probe that tests writes to the bucket. This probe runs only on a node where the
 * registry is running.
 */
static void add_write_probe(struct defaults_context *defaults,
                            const struct settings_registry *registry,
                            const struct registry_config_info *info,
                            const struct probe_params *read_probe)
{
    struct probe_params probe = *read_probe;

    if (info->readonly ||
        !format_object_key(info->root_directory, WRITE_PROBE_OBJECT_KEY, probe.bucket.write_key))
        return;
    snprintf(probe.name, sizeof(probe.name), BUCKET_WRITE_PROBE_NAME);
    probe.timeout_ns = 0;
    probe.interval_ns = WRITE_PROBE_INTERVAL_NS;
    const struct probe_params *added_probe =
        settings_probes_add_for_registry(defaults, registry, &probe);
    record_bucket_origins(defaults, added_probe);
    defaults_record_origin(defaults, added_probe, "interval", write_interval_rationale);
}

/*
 * Returns false, with a warning, if regha cannot read the CA file for S3. The bucket is then not
 * probed, because the probe would wrongly report it as down.
 */
static bool can_verify_certificate(struct defaults_context *defaults,
                                   const struct settings_registry *registry,
                                   const struct registry_config_info *info)
{
    const struct settings_host_ops *host = defaults->host;
    struct err err;

    if (info->ca_file[0] == '\0' || !info->s3_tls_verify || !host->check_file_readable ||
        strncmp(info->s3_url, "http://", strlen("http://")) == 0 ||
        host->check_file_readable(host->owner, info->ca_file, &err) == 0)
        return true;
    report_config_warning(defaults, registry->params.config_path,
                          "bucket %s is not probed: CA file %s", info->bucket, err.text);
    return false;
}

static const char *add_bucket_probes(struct defaults_context *defaults,
                                     const struct settings_registry *registry,
                                     const struct registry_config_info *info)
{
    struct probe_params probe;

    if (!make_bucket_probe(defaults, registry, info, &probe) ||
        !can_verify_certificate(defaults, registry, info))
        return "";
    const struct probe_params *existing_probe = find_equivalent_probe(defaults, &probe);
    if (existing_probe)
        return existing_probe->name;
    const struct probe_params *added_probe =
        settings_probes_add_for_registry(defaults, registry, &probe);
    record_bucket_origins(defaults, added_probe);
    defaults_record_origin(defaults, added_probe, "timeout", read_timeout_rationale);
    add_write_probe(defaults, registry, info, &probe);
    return added_probe->name;
}

static const char *add_dir_probe(struct defaults_context *defaults,
                                 const struct settings_registry *registry,
                                 const struct registry_config_info *info)
{
    struct probe_params probe = {.type = PROBE_TYPE_FILE,
                                 .failure_scope = PROBE_FAILURE_SCOPE_SHARED,
                                 .tls_verify = true,
                                 .file.require_free_space = true,
                                 .timeout_ns = READ_PROBE_TIMEOUT_NS,
                                 .interval_ns = WRITE_PROBE_INTERVAL_NS,
                                 .name = STORAGE_DIR_PROBE_NAME};

    if (!info->is_storage_accessible || !format_directory_url(info, probe.url) ||
        !is_valid_probe(&probe))
        return "";
    const struct probe_params *existing_probe = find_equivalent_probe(defaults, &probe);
    if (existing_probe)
        return existing_probe->name;
    const struct probe_params *added_probe =
        settings_probes_add_for_registry(defaults, registry, &probe);
    defaults_record_origin(defaults, added_probe, "room",
                           "the default for a storage directory, because pushes need free space");
    defaults_record_origin(defaults, added_probe, "timeout", read_timeout_rationale);
    defaults_record_origin(defaults, added_probe, "interval", write_interval_rationale);
    return added_probe->name;
}

const char *settings_storage_probes_generate(struct defaults_context *defaults,
                                             const struct settings_registry *registry,
                                             const struct registry_config_info *info)
{
    if (defaults_has_configured_probe(defaults, PROBE_TYPE_S3) ||
        settings_cache_is_managed(&registry->cache))
        return "";
    if (strncmp(info->storage_driver, "s3", 2) == 0)
        return add_bucket_probes(defaults, registry, info);
    return strcmp(info->storage_driver, "filesystem") == 0 ? add_dir_probe(defaults, registry, info)
                                                           : "";
}

void settings_storage_probes_link_directory(const struct defaults_context *defaults,
                                            struct settings_registry *registry,
                                            const struct registry_config_info *info)
{
    struct probe_params wanted = {.type = PROBE_TYPE_FILE};

    if (strcmp(info->storage_driver, "filesystem") != 0 || !format_directory_url(info, wanted.url))
        return;
    const struct probe_params *probe = find_equivalent_probe(defaults, &wanted);
    if (probe)
        memcpy(registry->directory_probe_name, probe->name, sizeof(registry->directory_probe_name));
}
