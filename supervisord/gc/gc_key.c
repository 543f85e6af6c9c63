/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_key.h"

#include <string.h>

#define DIGITS    (DIGEST_TEXT_BYTES - 1)
#define ALGORITHM "sha256:"

static bool skip(const char **at, const char *word)
{
    if (strncmp(*at, word, strlen(word)) != 0)
        return false;
    *at += strlen(word);
    return true;
}

static bool take_digest(const char **at, char ret_digest[DIGEST_TEXT_BYTES])
{
    if (strspn(*at, "0123456789abcdef") != DIGITS)
        return false;
    memcpy(ret_digest, *at, DIGITS);
    ret_digest[DIGITS] = '\0';
    *at += DIGITS;
    return true;
}

static bool is_link(const char *at, char ret_digest[DIGEST_TEXT_BYTES])
{
    return take_digest(&at, ret_digest) && strcmp(at, "/link") == 0;
}

static bool is_data(const char *folder, char ret_digest[DIGEST_TEXT_BYTES])
{
    const char *at = folder + strcspn(folder, "/");

    return at == folder + 2 && skip(&at, "/") && take_digest(&at, ret_digest) &&
           memcmp(folder, ret_digest, 2) == 0 && strcmp(at, "/data") == 0;
}

static enum gc_key_kind parse_in_repository(const char *at, char ret_digest[DIGEST_TEXT_BYTES])
{
    if (skip(&at, "_uploads/") || at[strlen(at) - 1] == '/')
        return GC_KEY_OTHER;
    if (skip(&at, "_layers/"))
        return skip(&at, "sha256/") && is_link(at, ret_digest) ? GC_KEY_LAYER : GC_KEY_OTHER;
    if (skip(&at, GC_KEY_REVISIONS)) {
        if (!take_digest(&at, ret_digest))
            return GC_KEY_UNKNOWN;
        return strcmp(at, "/link") == 0 ? GC_KEY_REVISION : GC_KEY_OTHER;
    }
    if (!skip(&at, GC_KEY_MANIFESTS "tags/"))
        return GC_KEY_UNKNOWN;
    at += strcspn(at, "/");
    if (strcmp(at, "/current/link") == 0)
        return GC_KEY_TAG;
    return skip(&at, "/index/sha256/") && is_link(at, ret_digest) ? GC_KEY_HISTORY : GC_KEY_OTHER;
}

struct gc_key gc_key_parse(const char *key)
{
    struct gc_key parsed = {.kind = GC_KEY_OTHER};
    const char *at = key, *name_end = strstr(key, "/_");

    if (strstr(key, "/../") || strstr(key, "/./")) {
        parsed.kind = GC_KEY_UNKNOWN; /* as a path it leads to another key */
    } else if (skip(&at, GC_KEY_BLOBS "sha256/")) {
        parsed.kind = is_data(at, parsed.digest) ? GC_KEY_DATA : GC_KEY_OTHER;
    } else if (skip(&at, GC_KEY_REPOSITORIES) && name_end) {
        parsed.repository_bytes = (size_t)(name_end + 1 - key);
        parsed.kind = parse_in_repository(name_end + 1, parsed.digest);
    }
    return parsed;
}

bool gc_key_digest(const char *bytes, size_t length_bytes, char ret_digest[DIGEST_TEXT_BYTES])
{
    char text[sizeof(ALGORITHM) + DIGITS] = "";
    const char *at = text;

    if (length_bytes != sizeof(text) - 1)
        return false;
    memcpy(text, bytes, length_bytes);
    return skip(&at, ALGORITHM) && take_digest(&at, ret_digest);
}
