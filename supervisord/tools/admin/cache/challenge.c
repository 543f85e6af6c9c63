/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/challenge.h"

#include <string.h>

struct reader {
    const char *next, *end;
};

static void skip_separators(struct reader *reader)
{
    while (reader->next < reader->end && (*reader->next == ' ' || *reader->next == ','))
        reader->next++;
}

/* `word` is in lowercase, and matches any case. */
static bool take_word(struct reader *reader, const char *word)
{
    const size_t length = strlen(word);

    skip_separators(reader);
    if ((size_t)(reader->end - reader->next) < length)
        return false;
    for (size_t i = 0; i < length; i++) {
        const char c = reader->next[i];

        if ((c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) != word[i])
            return false;
    }
    reader->next += length;
    return true;
}

/* Reads up to the next comma outside quotes, and drops the quotes. */
static void take_value(struct reader *reader, char *value, size_t size_bytes)
{
    bool is_quoted = false, is_valid = true;
    size_t length = 0;

    for (; reader->next < reader->end && (is_quoted || *reader->next != ','); reader->next++) {
        const char c = *reader->next;

        if (c == '"')
            is_quoted = !is_quoted;
        else if (c < ' ' || c > '~' || c == '\\' || length + 1 == size_bytes)
            is_valid = false;
        else if (is_quoted || c != ' ')
            value[length++] = c;
    }
    value[is_valid && !is_quoted ? length : 0] = '\0';
}

bool admin_cache_challenge_parse(const char *line, size_t length,
                                 struct admin_cache_challenge *ret_challenge)
{
    while (length > 0 && (line[length - 1] == '\r' || line[length - 1] == '\n'))
        length--;
    struct reader reader = {line, line + length};
    char ignored[1];

    if (!take_word(&reader, "www-authenticate:") || !take_word(&reader, "bearer "))
        return false;
    *ret_challenge = (struct admin_cache_challenge){"", ""};
    while (reader.next < reader.end)
        if (take_word(&reader, "realm="))
            take_value(&reader, ret_challenge->realm, sizeof(ret_challenge->realm));
        else if (take_word(&reader, "service="))
            take_value(&reader, ret_challenge->service, sizeof(ret_challenge->service));
        else
            take_value(&reader, ignored, sizeof(ignored));
    return true;
}
