/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/strbuf.h"
#include "supervisord/settings/derive/defaults.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"

#define DEFAULT_PROBE_INTERVAL_NS       NS_PER_S
#define DEFAULT_PROBE_TIMEOUT_NS        (500 * NS_PER_MS)
#define REGISTRY_PROBE_TIMEOUT_NS       (2 * NS_PER_S)
#define MINIO_CLUSTER_PROBE_INTERVAL_NS (15 * NS_PER_S)
#define MINIO_CLUSTER_PROBE_TIMEOUT_NS  (12 * NS_PER_S)
#define HEALTH_API_PROBE_INTERVAL_NS    (5 * NS_PER_S)
#define S3_PROBE_INTERVAL_NS            (10 * NS_PER_S)
#define S3_PROBE_TIMEOUT_NS             (5 * NS_PER_S)
#define DEFAULT_HTTP_STATUS_MIN         200
#define DEFAULT_HTTP_STATUS_MAX         399

static void set_default_http_status(struct defaults_context *defaults, struct probe_params *probe)
{
    if (defaults_is_field_set(defaults, probe->status_ranges))
        return;
    probe->status_range_count = 1;
    probe->status_ranges[0] =
        (struct probe_status_range){DEFAULT_HTTP_STATUS_MIN, DEFAULT_HTTP_STATUS_MAX};
    defaults_record_origin(defaults, probe, "status", NULL);
}

static void set_default_region(struct defaults_context *defaults, struct probe_params *probe)
{
    if (defaults_is_field_set(defaults, probe->bucket.region))
        return;
    snprintf(probe->bucket.region, sizeof(probe->bucket.region), "us-east-1");
    defaults_record_origin(defaults, probe, "region", NULL);
}

static int64_t default_interval_ns(const struct probe_params *probe)
{
    if (probe_params_is_minio_cluster_check(probe))
        return MINIO_CLUSTER_PROBE_INTERVAL_NS;
    if (probe->type == PROBE_TYPE_S3)
        return S3_PROBE_INTERVAL_NS;
    return probe->type == PROBE_TYPE_HARBOR || probe->type == PROBE_TYPE_GARAGE
               ? HEALTH_API_PROBE_INTERVAL_NS
               : DEFAULT_PROBE_INTERVAL_NS;
}

static int64_t default_timeout_ns(const struct probe_params *probe)
{
    if (probe_params_is_minio_cluster_check(probe))
        return MINIO_CLUSTER_PROBE_TIMEOUT_NS;
    if (probe->type == PROBE_TYPE_S3)
        return S3_PROBE_TIMEOUT_NS;
    return probe->type == PROBE_TYPE_HARBOR || probe->type == PROBE_TYPE_GARAGE ||
                   probe->type == PROBE_TYPE_REGISTRY
               ? REGISTRY_PROBE_TIMEOUT_NS
               : DEFAULT_PROBE_TIMEOUT_NS;
}

static void set_default_interval_and_timeout(struct defaults_context *defaults,
                                             struct probe_params *probe)
{
    if (!defaults_is_field_set(defaults, &probe->interval_ns)) {
        probe->interval_ns = default_interval_ns(probe);
        defaults_record_origin(defaults, probe, "interval", NULL);
    }
    if (!defaults_is_field_set(defaults, &probe->timeout_ns)) {
        probe->timeout_ns = default_timeout_ns(probe);
        defaults_record_origin(defaults, probe, "timeout", NULL);
    }
}

/*
 * A secret file that is malformed or readable by others is an error. A missing one is a warning,
 * because it may appear later.
 */
static void check_credentials(struct defaults_context *defaults, const struct probe_params *probe)
{
    const struct settings_host_ops *host = defaults->host;
    struct err err;

    if (probe->credential_name[0] == '\0' || !host->check_credential_file)
        return;
    const int r = host->check_credential_file(host->owner, probe->credential_name, &err);
    if (r == 0)
        return;
    const bool is_error = r == -EPERM || r == -EINVAL;
    struct diagnostics *diagnostics =
        is_error ? defaults->reporter.errors : defaults->reporter.warnings;
    settings_report_field_problem(&defaults->reporter, diagnostics, probe->credential_name, "%s",
                                  err.text);
}

/*
 * Warns about unreadable TLS files of a probe. This is not an error, because a file may become
 * readable later.
 */
static void check_tls_files(struct defaults_context *defaults, const struct probe_params *probe)
{
    const char *const paths[] = {probe->ca_file, probe->cert_file, probe->key_file};
    const struct settings_host_ops *host = defaults->host;
    struct err err;

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        if (!host->check_file_readable || paths[i][0] == '\0' ||
            host->check_file_readable(host->owner, paths[i], &err) == 0)
            continue;
        report_config_warning(defaults, paths[i], "%s", err.text);
    }
}

void settings_probe_keys_fill_defaults(struct defaults_context *defaults,
                                       struct probe_params *probe)
{
    const struct settings *settings = defaults->settings;

    /* The URL cannot be validated if the type was rejected. */
    if (!defaults_is_field_set(defaults, &probe->type))
        memset(probe->url, 0, sizeof(probe->url));
    /* The default of `check`, "live", is stored as 0, so only its origin needs to be recorded. */
    if (probe->type == PROBE_TYPE_MINIO && !defaults_is_field_set(defaults, &probe->minio_check))
        defaults_record_origin(defaults, probe, "check", NULL);
    if (probe->type == PROBE_TYPE_REGISTRY &&
        !defaults_is_field_set(defaults, probe->image_reference)) {
        snprintf(probe->image_reference, sizeof(probe->image_reference), "regha/any:latest");
        defaults_record_origin(defaults, probe, "read", NULL);
    }
    if (probe->type == PROBE_TYPE_HTTP)
        set_default_http_status(defaults, probe);
    if (probe->type == PROBE_TYPE_S3)
        set_default_region(defaults, probe);
    if (probe->registry_config_path[0] != '\0' && settings->self_index != SETTINGS_NO_NODE)
        memcpy(probe->bucket.writer_name, settings->nodes[settings->self_index].name,
               sizeof(probe->bucket.writer_name));
    /* The name decides, so that the output of `reghad -t --dump` defines the same probe. */
    probe->rests_when_idle = probe->registry_config_path[0] != '\0' &&
                             string_has_prefix(probe->name, BUCKET_WRITE_PROBE_NAME);
    check_credentials(defaults, probe);
    check_tls_files(defaults, probe);
    if (!defaults_is_field_set(defaults, &probe->failure_scope)) {
        probe->failure_scope =
            probe_params_is_minio_cluster_check(probe) || probe->type == PROBE_TYPE_S3
                ? PROBE_FAILURE_SCOPE_SHARED
                : PROBE_FAILURE_SCOPE_LOCAL;
        defaults_record_origin(defaults, probe, "scope", NULL);
    }
    set_default_interval_and_timeout(defaults, probe);
}
