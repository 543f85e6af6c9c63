/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_check_probe.h"

#include <string.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "probes/message.h"

#define OF(type)      (1u << PROBE_TYPE_##type)
#define KEY_AT(field) offsetof(struct probe_params, field)
#define OF_TLS        (~(OF(EXEC) | OF(FILE) | OF(PING) | OF(TCP)))

/* Whose key it is; none of others. A field that is not set begins with a byte of 0. */
static const struct {
    size_t offset;
    unsigned types;
    enum settings_fault fault;
} owners[] = {
    {KEY_AT(check), OF(MINIO), SETTINGS_FAULT_ONLY_MINIO},
    {KEY_AT(read), OF(REGISTRY), SETTINGS_FAULT_ONLY_REGISTRY},
    {KEY_AT(pull), OF(REGISTRY), SETTINGS_FAULT_ONLY_REGISTRY},
    {KEY_AT(debug_url), OF(REGISTRY), SETTINGS_FAULT_ONLY_REGISTRY},
    {KEY_AT(status_count), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(expected.header), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(expected.body), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(expected.json), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(expected.json_value), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(host), OF(HTTP), SETTINGS_FAULT_ONLY_HTTP},
    {KEY_AT(method), OF(HTTP) | OF(S3), SETTINGS_FAULT_ONLY_HTTP_S3},
    {KEY_AT(bucket.name), OF(S3), SETTINGS_FAULT_ONLY_S3},
    {KEY_AT(bucket.region), OF(S3), SETTINGS_FAULT_ONLY_S3},
    {KEY_AT(bucket.read_key), OF(S3), SETTINGS_FAULT_ONLY_S3},
    {KEY_AT(bucket.write_key), OF(S3), SETTINGS_FAULT_ONLY_S3},
    {KEY_AT(keys_of), OF(S3), SETTINGS_FAULT_ONLY_S3},
    {KEY_AT(components), OF(HARBOR), SETTINGS_FAULT_ONLY_HARBOR},
    {KEY_AT(arguments), OF(EXEC), SETTINGS_FAULT_ONLY_EXEC},
    {KEY_AT(file.require_mount), OF(FILE), SETTINGS_FAULT_ONLY_FILE},
    {KEY_AT(file.require_space), OF(FILE), SETTINGS_FAULT_ONLY_FILE},
    {KEY_AT(credentials), OF(HTTP) | OF(REDIS) | OF(REGISTRY) | OF(S3),
     SETTINGS_FAULT_NO_CREDENTIALS},
    {KEY_AT(ca_file), OF_TLS, SETTINGS_FAULT_NO_TLS},
    {KEY_AT(cert_file), OF_TLS, SETTINGS_FAULT_NO_TLS},
    {KEY_AT(key_file), OF_TLS, SETTINGS_FAULT_NO_TLS},
    {KEY_AT(server_name), OF_TLS, SETTINGS_FAULT_NO_TLS},
};

enum settings_fault settings_check_probe_owner(const struct probe_params *probe, size_t offset)
{
    for (size_t at = 0; at < ARRAY_SIZE(owners); at++)
        if (owners[at].offset == offset && !(owners[at].types & 1u << probe->type))
            return owners[at].fault;
    return SETTINGS_FAULTS;
}

/* status_count counts what lies in status: the list is where its first element is. */
static const void *field_at(const struct probe_params *probe, size_t offset)
{
    return offset == KEY_AT(status_count) ? (const void *)probe->status
                                          : (const char *)probe + offset;
}

static void check_owners(struct settings_check *check, const struct probe_params *probe)
{
    for (size_t at = 0; at < ARRAY_SIZE(owners); at++)
        if (((const char *)probe)[owners[at].offset] != 0 &&
            !(owners[at].types & 1u << probe->type))
            settings_check_find(check, owners[at].fault, field_at(probe, owners[at].offset), NULL);
}

static bool is_reference_byte(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
           (byte >= '0' && byte <= '9') || byte == '.' || byte == '_' || byte == '-' ||
           byte == '/' || byte == ':' || byte == '@';
}

/*
 * "repository:tag" or "repository@digest", both parts there; nothing that a URL takes for its own.
 */
static bool is_reference(const char *text)
{
    size_t divide = 0;

    for (size_t at = 0; text[at]; at++) {
        if (!is_reference_byte(text[at]) || (text[at] == '.' && text[at + 1] == '.'))
            return false;
        if (text[at] == ':' || text[at] == '@')
            divide = at;
    }
    return divide > 0 && text[divide + 1] != '\0' && text[0] != '/';
}

