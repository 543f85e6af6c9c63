/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/check/probe.h"

#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/text/ascii.h"

#define PROBE_TYPE_BIT(type) (1u << PROBE_TYPE_##type)
#define FIELD_OFFSET(field)  offsetof(struct probe_params, field)
#define TLS_PROBE_TYPES_MASK                                                                       \
    (~(PROBE_TYPE_BIT(EXEC) | PROBE_TYPE_BIT(FILE) | PROBE_TYPE_BIT(PING) | PROBE_TYPE_BIT(TCP)))

/*
 * The probe types that each type-specific key applies to. A field whose first byte is 0 counts as
 * unset.
 */
static const struct {
    size_t offset;
    unsigned probe_type_mask;
    enum settings_fault fault;
} type_specific_keys[] = {
    {FIELD_OFFSET(minio_check), PROBE_TYPE_BIT(MINIO), SETTINGS_FAULT_ONLY_MINIO},
    {FIELD_OFFSET(image_reference), PROBE_TYPE_BIT(HARBOR) | PROBE_TYPE_BIT(REGISTRY),
     SETTINGS_FAULT_ONLY_HARBOR_REGISTRY},
    {FIELD_OFFSET(test_image_pull), PROBE_TYPE_BIT(REGISTRY), SETTINGS_FAULT_ONLY_REGISTRY},
    {FIELD_OFFSET(debug_url), PROBE_TYPE_BIT(REGISTRY), SETTINGS_FAULT_ONLY_REGISTRY},
    {FIELD_OFFSET(status_range_count), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(expected.header), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(expected.body_pattern), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(expected.json_pointer), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(expected.json_value), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(host_header), PROBE_TYPE_BIT(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {FIELD_OFFSET(method), PROBE_TYPE_BIT(HTTP) | PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_HTTP_S3},
    {FIELD_OFFSET(bucket.name), PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_S3},
    {FIELD_OFFSET(bucket.region), PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_S3},
    {FIELD_OFFSET(bucket.read_key), PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_S3},
    {FIELD_OFFSET(bucket.write_key), PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_S3},
    {FIELD_OFFSET(registry_config_path), PROBE_TYPE_BIT(S3), SETTINGS_FAULT_ONLY_S3},
    {FIELD_OFFSET(harbor_components), PROBE_TYPE_BIT(HARBOR), SETTINGS_FAULT_ONLY_HARBOR},
    {FIELD_OFFSET(arguments), PROBE_TYPE_BIT(EXEC), SETTINGS_FAULT_ONLY_EXEC},
    {FIELD_OFFSET(file.require_mount_point), PROBE_TYPE_BIT(FILE), SETTINGS_FAULT_ONLY_FILE},
    {FIELD_OFFSET(file.require_free_space), PROBE_TYPE_BIT(FILE), SETTINGS_FAULT_ONLY_FILE},
    {FIELD_OFFSET(credential_name),
     PROBE_TYPE_BIT(HARBOR) | PROBE_TYPE_BIT(HTTP) | PROBE_TYPE_BIT(REDIS) |
         PROBE_TYPE_BIT(REGISTRY) | PROBE_TYPE_BIT(S3),
     SETTINGS_FAULT_NO_CREDENTIALS},
    {FIELD_OFFSET(ca_file), TLS_PROBE_TYPES_MASK, SETTINGS_FAULT_NO_TLS},
    {FIELD_OFFSET(cert_file), TLS_PROBE_TYPES_MASK, SETTINGS_FAULT_NO_TLS},
    {FIELD_OFFSET(key_file), TLS_PROBE_TYPES_MASK, SETTINGS_FAULT_NO_TLS},
    {FIELD_OFFSET(server_name), TLS_PROBE_TYPES_MASK, SETTINGS_FAULT_NO_TLS},
};

enum settings_fault settings_check_probe_key_applies(const struct probe_params *probe,
                                                     size_t offset)
{
    for (size_t i = 0; i < ARRAY_SIZE(type_specific_keys); i++)
        if (type_specific_keys[i].offset == offset &&
            !(type_specific_keys[i].probe_type_mask & 1u << probe->type))
            return type_specific_keys[i].fault;
    return SETTINGS_FAULT_NONE;
}

/*
 * Returns the address of the probe's field at `offset`. For status_range_count it returns
 * status_ranges instead, because error messages look up the line in regha.conf by that address.
 */
static const void *get_field_at_offset(const struct probe_params *probe, size_t offset)
{
    return offset == FIELD_OFFSET(status_range_count) ? (const void *)probe->status_ranges
                                                      : (const char *)probe + offset;
}

static void check_keys_match_probe_type(struct settings_checker *checker,
                                        const struct probe_params *probe)
{
    for (size_t i = 0; i < ARRAY_SIZE(type_specific_keys); i++)
        if (((const char *)probe)[type_specific_keys[i].offset] != 0 &&
            !(type_specific_keys[i].probe_type_mask & 1u << probe->type))
            settings_check_add_finding(checker, type_specific_keys[i].fault,
                                       get_field_at_offset(probe, type_specific_keys[i].offset),
                                       NULL);
}

/*
 * Accepts "repository:tag" or "repository@digest" with both parts present and no character that is
 * special in a URL.
 */
static bool is_image_reference(const char *text)
{
    size_t separator = 0;

    for (size_t i = 0; text[i]; i++) {
        if (!ascii_is_alnum_or(text[i], PROBE_IMAGE_REFERENCE_PUNCTUATION) ||
            (text[i] == '.' && text[i + 1] == '.'))
            return false;
        if (text[i] == ':' || text[i] == '@')
            separator = i;
    }
    return separator > 0 && text[separator + 1] != '\0' && text[0] != '/';
}

/*
 * Returns true if the S3 bucket or object name needs no escaping, so that it is identical in the
 * URL and in the signed string.
 */
static bool is_valid_s3_name(const char *text, bool may_have_slash)
{
    for (size_t i = 0; text[i]; i++) {
        if (!ascii_is_alnum_or(text[i], PROBE_IMAGE_REFERENCE_PUNCTUATION) || text[i] == ':' ||
            text[i] == '@')
            return false;
        if (text[i] == '/' && (!may_have_slash || text[i + 1] == '/'))
            return false;
        if (text[i] == '.' && text[i + 1] == '.')
            return false;
    }
    return text[0] != '/';
}

static bool is_registry_config(const struct settings *settings, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.config_path, path) == 0)
            return true;
    return false;
}

