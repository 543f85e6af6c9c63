/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/params.h"

#include <string.h>

#include "base/macro.h"

#define OFFSET(name) offsetof(struct probe_params, name)
#define SCALAR(name)                                                                               \
    {                                                                                              \
        OFFSET(name), sizeof(((struct probe_params *)0)->name)                                     \
    }

/* Offsets of the string members, which are compared up to their NUL. */
static const size_t string_offsets[] = {
    OFFSET(name),
    OFFSET(url),
    OFFSET(read),
    OFFSET(debug_url),
    OFFSET(expected.header),
    OFFSET(expected.body),
    OFFSET(expected.json),
    OFFSET(expected.json_value),
    OFFSET(host),
    OFFSET(bucket.name),
    OFFSET(bucket.region),
    OFFSET(bucket.read_key),
    OFFSET(bucket.write_key),
    OFFSET(credentials),
    OFFSET(registry_config_path),
    OFFSET(ca_file),
    OFFSET(cert_file),
    OFFSET(key_file),
    OFFSET(server_name),
    OFFSET(depends),
};

static const struct {
    size_t offset, size_bytes;
} scalar_members[] = {
    SCALAR(type),
    SCALAR(scope),
    SCALAR(check),
    SCALAR(method),
    SCALAR(pull),
    SCALAR(tls_verify),
    SCALAR(adds_ca),
    SCALAR(interval_ns),
    SCALAR(timeout_ns),
    SCALAR(rise),
    SCALAR(fall),
    SCALAR(file.max_age_ns),
    SCALAR(file.require_mount),
    SCALAR(file.require_space),
    SCALAR(status_count),
    SCALAR(components_bytes),
    SCALAR(arguments_bytes),
};

bool probe_params_are_equal(const struct probe_params *a, const struct probe_params *b)
{
    const char *const left = (const char *)a, *const right = (const char *)b;

    for (size_t i = 0; i < ARRAY_SIZE(string_offsets); i++)
        if (strcmp(left + string_offsets[i], right + string_offsets[i]) != 0)
            return false;
    for (size_t i = 0; i < ARRAY_SIZE(scalar_members); i++)
        if (memcmp(left + scalar_members[i].offset, right + scalar_members[i].offset,
                   scalar_members[i].size_bytes) != 0)
            return false;
    return memcmp(a->status, b->status, a->status_count * sizeof(a->status[0])) == 0 &&
           memcmp(a->components, b->components, a->components_bytes) == 0 &&
           memcmp(a->arguments, b->arguments, a->arguments_bytes) == 0;
}

bool probe_params_is_storage_probe(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_MINIO || params->type == PROBE_TYPE_S3 ||
           (params->type == PROBE_TYPE_FILE && params->file.require_space);
}

const char *probe_params_type_name(enum probe_type type)
{
    static const char *const names[PROBE_TYPE_COUNT] = {
        [PROBE_TYPE_EXEC] = "exec",     [PROBE_TYPE_FILE] = "file",
        [PROBE_TYPE_HARBOR] = "harbor", [PROBE_TYPE_HTTP] = "http",
        [PROBE_TYPE_MINIO] = "minio",   [PROBE_TYPE_PING] = "ping",
        [PROBE_TYPE_REDIS] = "redis",   [PROBE_TYPE_REGISTRY] = "registry",
        [PROBE_TYPE_S3] = "s3",         [PROBE_TYPE_TCP] = "tcp",
    };

    return (unsigned)type < PROBE_TYPE_COUNT ? names[type] : "unknown";
}

const char *probe_params_scope_name(enum probe_scope scope)
{
    switch (scope) {
    case PROBE_SCOPE_LOCAL:
        return "local";
    case PROBE_SCOPE_SHARED:
        return "shared";
    }
    return "unknown";
}
