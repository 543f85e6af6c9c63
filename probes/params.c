/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/params.h"

#include <string.h>

#include "base/macro.h"

#define PLACE(name) offsetof(struct probe_params, name)
#define VALUE(name)                                                                                \
    {                                                                                              \
        PLACE(name), sizeof(((struct probe_params *)0)->name)                                      \
    }

/* Up to their NUL. */
static const size_t texts[] = {
    PLACE(name),
    PLACE(url),
    PLACE(read),
    PLACE(debug_url),
    PLACE(wanted.header),
    PLACE(wanted.body),
    PLACE(wanted.json),
    PLACE(wanted.json_value),
    PLACE(host),
    PLACE(bucket.name),
    PLACE(bucket.region),
    PLACE(bucket.read_key),
    PLACE(bucket.write_key),
    PLACE(credentials),
    PLACE(keys_of),
    PLACE(ca_file),
    PLACE(cert_file),
    PLACE(key_file),
    PLACE(server_name),
    PLACE(depends),
};

static const struct {
    size_t offset, size_bytes;
} values[] = {
    VALUE(type),
    VALUE(scope),
    VALUE(check),
    VALUE(method),
    VALUE(pull),
    VALUE(tls_verify),
    VALUE(adds_ca),
    VALUE(interval_ns),
    VALUE(timeout_ns),
    VALUE(rise),
    VALUE(fall),
    VALUE(file.max_age_ns),
    VALUE(file.mount),
    VALUE(file.room),
    VALUE(status_count),
    VALUE(components_bytes),
    VALUE(arguments_bytes),
};

bool probe_params_are_equal(const struct probe_params *a, const struct probe_params *b)
{
    const char *const left = (const char *)a, *const right = (const char *)b;

    for (size_t at = 0; at < ARRAY_SIZE(texts); at++)
        if (strcmp(left + texts[at], right + texts[at]) != 0)
            return false;
    for (size_t at = 0; at < ARRAY_SIZE(values); at++)
        if (memcmp(left + values[at].offset, right + values[at].offset, values[at].size_bytes) != 0)
            return false;
    return memcmp(a->status, b->status, a->status_count * sizeof(a->status[0])) == 0 &&
           memcmp(a->components, b->components, a->components_bytes) == 0 &&
           memcmp(a->arguments, b->arguments, a->arguments_bytes) == 0;
}

bool probe_params_are_storage(const struct probe_params *params)
{
    return params->type == PROBE_TYPE_MINIO || params->type == PROBE_TYPE_S3 ||
           (params->type == PROBE_TYPE_FILE && params->file.room);
}

const char *probe_params_type_name(enum probe_type type)
{
    static const char *const names[PROBE_TYPES] = {
        [PROBE_TYPE_EXEC] = "exec",     [PROBE_TYPE_FILE] = "file",
        [PROBE_TYPE_HARBOR] = "harbor", [PROBE_TYPE_HTTP] = "http",
        [PROBE_TYPE_MINIO] = "minio",   [PROBE_TYPE_PING] = "ping",
        [PROBE_TYPE_REDIS] = "redis",   [PROBE_TYPE_REGISTRY] = "registry",
        [PROBE_TYPE_S3] = "s3",         [PROBE_TYPE_TCP] = "tcp",
    };

    return (unsigned)type < PROBE_TYPES ? names[type] : "unknown";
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