static void check_s3_probe(struct settings_checker *checker, const struct probe_params *probe)
{
    const struct probe_bucket_params *bucket = &probe->bucket;

    if (probe->registry_config_path[0] &&
        !is_registry_config(checker->settings, probe->registry_config_path))
        settings_check_add_finding(checker, SETTINGS_FAULT_NO_CONFIG, probe->registry_config_path,
                                   NULL);
    if (bucket->name[0] == '\0' || bucket->read_key[0] == '\0' ||
        (probe->credential_name[0] == '\0' && probe->registry_config_path[0] == '\0'))
        settings_check_add_finding(checker, SETTINGS_FAULT_S3_INCOMPLETE, &probe->type, NULL);
    if (!is_valid_s3_name(bucket->name, false))
        settings_check_add_finding(checker, SETTINGS_FAULT_OBJECT_FORM, bucket->name, NULL);
    if (!is_valid_s3_name(bucket->read_key, true))
        settings_check_add_finding(checker, SETTINGS_FAULT_OBJECT_FORM, bucket->read_key, NULL);
    if (!is_valid_s3_name(bucket->write_key, true))
        settings_check_add_finding(checker, SETTINGS_FAULT_OBJECT_FORM, bucket->write_key, NULL);
    /*
     * The read and write objects must differ: a hanging write locks its object, so the read would
     * hang too.
     */
    if (bucket->write_key[0] && strcmp(bucket->read_key, bucket->write_key) == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_DUPLICATE, bucket->write_key,
                                   bucket->read_key);
}

