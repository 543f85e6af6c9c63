/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/redact.h"

#include <ctype.h>
#include <string.h>

#include "base/macro.h"

/* A password may be an argument by itself, as in -psecret. */
#define ARGUMENTS "arguments = "

static bool is_name(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_' || byte == '-' || byte == '.';
}

static size_t name_length(const char *text)
{
    size_t length = 0;

    while (is_name(text[length]))
        length++;
    return length;
}

/* Only where one of these begins is a part compared: a dump has millions of letters. */
static bool may_begin(char byte)
{
    const char upper = (char)toupper((unsigned char)byte);

    return upper == 'S' || upper == 'P' || upper == 'T' || upper == 'K' || upper == 'C' ||
           upper == 'A';
}

static bool begins_part(const char *name, size_t left_bytes)
{
    static const char *const parts[] = {"SECRET", "PASS", "TOKEN", "KEY", "CREDENTIAL", "AUTH"};

    for (size_t at = 0; at < ARRAY_SIZE(parts); at++)
        if (strlen(parts[at]) <= left_bytes && strncasecmp(name, parts[at], strlen(parts[at])) == 0)
            return true;
    return false;
}

bool redact_is_secret(const char *name, size_t length_bytes)
{
    for (size_t at = 0; at < length_bytes; at++)
        if (may_begin(name[at]) && begins_part(name + at, length_bytes - at))
            return true;
    return false;
}

/* From behind a name to its value; 0: it has none. Of an option the value is the next word. */
static size_t gap(const char *behind, bool is_option)
{
    const char *at = behind + (*behind == '"');

    at += strspn(at, " ");
    if (*at == '=' || *at == ':' || (is_option && *at == ','))
        return (size_t)(at - behind) + 1 + strspn(at + 1, " (\"");
    return is_option ? strspn(behind, " ") : 0;
}

/* From the start of a URL's authority to the host; 0: it names no user. */
static size_t user_bytes(const char *authority)
{
    const size_t length = strcspn(authority, "/ \"\n");
    const char *at = memrchr(authority, '@', length);

    return at ? (size_t)(at - authority) : 0;
}

/* The text at `at` is shown up to `ret_shown`, and hidden from there to the returned length. */
static size_t measure(const char *at, size_t *ret_shown)
{
    const size_t name = name_length(at);

    *ret_shown = name > 0 ? name : 1;
    if (strncmp(at, ARGUMENTS, strlen(ARGUMENTS)) == 0) {
        *ret_shown = strlen(ARGUMENTS);
        return strcspn(at, "\n");
    }
    if (strncmp(at, "://", 3) == 0) {
        *ret_shown = 3;
        return 3 + user_bytes(at + 3);
    }
    const size_t value = redact_is_secret(at, name) ? gap(at + name, at[0] == '-') : 0;
    if (value == 0)
        return *ret_shown;
    *ret_shown = name + value;
    return *ret_shown + strcspn(at + *ret_shown, "\"\n");
}

void redact_write(const char *text, FILE *out)
{
    while (*text != '\0') {
        size_t shown;
        const size_t end = measure(text, &shown);

        fwrite(text, 1, shown, out);
        if (end > shown)
            fputs(REDACT_HIDDEN, out);
        text += end;
    }
}