/* Whether the name needs no escapes: then it is the same in the URL and in the signed text. */
static bool is_object(const char *text, bool may_have_slash)
{
    for (size_t at = 0; text[at]; at++) {
        if (!is_reference_byte(text[at]) || text[at] == ':' || text[at] == '@')
            return false;
        if (text[at] == '/' && (!may_have_slash || text[at + 1] == '/'))
            return false;
        if (text[at] == '.' && text[at + 1] == '.')
            return false;
    }
    return text[0] != '/';
}

static bool is_config(const struct settings *settings, const char *path)
{
    for (size_t at = 0; at < settings->registry_count; at++)
        if (strcmp(settings->registries[at].params.config, path) == 0)
            return true;
    return false;
}

static void check_store(struct settings_check *check, const struct probe_params *probe)
{
    const struct probe_bucket *bucket = &probe->bucket;

    if (probe->keys_of[0] && !is_config(check->settings, probe->keys_of))
        settings_check_find(check, SETTINGS_FAULT_NO_CONFIG, probe->keys_of, NULL);
    if (bucket->name[0] == '\0' || bucket->read_key[0] == '\0' ||
        (probe->credentials[0] == '\0' && probe->keys_of[0] == '\0'))
        settings_check_find(check, SETTINGS_FAULT_S3_INCOMPLETE, &probe->type, NULL);
    if (!is_object(bucket->name, false))
        settings_check_find(check, SETTINGS_FAULT_OBJECT_FORM, bucket->name, NULL);
    if (!is_object(bucket->read_key, true))
        settings_check_find(check, SETTINGS_FAULT_OBJECT_FORM, bucket->read_key, NULL);
    if (!is_object(bucket->write_key, true))
        settings_check_find(check, SETTINGS_FAULT_OBJECT_FORM, bucket->write_key, NULL);
    /* A write that hangs locks its object, and the read would hang with it. */
    if (bucket->write_key[0] && strcmp(bucket->read_key, bucket->write_key) == 0)
        settings_check_find(check, SETTINGS_FAULT_TWICE, bucket->write_key, bucket->read_key);
}

/* A name of RFC 9110 section 5.1, and behind a colon what it must be. */
static bool is_header(const char *text)
{
    size_t name_bytes = 0;

    while (is_reference_byte(text[name_bytes]) && text[name_bytes] != ':' &&
           text[name_bytes] != '/' && text[name_bytes] != '@')
        name_bytes++;
    if (name_bytes == 0 || (text[name_bytes] != '\0' && text[name_bytes] != ':'))
        return false;
    return text[name_bytes] == '\0' || text[name_bytes + 1] != '\0';
}

/* Whether the text can stand in the first line of an HTTP request. */
static bool is_ascii_word(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return *text == '\0';
}

static void check_page(struct settings_check *check, const struct probe_params *probe)
{
    const struct probe_expectation *wanted = &probe->expected;

    if (wanted->header[0] && !is_header(wanted->header))
        settings_check_find(check, SETTINGS_FAULT_HEADER_FORM, wanted->header, NULL);
    if (wanted->json[0] && wanted->json[0] != '/')
        settings_check_find(check, SETTINGS_FAULT_POINTER_FORM, wanted->json, NULL);
    if (wanted->json_value[0] && !wanted->json[0])
        settings_check_find(check, SETTINGS_FAULT_VALUE_ALONE, wanted->json_value, NULL);
    if (!is_ascii_word(probe->host))
        settings_check_find(check, SETTINGS_FAULT_URL_BYTES, probe->host, NULL);
    if (probe->method == PROBE_METHOD_HEAD && (wanted->body[0] || wanted->json[0]))
        settings_check_find(check, SETTINGS_FAULT_HEAD_BODY, &probe->method, NULL);
}

static void check_registry_probe(struct settings_check *check, const struct probe_params *probe)
{
    struct url url;

    if (probe->read[0] && !is_reference(probe->read))
        settings_check_find(check, SETTINGS_FAULT_READ_FORM, probe->read, NULL);
    if (probe->debug_url[0] &&
        (!is_ascii_word(probe->debug_url) || url_parse(probe->debug_url, &url) != URL_OK ||
         url.has_path || url.scheme[0] != 'h'))
        settings_check_find(check, SETTINGS_FAULT_DEBUG_URL, probe->debug_url, NULL);
}