/*
 * Accepts a field name (RFC 9110 section 5.1), optionally followed by a colon and the expected
 * value.
 */
static bool is_valid_header_pattern(const char *text)
{
    size_t name_bytes = 0;

    while (ascii_is_alnum_or(text[name_bytes], PROBE_IMAGE_REFERENCE_PUNCTUATION) &&
           text[name_bytes] != ':' && text[name_bytes] != '/' && text[name_bytes] != '@')
        name_bytes++;
    if (name_bytes == 0 || (text[name_bytes] != '\0' && text[name_bytes] != ':'))
        return false;
    return text[name_bytes] == '\0' || text[name_bytes + 1] != '\0';
}

/* Returns true if the string may appear in an HTTP request line. */
static bool is_visible_ascii(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return *text == '\0';
}

static void check_http_probe(struct settings_checker *checker, const struct probe_params *probe)
{
    const struct probe_expected_response *expected = &probe->expected;

    if (expected->header[0] && !is_valid_header_pattern(expected->header))
        settings_check_add_finding(checker, SETTINGS_FAULT_HEADER_FORM, expected->header, NULL);
    if (expected->json_pointer[0] && expected->json_pointer[0] != '/')
        settings_check_add_finding(checker, SETTINGS_FAULT_POINTER_FORM, expected->json_pointer,
                                   NULL);
    if (expected->json_value[0] && !expected->json_pointer[0])
        settings_check_add_finding(checker, SETTINGS_FAULT_VALUE_WITHOUT_JSON, expected->json_value,
                                   NULL);
    if (!is_visible_ascii(probe->host_header))
        settings_check_add_finding(checker, SETTINGS_FAULT_URL_BYTES, probe->host_header, NULL);
    if (probe->method == PROBE_METHOD_HEAD &&
        (expected->body_pattern[0] || expected->json_pointer[0]))
        settings_check_add_finding(checker, SETTINGS_FAULT_HEAD_BODY, &probe->method, NULL);
}

static void check_registry_probe(struct settings_checker *checker, const struct probe_params *probe)
{
    struct url url;

    if (probe->image_reference[0] && !is_image_reference(probe->image_reference))
        settings_check_add_finding(checker, SETTINGS_FAULT_READ_FORM, probe->image_reference, NULL);
    if (probe->debug_url[0] &&
        (!is_visible_ascii(probe->debug_url) || url_parse(probe->debug_url, &url) != URL_OK ||
         url.has_path || url.scheme[0] != 'h'))
        settings_check_add_finding(checker, SETTINGS_FAULT_DEBUG_URL, probe->debug_url, NULL);
}

static void check_tls(struct settings_checker *checker, const struct probe_params *probe)
{
    const bool is_tls =
        strncmp(probe->url, "https://", 8) == 0 || strncmp(probe->url, "rediss://", 9) == 0;

    if (probe->url[0] == '\0')
        return;
    if (!is_tls && probe->cert_file[0])
        settings_check_add_finding(checker, SETTINGS_FAULT_NOT_HTTPS, probe->cert_file, NULL);
    if (!is_tls && probe->server_name[0])
        settings_check_add_finding(checker, SETTINGS_FAULT_NOT_HTTPS, probe->server_name, NULL);
    if (probe->key_file[0] && !probe->cert_file[0])
        settings_check_add_finding(checker, SETTINGS_FAULT_KEY_WITHOUT_CERTIFICATE, probe->key_file,
                                   NULL);
}

