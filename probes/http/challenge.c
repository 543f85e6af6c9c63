/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/http/challenge.h"

#include <string.h>
#include <strings.h>

#include "base/net/url.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"

/*
 * One element of a WWW-Authenticate header: a `name = value` parameter, or a bare token such as the
 * scheme.
 */
struct header_item {
    const char *name;
    size_t name_length;
    bool has_value;
    const char *value; /* The parameter's value, without its enclosing quotes. */
    size_t value_length;
    bool is_quoted;
};

#define BLANKS " \t"

/*
 * Accepts the token characters of RFC 9110 section 5.6.2, and those of token68 (section 11.2)
 * except '='.
 */
static bool is_token_char(char c)
{
    return ascii_is_alnum_or(c, "!#$%&'*+-.^_`|~/");
}

static bool item_has_name(const struct header_item *header_item, const char *name)
{
    return strlen(name) == header_item->name_length &&
           strncasecmp(header_item->name, name, header_item->name_length) == 0;
}

/*
 * `text` points just past the opening quote. Returns the position after the closing quote, or NULL
 * if there is none.
 */
static const char *read_quoted_value(const char *text, struct header_item *header_item)
{
    header_item->is_quoted = true;
    header_item->value = text;
    while (*text != '"' && *text != '\0')
        text += text[0] == '\\' && text[1] != '\0' ? 2 : 1;
    if (*text == '\0')
        return NULL;
    header_item->value_length = (size_t)(text - header_item->value);
    return text + 1;
}

/*
 * Parses one item. Returns the position after it, or NULL at the end of the input or on a syntax
 * error.
 */
static const char *parse_header_item(const char *text, struct header_item *header_item)
{
    const char *after_name;

    *header_item = (struct header_item){.name = text};
    while (is_token_char(*text))
        text++;
    header_item->name_length = (size_t)(text - header_item->name);
    after_name = text + strspn(text, BLANKS);
    if (header_item->name_length == 0)
        return NULL;
    if (*after_name != '=')
        return text;
    header_item->has_value = true;
    text = after_name + 1 + strspn(after_name + 1, BLANKS);
    if (*text == '"')
        return read_quoted_value(text + 1, header_item);
    header_item->value = text;
    while (is_token_char(*text))
        text++;
    header_item->value_length = (size_t)(text - header_item->value);
    while (*text == '=') /* Skip the '=' padding of a token68 value (RFC 9110 section 11.2). */
        text++;
    return text;
}

/*
 * Copies the value and removes backslash escapes. Yields "" if the value does not fit, because a
 * truncated URL is a different URL.
 */
static void copy_value(const struct header_item *header_item, char *dest, size_t capacity_bytes)
{
    size_t used_bytes = 0;

    dest[0] = '\0';
    for (size_t i = 0; i < header_item->value_length; i++) {
        if (header_item->is_quoted && header_item->value[i] == '\\' &&
            i + 1 < header_item->value_length)
            i++;
        if (used_bytes + 1 >= capacity_bytes)
            break;
        dest[used_bytes++] = header_item->value[i];
        dest[used_bytes] = '\0';
        if (i + 1 == header_item->value_length)
            return;
    }
    dest[0] = '\0';
}

static enum probe_auth_scheme parse_scheme(const struct header_item *header_item)
{
    if (item_has_name(header_item, "bearer"))
        return PROBE_AUTH_SCHEME_BEARER;
    return item_has_name(header_item, "basic") ? PROBE_AUTH_SCHEME_BASIC : PROBE_AUTH_SCHEME_NONE;
}

static void store_challenge_parameter(const struct header_item *header_item,
                                      struct probe_auth_challenge *challenge)
{
    if (item_has_name(header_item, "realm"))
        copy_value(header_item, challenge->realm, sizeof(challenge->realm));
    else if (item_has_name(header_item, "service"))
        copy_value(header_item, challenge->service, sizeof(challenge->service));
}

static void keep_preferred_scheme(const struct probe_auth_challenge *candidate,
                                  struct probe_auth_challenge *best_challenge)
{
    if (candidate->scheme > best_challenge->scheme)
        *best_challenge = *candidate;
}

/*
 * In a WWW-Authenticate header, commas separate both the challenges and their parameters. A token
 * without '=' is therefore a scheme and starts a new challenge.
 */
void probe_challenge_parse_www_authenticate(const char *text,
                                            struct probe_auth_challenge *ret_challenge)
{
    struct probe_auth_challenge candidate = {.scheme = PROBE_AUTH_SCHEME_NONE};

    memset(ret_challenge, 0, sizeof(*ret_challenge));
    while (text != NULL) {
        struct header_item header_item;

        text += strspn(text, BLANKS ",");
        text = parse_header_item(text, &header_item);
        if (text == NULL)
            break;
        if (header_item.has_value) {
            store_challenge_parameter(&header_item, &candidate);
            continue;
        }
        keep_preferred_scheme(&candidate, ret_challenge);
        candidate = (struct probe_auth_challenge){.scheme = parse_scheme(&header_item)};
    }
    keep_preferred_scheme(&candidate, ret_challenge);
}

const char *probe_challenge_validate_realm(const struct probe_auth_challenge *challenge,
                                           const char *registry_url)
{
    const bool is_https = string_has_prefix(challenge->realm, "https://");
    const struct url_parts realm = url_split(challenge->realm);

    if (!is_https && !string_has_prefix(challenge->realm, "http://"))
        return "is not an http(s) URL";
    if (!is_https && string_has_prefix(registry_url, "https://"))
        return "uses http instead of https";
    for (const char *p = challenge->realm; *p != '\0'; p++)
        if (*p <= ' ' || *p > '~' || *p == '#' || *p == '"')
            return "is not an http(s) URL";
    if (realm.authority.length == 0)
        return "has no host";
    return realm.has_user ? "contains a user name" : NULL;
}