static void check_tls(struct settings_check *check, const struct probe_params *probe)
{
    const bool is_tls =
        strncmp(probe->url, "https://", 8) == 0 || strncmp(probe->url, "rediss://", 9) == 0;

    if (probe->url[0] == '\0')
        return;
    if (!is_tls && probe->cert_file[0])
        settings_check_find(check, SETTINGS_FAULT_NOT_HTTPS, probe->cert_file, NULL);
    if (!is_tls && probe->server_name[0])
        settings_check_find(check, SETTINGS_FAULT_NOT_HTTPS, probe->server_name, NULL);
    if (probe->key_file[0] && !probe->cert_file[0])
        settings_check_find(check, SETTINGS_FAULT_KEY_ALONE, probe->key_file, NULL);
}

void settings_check_probe_keys(struct settings_check *check, const struct probe_params *probe)
{
    check_owners(check, probe);
    if (probe->file.max_age_ns != 0 && probe->type != PROBE_TYPE_FILE)
        settings_check_find(check, SETTINGS_FAULT_ONLY_FILE, &probe->file.max_age_ns, NULL);
    if (probe->type == PROBE_TYPE_S3)
        check_store(check, probe);
    if (probe->type == PROBE_TYPE_HTTP)
        check_page(check, probe);
    if (probe->type == PROBE_TYPE_REGISTRY)
        check_registry_probe(check, probe);
    if (OF_TLS & 1u << probe->type)
        check_tls(check, probe);
    else if (!probe->tls_verify)
        settings_check_find(check, SETTINGS_FAULT_NO_TLS, &probe->tls_verify, NULL);
}

static const enum settings_fault url_faults[URL_FAULT_COUNT] = {
    [URL_NO_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_UNKNOWN_SCHEME] = SETTINGS_FAULT_URL_SCHEME_MISSING,
    [URL_NO_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_HOST] = SETTINGS_FAULT_URL_HOST,
    [URL_BAD_PORT] = SETTINGS_FAULT_URL_PORT,
    [URL_HAS_USER] = SETTINGS_FAULT_URL_USER,
    [URL_HAS_QUERY] = SETTINGS_FAULT_URL_QUERY,
};

/* The fault of a wrong url, for types that ask no web server; SETTINGS_FAULTS: it is one. */
static enum settings_fault own_url_fault(const struct probe_params *probe)
{
    if (probe->type == PROBE_TYPE_EXEC)
        return SETTINGS_FAULT_URL_NOT_EXEC;
    if (probe->type == PROBE_TYPE_FILE)
        return SETTINGS_FAULT_URL_NOT_FILE;
    if (probe->type == PROBE_TYPE_PING)
        return SETTINGS_FAULT_URL_NOT_PING;
    return probe->type == PROBE_TYPE_REDIS ? SETTINGS_FAULT_URL_NOT_REDIS : SETTINGS_FAULTS;
}

void settings_check_probe_url(struct settings_check *check, const struct probe_params *probe)
{
    const enum settings_fault own = own_url_fault(probe);

    struct url url;
    const enum url_fault fault = url_parse(probe->url, &url);

    if (probe->url[0] == '\0')
        return;
    if (!is_ascii_word(probe->url)) {
        settings_check_find(check, SETTINGS_FAULT_URL_BYTES, probe->url, NULL);
        return;
    }
    if (own != SETTINGS_FAULTS) {
        if (probe_request_validate_url(probe) != NULL ||
            (probe->type == PROBE_TYPE_EXEC && strstr(probe->url, "#")))
            settings_check_find(check, own, probe->url, NULL);
        return;
    }
    /* An http probe asks what it is told to. */
    if (fault == URL_HAS_QUERY && probe->type == PROBE_TYPE_HTTP)
        return;
    if (fault != URL_OK) {
        settings_check_find(check, url_faults[fault], probe->url, NULL);
        return;
    }
    const bool is_tcp = strcmp(url.scheme, "tcp") == 0;
    if (is_tcp != (probe->type == PROBE_TYPE_TCP))
        settings_check_find(check,
                            is_tcp ? SETTINGS_FAULT_URL_NOT_HTTP : SETTINGS_FAULT_URL_NOT_TCP,
                            probe->url, NULL);
    else if (url.port == 0)
        settings_check_find(check, SETTINGS_FAULT_URL_PORT, probe->url, NULL);
    if (url.has_path && probe->type != PROBE_TYPE_HTTP && probe->type != PROBE_TYPE_REGISTRY &&
        probe->type != PROBE_TYPE_S3)
        settings_check_find(check, SETTINGS_FAULT_URL_PATH, probe->url, NULL);
}
