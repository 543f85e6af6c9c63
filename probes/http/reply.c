/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/reply.h"

#include <string.h>
#include <strings.h>

#include "base/macro.h"
#include "base/net/issuer_names.h"
#include "base/text/ascii.h"

/* A substring of the response; not NUL-terminated. */
struct slice {
    const char *data;
    size_t bytes;
};

void probe_reply_clear(struct probe_reply *reply)
{
    memset(reply, 0, offsetof(struct probe_reply, body_prefix));
    if (reply->location != NULL)
        reply->location[0] = '\0';
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* The comparison is case-insensitive. */
static bool starts_with(struct slice slice, const char *text)
{
    return slice.bytes >= strlen(text) && strncasecmp(slice.data, text, strlen(text)) == 0;
}

static struct slice skip_bytes(struct slice slice, size_t bytes)
{
    return (struct slice){slice.data + bytes, slice.bytes - bytes};
}

static struct slice skip_spaces(struct slice slice)
{
    while (slice.bytes > 0 && is_space(*slice.data))
        slice = skip_bytes(slice, 1);
    return slice;
}

static struct slice trim(struct slice slice)
{
    slice = skip_spaces(slice);
    while (slice.bytes > 0 && is_space(slice.data[slice.bytes - 1]))
        slice.bytes--;
    return slice;
}

static void copy_value(struct slice slice, char dest[PROBE_REPLY_HEADER_VALUE_BYTES])
{
    slice.bytes = MIN(slice.bytes, PROBE_REPLY_HEADER_VALUE_BYTES - 1);
    memcpy(dest, slice.data, slice.bytes);
    dest[slice.bytes] = '\0';
}

/*
 * Parses an integer of at most six digits, enough for any quorum or status. Returns 0 for anything
 * else.
 */
static int parse_number(struct slice slice)
{
    int value = 0;

    if (slice.bytes == 0 || slice.bytes > 6)
        return 0;
    for (size_t i = 0; i < slice.bytes; i++) {
        if (!ascii_is_digit(slice.data[i]))
            return 0;
        value = value * 10 + (slice.data[i] - '0');
    }
    return value;
}

/*
 * A status line such as "HTTP/1.1 200 OK" starts a new response. Any earlier response was
 * informational.
 */
static void parse_status_line(struct probe_reply *reply, struct slice line)
{
    const size_t header_bytes = reply->header_bytes;
    struct slice status;

    probe_reply_clear(reply);
    reply->header_bytes = header_bytes;
    while (line.bytes > 0 && !is_space(*line.data))
        line = skip_bytes(line, 1);
    status = skip_spaces(line);
    for (line = status; line.bytes > 0 && ascii_is_digit(*line.data);)
        line = skip_bytes(line, 1);
    reply->status = parse_number((struct slice){status.data, status.bytes - line.bytes});
}

/* Repeated header lines form one comma-separated list (RFC 9110 section 5.3). */
static void append_www_authenticate(struct probe_reply *reply, struct slice value)
{
    const size_t used_bytes = strlen(reply->www_authenticate);
    const size_t separator_bytes = used_bytes > 0 ? 2 : 0;

    if (used_bytes + separator_bytes + value.bytes >= sizeof(reply->www_authenticate))
        return;
    memcpy(reply->www_authenticate + used_bytes, ", ", separator_bytes);
    memcpy(reply->www_authenticate + used_bytes + separator_bytes, value.data, value.bytes);
    reply->www_authenticate[used_bytes + separator_bytes + value.bytes] = '\0';
}

/*
 * Stores the S3 version ID of a written object. The ID "null" is ignored: S3 overwrites that
 * version on the next write, so the probe need not delete it.
 */
static void store_version_id(struct probe_reply *reply, struct slice value)
{
    if (value.bytes >= sizeof(reply->version_id) ||
        (value.bytes == 4 && starts_with(value, "null")))
        return;
    memcpy(reply->version_id, value.data, value.bytes);
    reply->version_id[value.bytes] = '\0';
}

static void store_location(struct probe_reply *reply, struct slice value)
{
    if (value.bytes >= reply->location_capacity_bytes)
        return;
    memcpy(reply->location, value.data, value.bytes);
    reply->location[value.bytes] = '\0';
}

static bool is_same_header_name(struct slice a, struct slice b)
{
    return a.bytes == b.bytes && strncasecmp(a.data, b.data, a.bytes) == 0;
}

/* Returns the whole line if it has no colon. */
static struct slice get_header_name(struct slice line)
{
    const char *const colon = line.bytes > 0 ? memchr(line.data, ':', line.bytes) : NULL;

    return (struct slice){line.data, colon != NULL ? (size_t)(colon - line.data) : line.bytes};
}

/*
 * Compares a header line with the probe's expected header. If the header is repeated, one matching
 * line is enough.
 */
static void match_expected_header(struct probe_reply *reply, struct slice line)
{
    const struct slice expected = {reply->expected_header, strlen(reply->expected_header)};
    const struct slice name = get_header_name(expected), actual_name = get_header_name(line);
    struct slice value, actual_value;

    if (!is_same_header_name(name, actual_name))
        return;
    reply->has_expected_header = true;
    if (name.bytes == expected.bytes) {
        reply->expected_header_matches = true;
        return;
    }
    value = trim(skip_bytes(expected, name.bytes + 1));
    actual_value = trim(skip_bytes(line, actual_name.bytes + 1));
    if (actual_value.bytes == value.bytes &&
        memcmp(actual_value.data, value.data, value.bytes) == 0)
        reply->expected_header_matches = true;
}

#define REPLY_OFFSET(name) offsetof(struct probe_reply, name)

static void store_header(struct probe_reply *reply, struct slice line, struct slice value)
{
    static const struct {
        const char *name;
        enum {
            HEADER_KIND_FLAG,
            HEADER_KIND_NUMBER,
            HEADER_KIND_STRING,
            HEADER_KIND_WWW_AUTH,
            HEADER_KIND_VERSION_ID
        } kind;
        size_t offset;
        /*
         * For HEADER_KIND_FLAG: the flag is set only if the header's value starts with this prefix.
         */
        const char *prefix;
    } known_headers[] = {
        {"docker-distribution-api-version:", HEADER_KIND_FLAG,
         REPLY_OFFSET(has_registry_api_header), "registry/2."},
        {"docker-content-digest:", HEADER_KIND_FLAG, REPLY_OFFSET(has_content_digest), ""},
        {"content-type:", HEADER_KIND_FLAG, REPLY_OFFSET(is_html), "text/html"},
        {"x-minio-write-quorum:", HEADER_KIND_NUMBER, REPLY_OFFSET(write_quorum), ""},
        {"x-minio-read-quorum:", HEADER_KIND_NUMBER, REPLY_OFFSET(read_quorum), ""},
        {"x-minio-healing-drives:", HEADER_KIND_NUMBER, REPLY_OFFSET(healing_drive_count), ""},
        {"x-minio-server-status:", HEADER_KIND_STRING, REPLY_OFFSET(minio_server_status), ""},
        {"x-minio-error-code:", HEADER_KIND_STRING, REPLY_OFFSET(minio_error_code), ""},
        {"server:", HEADER_KIND_STRING, REPLY_OFFSET(server_header), ""},
        {ISSUER_KEY_ID_HEADER ":", HEADER_KIND_STRING, REPLY_OFFSET(issuer_key_id), ""},
        {"www-authenticate:", HEADER_KIND_WWW_AUTH, REPLY_OFFSET(www_authenticate), ""},
        {"x-amz-version-id:", HEADER_KIND_VERSION_ID, REPLY_OFFSET(version_id), ""},
    };
    size_t i = 0;

    while (i < ARRAY_SIZE(known_headers) && !starts_with(line, known_headers[i].name))
        i++;
    if (i == ARRAY_SIZE(known_headers))
        return;
    void *const member = (char *)reply + known_headers[i].offset;
    switch (known_headers[i].kind) {
    case HEADER_KIND_FLAG:
        *(bool *)member = value.bytes > 0 && starts_with(value, known_headers[i].prefix);
        break;
    case HEADER_KIND_NUMBER:
        *(int *)member = parse_number(value);
        break;
    case HEADER_KIND_STRING:
        copy_value(value, member);
        break;
    case HEADER_KIND_WWW_AUTH:
        append_www_authenticate(reply, value);
        break;
    case HEADER_KIND_VERSION_ID:
        store_version_id(reply, value);
        break;
    }
}

bool probe_reply_add_header(struct probe_reply *reply, const char *line, size_t bytes)
{
    const struct slice header = {line, bytes};
    const size_t colon = get_header_name(header).bytes;

    reply->header_bytes += bytes;
    if (reply->header_bytes > PROBE_REPLY_HEADERS_BYTES_MAX)
        return false;
    if (starts_with(header, "http/")) {
        parse_status_line(reply, header);
        return true;
    }
    if (colon < bytes && reply->expected_header != NULL)
        match_expected_header(reply, header);
    if (starts_with(header, "location:"))
        store_location(reply, trim(skip_bytes(header, colon + 1)));
    else if (colon < bytes)
        store_header(reply, header, trim(skip_bytes(header, colon + 1)));
    return true;
}

static void append_to_body_buffer(struct probe_reply *reply, const char *chunk, size_t bytes)
{
    const size_t free_bytes = reply->body_buffer_capacity_bytes - reply->body_buffer_used_bytes;

    if (reply->body_buffer == NULL || bytes == 0)
        return;
    memcpy(reply->body_buffer + reply->body_buffer_used_bytes, chunk, MIN(bytes, free_bytes));
    reply->body_buffer_used_bytes += MIN(bytes, free_bytes);
}

bool probe_reply_is_body_truncated(const struct probe_reply *reply)
{
    return reply->body_bytes > reply->body_buffer_capacity_bytes;
}

bool probe_reply_add_body(struct probe_reply *reply, const char *chunk, size_t bytes)
{
    const size_t free_bytes = sizeof(reply->body_prefix) - reply->body_prefix_bytes;
    const size_t copy_bytes = MIN(bytes, free_bytes);

    if (copy_bytes > 0)
        memcpy(reply->body_prefix + reply->body_prefix_bytes, chunk, copy_bytes);
    reply->body_prefix_bytes += copy_bytes;
    append_to_body_buffer(reply, chunk, bytes);
    reply->body_bytes += bytes;
    return reply->body_bytes <= PROBE_REPLY_BODY_BYTES_MAX || !probe_reply_is_body_truncated(reply);
}

/*
 * Returns the string that follows `"code" : "` at the start of `body`, or an empty slice if there
 * is no match.
 */
static struct slice parse_json_error_code(struct slice body)
{
    struct slice code;

    if (!starts_with(body, "\"code\""))
        return (struct slice){NULL, 0};
    body = skip_spaces(skip_bytes(body, strlen("\"code\"")));
    if (!starts_with(body, ":"))
        return (struct slice){NULL, 0};
    body = skip_spaces(skip_bytes(body, 1));
    if (!starts_with(body, "\""))
        return (struct slice){NULL, 0};
    code = body = skip_bytes(body, 1);
    while (body.bytes > 0 && *body.data != '"')
        body = skip_bytes(body, 1);
    return (struct slice){code.data, body.bytes > 0 ? code.bytes - body.bytes : 0};
}

bool probe_reply_get_registry_error(const struct probe_reply *reply,
                                    char ret_code[PROBE_REPLY_HEADER_VALUE_BYTES])
{
    struct slice body = trim((struct slice){reply->body_prefix, reply->body_prefix_bytes});

    ret_code[0] = '\0';
    if (!starts_with(body, "{"))
        return false;
    while (body.bytes > 0 && !starts_with(body, "\"errors\""))
        body = skip_bytes(body, 1);
    for (; body.bytes > 0; body = skip_bytes(body, 1)) {
        const struct slice code = parse_json_error_code(body);

        if (code.bytes == 0)
            continue;
        copy_value(code, ret_code);
        return true;
    }
    return false;
}

bool probe_reply_body_starts_with(const struct probe_reply *reply, const char *text)
{
    const size_t bytes = strlen(text);

    return reply->body_prefix_bytes >= bytes && memcmp(reply->body_prefix, text, bytes) == 0;
}

bool probe_reply_get_s3_error(const struct probe_reply *reply,
                              char ret_code[PROBE_REPLY_HEADER_VALUE_BYTES])
{
    struct slice body = {reply->body_prefix, reply->body_prefix_bytes}, code;

    ret_code[0] = '\0';
    while (body.bytes > 0 && !starts_with(body, "<code>"))
        body = skip_bytes(body, 1);
    if (body.bytes == 0)
        return false;
    code = body = skip_bytes(body, strlen("<code>"));
    while (body.bytes > 0 && *body.data != '<')
        body = skip_bytes(body, 1);
    copy_value((struct slice){code.data, body.bytes > 0 ? code.bytes - body.bytes : 0}, ret_code);
    return ret_code[0] != '\0';
}