void settings_check_probe_keys(struct settings_checker *checker, const struct probe_params *probe)
{
    check_keys_match_probe_type(checker, probe);
    if (probe->file.max_age_ns != 0 && probe->type != PROBE_TYPE_FILE)
        settings_check_add_finding(checker, SETTINGS_FAULT_ONLY_FILE, &probe->file.max_age_ns,
                                   NULL);
    if (probe->type == PROBE_TYPE_S3)
        check_s3_probe(checker, probe);
    if (probe->type == PROBE_TYPE_HTTP)
        check_http_probe(checker, probe);
    if (probe->type == PROBE_TYPE_REGISTRY || probe_params_reads_harbor_image(probe))
        check_registry_probe(checker, probe);
    if (TLS_PROBE_TYPES_MASK & 1u << probe->type)
        check_tls(checker, probe);
    else if (!probe->tls_verify)
        settings_check_add_finding(checker, SETTINGS_FAULT_NO_TLS, &probe->tls_verify, NULL);
}

static const enum settings_fault url_faults[URL_ERROR_COUNT] = {
    [URL_NO_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_UNKNOWN_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_NO_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_PORT] = SETTINGS_FAULT_URL_PORT,
    [URL_HAS_USER] = SETTINGS_FAULT_URL_USER,
    [URL_HAS_QUERY] = SETTINGS_FAULT_URL_QUERY,
};

/*
 * Returns the fault for an invalid URL of an exec, file, ping or redis probe, and
 * SETTINGS_FAULT_NONE for other types.
 */
static enum settings_fault type_specific_url_fault(const struct probe_params *probe)
{
    if (probe->type == PROBE_TYPE_EXEC)
        return SETTINGS_FAULT_URL_NOT_EXEC;
    if (probe->type == PROBE_TYPE_FILE)
        return SETTINGS_FAULT_URL_NOT_FILE;
    if (probe->type == PROBE_TYPE_PING)
        return SETTINGS_FAULT_URL_NOT_PING;
    return probe->type == PROBE_TYPE_REDIS ? SETTINGS_FAULT_URL_NOT_REDIS : SETTINGS_FAULT_NONE;
}

void settings_check_probe_url(struct settings_checker *checker, const struct probe_params *probe)
{
    const enum settings_fault invalid_url_fault = type_specific_url_fault(probe);

    struct url url;
    const enum url_error url_error = url_parse(probe->url, &url);

    if (probe->url[0] == '\0')
        return;
    if (!is_visible_ascii(probe->url)) {
        settings_check_add_finding(checker, SETTINGS_FAULT_URL_BYTES, probe->url, NULL);
        return;
    }
    if (invalid_url_fault != SETTINGS_FAULT_NONE) {
        if (probe_request_validate_url(probe) != NULL ||
            (probe->type == PROBE_TYPE_EXEC && strstr(probe->url, "#")))
            settings_check_add_finding(checker, invalid_url_fault, probe->url, NULL);
        return;
    }
    /* An http probe may have a query string. */
    if (url_error == URL_HAS_QUERY && probe->type == PROBE_TYPE_HTTP)
        return;
    if (url_error != URL_OK) {
        settings_check_add_finding(checker, url_faults[url_error], probe->url, NULL);
        return;
    }
    const bool is_tcp = strcmp(url.scheme, "tcp") == 0;
    if (is_tcp != (probe->type == PROBE_TYPE_TCP))
        settings_check_add_finding(
            checker, is_tcp ? SETTINGS_FAULT_URL_NOT_HTTP : SETTINGS_FAULT_URL_NOT_TCP, probe->url,
            NULL);
    else if (url.port == 0)
        settings_check_add_finding(checker, SETTINGS_FAULT_URL_PORT, probe->url, NULL);
    if (url.has_path && probe->type != PROBE_TYPE_HTTP && probe->type != PROBE_TYPE_REGISTRY &&
        probe->type != PROBE_TYPE_S3)
        settings_check_add_finding(checker, SETTINGS_FAULT_URL_PATH, probe->url, NULL);
}
