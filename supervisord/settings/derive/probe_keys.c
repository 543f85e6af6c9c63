/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/derive.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"

#define DEFAULT_PROBE_INTERVAL_NS       NS_PER_S
#define DEFAULT_PROBE_TIMEOUT_NS        (500 * NS_PER_MS)
#define REGISTRY_PROBE_TIMEOUT_NS       (2 * NS_PER_S)
#define MINIO_CLUSTER_PROBE_INTERVAL_NS (15 * NS_PER_S)
#define MINIO_CLUSTER_PROBE_TIMEOUT_NS  (12 * NS_PER_S)
#define HARBOR_PROBE_INTERVAL_NS        (5 * NS_PER_S)
#define S3_PROBE_INTERVAL_NS            (10 * NS_PER_S)
#define S3_PROBE_TIMEOUT_NS             (5 * NS_PER_S)
#define DEFAULT_HTTP_STATUS_MIN         200
#define DEFAULT_HTTP_STATUS_MAX         399

/*
 * Returns true for MinIO's cluster health checks, which respond only after all MinIO nodes have
 * replied, or after 10 s.
 */
static bool is_minio_cluster_check(const struct probe_params *probe)
{
    return probe->type == PROBE_TYPE_MINIO && probe->minio_check != PROBE_MINIO_CHECK_LIVE &&
           probe->minio_check != PROBE_MINIO_CHECK_READY;
}

static void set_default_http_status(struct derive_context *derive, struct probe_params *probe)
{
    if (derive_is_field_set(derive, probe->status_ranges))
        return;
    probe->status_range_count = 1;
    probe->status_ranges[0] =
        (struct probe_status_range){DEFAULT_HTTP_STATUS_MIN, DEFAULT_HTTP_STATUS_MAX};
    derive_record_origin(derive, probe, "status", NULL);
}

static void set_default_region(struct derive_context *derive, struct probe_params *probe)
{
    if (derive_is_field_set(derive, probe->bucket.region))
        return;
    snprintf(probe->bucket.region, sizeof(probe->bucket.region), "us-east-1");
    derive_record_origin(derive, probe, "region", NULL);
}

static int64_t default_interval_ns(const struct probe_params *probe)
{
    if (is_minio_cluster_check(probe))
        return MINIO_CLUSTER_PROBE_INTERVAL_NS;
    if (probe->type == PROBE_TYPE_S3)
        return S3_PROBE_INTERVAL_NS;
    return probe->type == PROBE_TYPE_HARBOR ? HARBOR_PROBE_INTERVAL_NS : DEFAULT_PROBE_INTERVAL_NS;
}

static int64_t default_timeout_ns(const struct probe_params *probe)
{
    if (is_minio_cluster_check(probe))
        return MINIO_CLUSTER_PROBE_TIMEOUT_NS;
    if (probe->type == PROBE_TYPE_S3)
        return S3_PROBE_TIMEOUT_NS;
    return probe->type == PROBE_TYPE_HARBOR || probe->type == PROBE_TYPE_REGISTRY
               ? REGISTRY_PROBE_TIMEOUT_NS
               : DEFAULT_PROBE_TIMEOUT_NS;
}

static void set_default_interval_and_timeout(struct derive_context *derive,
                                             struct probe_params *probe)
{
    if (!derive_is_field_set(derive, &probe->interval_ns)) {
        probe->interval_ns = default_interval_ns(probe);
        derive_record_origin(derive, probe, "interval", NULL);
    }
    if (!derive_is_field_set(derive, &probe->timeout_ns)) {
        probe->timeout_ns = default_timeout_ns(probe);
        derive_record_origin(derive, probe, "timeout", NULL);
    }
}

/*
 * A secret file that is malformed or readable by others is an error. A missing one is a warning,
 * because it may appear later.
 */
static void check_credentials(struct derive_context *derive, const struct probe_params *probe)
{
    const struct settings_host_ops *host = derive->host;
    struct err err;

    if (probe->credential_name[0] == '\0' || !host->check_credential_file)
        return;
    const int r = host->check_credential_file(host->owner, probe->credential_name, &err);
    if (r == 0)
        return;
    const bool is_error = r == -EPERM || r == -EINVAL;
    struct diagnostics *list = is_error ? derive->reporter.errors : derive->reporter.warnings;
    settings_report_field(&derive->reporter, list, probe->credential_name, "%s", err.text);
}

/*
 * Warns about unreadable TLS files of a probe. This is not an error, because a file may become
 * readable later.
 */
static void check_tls_files(struct derive_context *derive, const struct probe_params *probe)
{
    const char *const paths[] = {probe->ca_file, probe->cert_file, probe->key_file};
    const struct settings_host_ops *host = derive->host;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        if (!host->check_file_readable || paths[i][0] == '\0' ||
            host->check_file_readable(host->owner, paths[i], &err) == 0)
            continue;
        derive_warn(derive, paths[i], "%s", err.text);
    }
}

void derive_probe_keys_set_defaults(struct derive_context *derive, struct probe_params *probe)
{
    /* The URL cannot be validated if the type was rejected. */
    if (!derive_is_field_set(derive, &probe->type))
        memset(probe->url, 0, sizeof(probe->url));
    /* The default of `check`, "live", is stored as 0, so only its origin needs to be recorded. */
    if (probe->type == PROBE_TYPE_MINIO && !derive_is_field_set(derive, &probe->minio_check))
        derive_record_origin(derive, probe, "check", NULL);
    if (probe->type == PROBE_TYPE_REGISTRY &&
        !derive_is_field_set(derive, probe->image_reference)) {
        snprintf(probe->image_reference, sizeof(probe->image_reference), "regha/any:latest");
        derive_record_origin(derive, probe, "read", NULL);
    }
    if (probe->type == PROBE_TYPE_HTTP)
        set_default_http_status(derive, probe);
    if (probe->type == PROBE_TYPE_S3)
        set_default_region(derive, probe);
    check_credentials(derive, probe);
    check_tls_files(derive, probe);
    if (!derive_is_field_set(derive, &probe->failure_scope)) {
        probe->failure_scope = is_minio_cluster_check(probe) || probe->type == PROBE_TYPE_S3
                                   ? PROBE_FAILURE_SCOPE_SHARED
                                   : PROBE_FAILURE_SCOPE_LOCAL;
        derive_record_origin(derive, probe, "scope", NULL);
    }
    set_default_interval_and_timeout(derive, probe);
}
