/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/challenge.h"

#include <string.h>
#include <strings.h>

#include "base/net/url.h"
#include "base/strbuf.h"

/* One `name = value` parameter of a challenge, or a bare token such as the scheme. */
struct item {
    const char *name;
    size_t name_bytes;
    bool has_value;
    const char *value; /* Without the quotes, if it is quoted. */
    size_t value_bytes;
    bool quoted;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/*
 * Accepts the token characters of RFC 9110 section 5.6.2, and those of token68 (section 11.2)
 * except '='.
 */
static bool is_token_char(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           (c != '\0' && strchr("!#$%&'*+-.^_`|~/", c) != NULL);
}

static const char *skip_blanks(const char *text)
{
    while (is_blank(*text))
        text++;
    return text;
}

static bool is_named(const struct item *item, const char *name)
{
    return strlen(name) == item->name_bytes && strncasecmp(item->name, name, item->name_bytes) == 0;
}

/*
 * `text` points just past the opening quote. Returns the position after the closing quote, or NULL
 * if there is none.
 */
static const char *read_quoted(const char *text, struct item *item)
{
    item->quoted = true;
    item->value = text;
    while (*text != '"' && *text != '\0')
        text += text[0] == '\\' && text[1] != '\0' ? 2 : 1;
    if (*text == '\0')
        return NULL;
    item->value_bytes = (size_t)(text - item->value);
    return text + 1;
}

/*
 * Parses one item. Returns the position after it, or NULL at the end of the input or on a syntax
 * error.
 */
static const char *read_item(const char *text, struct item *item)
{
    const char *after_name;

    *item = (struct item){.name = text};
    while (is_token_char(*text))
        text++;
    item->name_bytes = (size_t)(text - item->name);
    after_name = skip_blanks(text);
    if (item->name_bytes == 0)
        return NULL;
    if (*after_name != '=')
        return text;
    item->has_value = true;
    text = skip_blanks(after_name + 1);
    if (*text == '"')
        return read_quoted(text + 1, item);
    item->value = text;
    while (is_token_char(*text))
        text++;
    item->value_bytes = (size_t)(text - item->value);
    while (*text == '=') /* Skip the '=' padding of a token68 value (RFC 9110 section 11.2). */
        text++;
    return text;
}

/*
 * Copies the value and removes backslash escapes. Yields "" if the value does not fit, because a
 * truncated URL is a different URL.
 */
static void copy_value(const struct item *item, char *dest, size_t capacity_bytes)
{
    size_t used = 0;

    dest[0] = '\0';
    for (size_t i = 0; i < item->value_bytes; i++) {
        if (item->quoted && item->value[i] == '\\' && i + 1 < item->value_bytes)
            i++;
        if (used + 1 >= capacity_bytes)
            break;
        dest[used++] = item->value[i];
        dest[used] = '\0';
        if (i + 1 == item->value_bytes)
            return;
    }
    dest[0] = '\0';
}

static enum probe_auth_scheme parse_scheme(const struct item *item)
{
    if (is_named(item, "bearer"))
        return PROBE_SCHEME_BEARER;
    return is_named(item, "basic") ? PROBE_SCHEME_BASIC : PROBE_SCHEME_NONE;
}

static void apply_parameter(const struct item *item, struct probe_challenge *challenge)
{
    if (is_named(item, "realm"))
        copy_value(item, challenge->realm, sizeof(challenge->realm));
    else if (is_named(item, "service"))
        copy_value(item, challenge->service, sizeof(challenge->service));
}

static void keep_preferred_scheme(const struct probe_challenge *candidate,
                                  struct probe_challenge *best)
{
    if (candidate->scheme > best->scheme)
        *best = *candidate;
}

/*
 * Commas separate both challenges and their parameters, so a token without '=' starts a new
 * challenge.
 */
void probe_challenge_decode(const char *text, struct probe_challenge *ret_challenge)
{
    struct probe_challenge candidate = {.scheme = PROBE_SCHEME_NONE};

    memset(ret_challenge, 0, sizeof(*ret_challenge));
    while (text != NULL) {
        struct item item;

        while (is_blank(*text) || *text == ',')
            text++;
        text = read_item(text, &item);
        if (text == NULL)
            break;
        if (item.has_value) {
            apply_parameter(&item, &candidate);
            continue;
        }
        keep_preferred_scheme(&candidate, ret_challenge);
        candidate = (struct probe_challenge){.scheme = parse_scheme(&item)};
    }
    keep_preferred_scheme(&candidate, ret_challenge);
}

const char *probe_challenge_validate_realm(const struct probe_challenge *challenge,
                                           const char *registry_url)
{
    const bool is_secure = string_has_prefix(challenge->realm, "https://");
    const struct url_parts realm = url_split(challenge->realm);

    if (!is_secure && !string_has_prefix(challenge->realm, "http://"))
        return "is no http(s) URL";
    if (!is_secure && string_has_prefix(registry_url, "https://"))
        return "is http, while the registry is https";
    for (const char *p = challenge->realm; *p != '\0'; p++)
        if (*p <= ' ' || *p > '~' || *p == '#' || *p == '"')
            return "is no http(s) URL";
    if (realm.authority.length == 0)
        return "names no host";
    return realm.has_user ? "has a user in it" : NULL;
}
