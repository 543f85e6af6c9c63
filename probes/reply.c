/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/reply.h"

#include <string.h>
#include <strings.h>

#include "base/macro.h"

/* A part of the answer; no NUL follows it. */
struct span {
    const char *at;
    size_t bytes;
};

void probe_reply_clear(struct probe_reply *reply)
{
    memset(reply, 0, offsetof(struct probe_reply, kept));
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Ignores case. */
static bool begins(struct span span, const char *text)
{
    return span.bytes >= strlen(text) && strncasecmp(span.at, text, strlen(text)) == 0;
}

static struct span skip(struct span span, size_t bytes)
{
    return (struct span){span.at + bytes, span.bytes - bytes};
}

static struct span skip_spaces(struct span span)
{
    while (span.bytes > 0 && is_space(*span.at))
        span = skip(span, 1);
    return span;
}

static struct span trim(struct span span)
{
    span = skip_spaces(span);
    while (span.bytes > 0 && is_space(span.at[span.bytes - 1]))
        span.bytes--;
    return span;
}

static void copy(struct span span, char word[PROBE_REPLY_WORD_BYTES])
{
    if (span.bytes > PROBE_REPLY_WORD_BYTES - 1)
        span.bytes = PROBE_REPLY_WORD_BYTES - 1;
    memcpy(word, span.at, span.bytes);
    word[span.bytes] = '\0';
}

/* A whole number of at most six digits, which no quorum and no status exceeds; else 0. */
static int number(struct span span)
{
    int value = 0;

    if (span.bytes == 0 || span.bytes > 6)
        return 0;
    for (size_t at = 0; at < span.bytes; at++) {
        if (!is_digit(span.at[at]))
            return 0;
        value = value * 10 + (span.at[at] - '0');
    }
    return value;
}

/* "HTTP/1.1 200 OK": a new answer, what came before was informational. */
static void begin_answer(struct probe_reply *reply, struct span line)
{
    const size_t header_bytes = reply->header_bytes;
    struct span status;

    probe_reply_clear(reply);
    reply->header_bytes = header_bytes;
    while (line.bytes > 0 && !is_space(*line.at))
        line = skip(line, 1);
    status = skip_spaces(line);
    for (line = status; line.bytes > 0 && is_digit(*line.at);)
        line = skip(line, 1);
    reply->status = number((struct span){status.at, status.bytes - line.bytes});
}

/* RFC 9110 section 5.3: several lines are one list. */
static void add_challenge(struct probe_reply *reply, struct span value)
{
    const size_t used = strlen(reply->challenge);
    const size_t comma = used > 0 ? 2 : 0;

    if (used + comma + value.bytes >= sizeof(reply->challenge))
        return;
    memcpy(reply->challenge + used, ", ", comma);
    memcpy(reply->challenge + used + comma, value.at, value.bytes);
    reply->challenge[used + comma + value.bytes] = '\0';
}

/* "null" is the one that the next write replaces. */
static void keep_version(struct probe_reply *reply, struct span value)
{
    if (value.bytes >= sizeof(reply->version) || (value.bytes == 4 && begins(value, "null")))
        return;
    memcpy(reply->version, value.at, value.bytes);
    reply->version[value.bytes] = '\0';
}

static bool is_same_name(struct span a, struct span b)
{
    return a.bytes == b.bytes && strncasecmp(a.at, b.at, a.bytes) == 0;
}

static struct span name_of(struct span line)
{
    size_t colon = 0;

    while (colon < line.bytes && line.at[colon] != ':')
        colon++;
    return (struct span){line.at, colon};
}

/* One of several lines of that name is enough. */
static void compare_wanted(struct probe_reply *reply, struct span line)
{
    const struct span wanted = {reply->wanted_header, strlen(reply->wanted_header)};
    const struct span name = name_of(wanted), got_name = name_of(line);
    struct span value, got;

    if (!is_same_name(name, got_name))
        return;
    reply->has_header = true;
    if (name.bytes == wanted.bytes) {
        reply->header_is_good = true;
        return;
    }
    value = trim(skip(wanted, name.bytes + 1));
    got = trim(skip(line, got_name.bytes + 1));
    if (got.bytes == value.bytes && memcmp(got.at, value.at, value.bytes) == 0)
        reply->header_is_good = true;
}

#define PLACE(name) offsetof(struct probe_reply, name)

static void keep_field(struct probe_reply *reply, struct span line, struct span value)
{
    static const struct {
        const char *name;
        enum { FLAG, NUMBER, WORD, CHALLENGE, VERSION } kind;
        size_t place;
        const char *begin; /* of the value: then a FLAG is set */
    } fields[] = {
        {"docker-distribution-api-version:", FLAG, PLACE(registry_api), "registry/2."},
        {"docker-content-digest:", FLAG, PLACE(content_digest), ""},
        {"content-type:", FLAG, PLACE(html), "text/html"},
        {"x-minio-write-quorum:", NUMBER, PLACE(write_quorum), ""},
        {"x-minio-read-quorum:", NUMBER, PLACE(read_quorum), ""},
        {"x-minio-healing-drives:", NUMBER, PLACE(healing_drives), ""},
        {"x-minio-server-status:", WORD, PLACE(server_status), ""},
        {"x-minio-error-code:", WORD, PLACE(error_code), ""},
        {"server:", WORD, PLACE(server), ""},
        {"www-authenticate:", CHALLENGE, PLACE(challenge), ""},
        {"x-amz-version-id:", VERSION, PLACE(version), ""},
    };
    size_t at = 0;

    while (at < ARRAY_SIZE(fields) && !begins(line, fields[at].name))
        at++;
    if (at == ARRAY_SIZE(fields))
        return;
    void *const to = (char *)reply + fields[at].place;
    switch (fields[at].kind) {
    case FLAG:
        *(bool *)to = value.bytes > 0 && begins(value, fields[at].begin);
        break;
    case NUMBER:
        *(int *)to = number(value);
        break;
    case WORD:
        copy(value, to);
        break;
    case CHALLENGE:
        add_challenge(reply, value);
        break;
    case VERSION:
        keep_version(reply, value);
        break;
    }
}

bool probe_reply_header(struct probe_reply *reply, const char *line, size_t bytes)
{
    const struct span whole = {line, bytes};
    size_t colon = 0;

    reply->header_bytes += bytes;
    if (reply->header_bytes > PROBE_REPLY_HEADERS_BYTES)
        return false;
    if (begins(whole, "http/")) {
        begin_answer(reply, whole);
        return true;
    }
    while (colon < bytes && line[colon] != ':')
        colon++;
    if (colon < bytes && reply->wanted_header != NULL)
        compare_wanted(reply, whole);
    if (colon < bytes)
        keep_field(reply, whole, trim(skip(whole, colon + 1)));
    return true;
}

static void keep_whole(struct probe_reply *reply, const char *piece, size_t bytes)
{
    const size_t room = reply->whole_room_bytes - reply->whole_bytes;

    if (reply->whole == NULL || bytes == 0)
        return;
    memcpy(reply->whole + reply->whole_bytes, piece, MIN(bytes, room));
    reply->whole_bytes += MIN(bytes, room);
}

bool probe_reply_is_cut(const struct probe_reply *reply)
{
    return reply->body_bytes > reply->whole_room_bytes;
}

bool probe_reply_body(struct probe_reply *reply, const char *piece, size_t bytes)
{
    const size_t room = sizeof(reply->kept) - reply->kept_bytes;
    const size_t kept = MIN(bytes, room);

    if (kept > 0)
        memcpy(reply->kept + reply->kept_bytes, piece, kept);
    reply->kept_bytes += kept;
    keep_whole(reply, piece, bytes);
    reply->body_bytes += bytes;
    return reply->body_bytes <= PROBE_REPLY_BODY_BYTES;
}

/* The text after `"code" : "`, up to its quote; of no bytes if that is not what stands here. */
static struct span code_here(struct span body)
{
    struct span code;

    if (!begins(body, "\"code\""))
        return (struct span){NULL, 0};
    body = skip_spaces(skip(body, strlen("\"code\"")));
    if (!begins(body, ":"))
        return (struct span){NULL, 0};
    body = skip_spaces(skip(body, 1));
    if (!begins(body, "\""))
        return (struct span){NULL, 0};
    code = body = skip(body, 1);
    while (body.bytes > 0 && *body.at != '"')
        body = skip(body, 1);
    return (struct span){code.at, body.bytes > 0 ? code.bytes - body.bytes : 0};
}

bool probe_reply_error_code(const struct probe_reply *reply, char ret_code[PROBE_REPLY_WORD_BYTES])
{
    struct span body = trim((struct span){reply->kept, reply->kept_bytes});

    ret_code[0] = '\0';
    if (!begins(body, "{"))
        return false;
    while (body.bytes > 0 && !begins(body, "\"errors\""))
        body = skip(body, 1);
    for (; body.bytes > 0; body = skip(body, 1)) {
        const struct span code = code_here(body);

        if (code.bytes == 0)
            continue;
        copy(code, ret_code);
        return true;
    }
    return false;
}

bool probe_reply_begins(const struct probe_reply *reply, const char *text)
{
    const size_t bytes = strlen(text);

    return reply->kept_bytes >= bytes && memcmp(reply->kept, text, bytes) == 0;
}

bool probe_reply_s3_code(const struct probe_reply *reply, char ret_code[PROBE_REPLY_WORD_BYTES])
{
    struct span body = {reply->kept, reply->kept_bytes}, code;

    ret_code[0] = '\0';
    while (body.bytes > 0 && !begins(body, "<code>"))
        body = skip(body, 1);
    if (body.bytes == 0)
        return false;
    code = body = skip(body, strlen("<code>"));
    while (body.bytes > 0 && *body.at != '<')
        body = skip(body, 1);
    copy((struct span){code.at, body.bytes > 0 ? code.bytes - body.bytes : 0}, ret_code);
    return ret_code[0] != '\0';
}
