/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/access/record.h"

#include <string.h>

#include "base/macro.h"

#define HEADER_END ": "
#define STATUS_MAX 999
#define DIGITS_MAX 15
/* Longer durations are cut, so that their sum cannot overflow in practice. */
#define DURATION_MAX_US (INT64_C(24) * 3600 * 1000 * 1000)

enum field {
    FIELD_STATUS,
    FIELD_BYTES,
    FIELD_DURATION,
    FIELD_ADDRESS,
    FIELD_LOGIN,
    FIELD_TOKEN_SUFFIX,
    FIELD_USER,
    FIELD_CAUSE,
    FIELD_REASON,
    FIELD_METHOD,
    FIELD_URI,
    FIELD_COUNT,
};

static const char *const login_names[] = {
    [ACCESS_LOGIN_NONE] = "none",
    [ACCESS_LOGIN_PRESENTED] = "presented",
    [ACCESS_LOGIN_VALID] = "valid",
    [ACCESS_LOGIN_OPEN] = "open",
};

static const char *const cause_names[] = {
    [ACCESS_CAUSE_NONE] = "",
    [ACCESS_CAUSE_CANCELLED] = "cancelled",
    [ACCESS_CAUSE_ABORTED] = "aborted",
    [ACCESS_CAUSE_UPSTREAM] = "upstream",
    [ACCESS_CAUSE_POLICY] = "policy",
    [ACCESS_CAUSE_MALFORMED] = "malformed",
    [ACCESS_CAUSE_CONNECTED] = "connected",
};

/* Returns 0 for a name that only a later release has. */
static size_t find_name(const char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return 0;
}

/* Returns -1 unless the whole text is a number. */
static int64_t parse_number(const char *text)
{
    const size_t length = strspn(text, "0123456789");
    int64_t number = 0;

    if (length == 0 || length > DIGITS_MAX || text[length] != '\0')
        return -1;
    for (size_t i = 0; i < length; i++)
        number = 10 * number + (text[i] - '0');
    return number;
}

/* Like strsep(), which is not on the list of pure functions. `*rest` must not be NULL. */
static char *cut(char **rest, char separator)
{
    char *start = *rest, *end = strchr(start, separator);

    if (end)
        *end++ = '\0';
    *rest = end;
    return start;
}

static bool parse_record(char *line, struct access_record *ret_record)
{
    const char *fields[FIELD_COUNT];

    for (size_t i = 0; i < FIELD_COUNT; i++) {
        if (!line)
            return false;
        fields[i] = cut(&line, '\t');
    }
    const int64_t status = parse_number(fields[FIELD_STATUS]);
    const int64_t duration_us = parse_number(fields[FIELD_DURATION]);
    /* nginx repeats the client's Content-Length, which may be wrong. */
    const int64_t bytes = parse_number(fields[FIELD_BYTES]);
    if (status < 0 || status > STATUS_MAX || duration_us < 0)
        return false;
    *ret_record = (struct access_record){
        .status = (unsigned)status,
        .bytes = (uint64_t)MAX(bytes, 0),
        .duration_us = MIN(duration_us, DURATION_MAX_US),
        .address = fields[FIELD_ADDRESS],
        .login =
            (enum access_login)find_name(login_names, ARRAY_SIZE(login_names), fields[FIELD_LOGIN]),
        .token_suffix = fields[FIELD_TOKEN_SUFFIX],
        .user = fields[FIELD_USER],
        .cause =
            (enum access_cause)find_name(cause_names, ARRAY_SIZE(cause_names), fields[FIELD_CAUSE]),
        .reason = fields[FIELD_REASON],
        .method = fields[FIELD_METHOD],
        .uri = fields[FIELD_URI],
    };
    return true;
}

bool access_record_start_reading(char *datagram, struct access_record_reader *ret_reader)
{
    char *header_end = strstr(datagram, HEADER_END);
    const bool is_syslog = datagram[0] == '<';

    if (!header_end)
        return false;
    *header_end = '\0';
    *ret_reader = (struct access_record_reader){
        .source = is_syslog ? ACCESS_SOURCE_PROXY : ACCESS_SOURCE_REGISTRY,
        .registry_name = is_syslog ? "" : datagram,
        .rest = header_end + strlen(HEADER_END),
    };
    return true;
}

bool access_record_read(struct access_record_reader *reader, struct access_record *ret_record)
{
    while (reader->rest) {
        if (parse_record(cut(&reader->rest, '\n'), ret_record)) {
            ret_record->source = reader->source;
            return true;
        }
    }
    return false;
}

const char *access_record_source_name(enum access_source source)
{
    return source == ACCESS_SOURCE_PROXY ? "proxy" : "registry";
}
