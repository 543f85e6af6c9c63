/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/key.h"

#include <string.h>

#include "base/macro.h"

#define DIGITS        "0123456789"
#define LOWER         DIGITS "abcdefghijklmnopqrstuvwxyz"
#define ALPHANUMERIC  LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define HEX           DIGITS "abcdef"
#define ALGORITHM_MAX 15
#define HEX_MIN       32
#define HEX_MAX       128
#define SHA256_DIGITS 64
#define TAG_MAX       128

static bool skip(const char **cursor, const char *prefix)
{
    if (strncmp(*cursor, prefix, strlen(prefix)) != 0)
        return false;
    *cursor += strlen(prefix);
    return true;
}

/* The length of a digest whose algorithm starts the string; 0: Distribution has no such algorithm. */
static size_t hex_length(const char *algorithm)
{
    if (strspn(algorithm, LOWER) != strlen("sha256"))
        return 0;
    if (skip(&algorithm, "sha256"))
        return SHA256_DIGITS;
    if (skip(&algorithm, "sha384"))
        return 96;
    return skip(&algorithm, "sha512") ? HEX_MAX : 0;
}

/* Unknown algorithms are accepted, so that links which a later registry writes keep their blobs. */
static bool take_digest(const char **cursor, char separator, char ret_digest[GC_KEY_DIGEST_BYTES])
{
    const size_t algorithm = strspn(*cursor, LOWER), expected = hex_length(*cursor);

    if (algorithm == 0 || algorithm > ALGORITHM_MAX || (*cursor)[algorithm] != separator)
        return false;
    const size_t digits = strspn(*cursor + algorithm + 1, HEX), length = algorithm + 1 + digits;
    if (expected != 0 ? digits != expected : digits < HEX_MIN || digits > HEX_MAX)
        return false;
    memcpy(ret_digest, *cursor, length);
    ret_digest[algorithm] = ':';
    ret_digest[length] = '\0';
    *cursor += length;
    return true;
}

/* `rest` follows the name of a directory that contains ALGORITHM/HEX/link. */
static enum gc_key_kind parse_link(const char *rest, enum gc_key_kind kind, struct gc_key *parsed)
{
    if (*rest == '\0')
        return GC_KEY_DIRECTORY;
    if (!skip(&rest, "/"))
        return GC_KEY_OTHER;
    if (hex_length(rest) != 0 && rest[strspn(rest, LOWER)] == '\0')
        return GC_KEY_DIRECTORY;
    if (!take_digest(&rest, '/', parsed->digest))
        return GC_KEY_OTHER;
    if (*rest == '\0' && gc_key_is_supported(parsed->digest))
        return GC_KEY_DIRECTORY;
    return strcmp(rest, "/link") == 0 ? kind : GC_KEY_OTHER;
}

/* `rest` follows "blobs". */
static enum gc_key_kind parse_blob(const char *rest, struct gc_key *parsed)
{
    if (*rest == '\0' || strcmp(rest, "/sha256") == 0)
        return GC_KEY_DIRECTORY;
    if (!skip(&rest, "/sha256/") || strspn(rest, HEX) != 2)
        return GC_KEY_OTHER;
    if (rest[2] == '\0')
        return GC_KEY_DIRECTORY;
    const char *hex = rest + 3;
    if (rest[2] != '/' || strspn(hex, HEX) != SHA256_DIGITS || memcmp(rest, hex, 2) != 0)
        return GC_KEY_OTHER;
    memcpy(parsed->digest, GC_KEY_SHA256, strlen(GC_KEY_SHA256));
    memcpy(parsed->digest + strlen(GC_KEY_SHA256), hex, SHA256_DIGITS);
    if (hex[SHA256_DIGITS] == '\0')
        return GC_KEY_DIRECTORY;
    return strcmp(hex + SHA256_DIGITS, "/data") == 0 ? GC_KEY_DATA : GC_KEY_OTHER;
}

static enum gc_key_kind parse_tag(const char *key, const char *tag, struct gc_key *parsed)
{
    const size_t length = strcspn(tag, "/");
    const char *rest = tag + length;
    const bool is_valid = length <= TAG_MAX && strspn(tag, ALPHANUMERIC "_") > 0 &&
                          strspn(tag, ALPHANUMERIC "_.-") == length;

    parsed->tag_offset = (size_t)(tag - key);
    parsed->tag_length = length;
    if (*rest == '\0' || strcmp(rest, "/current") == 0)
        return is_valid ? GC_KEY_DIRECTORY : GC_KEY_OTHER;
    if (strcmp(rest, "/current/link") == 0)
        return GC_KEY_TAG;
    /* History links keep nothing alive, so it does no harm if they are hidden. */
    return skip(&rest, "/index") && parse_link(rest, GC_KEY_HISTORY, parsed) == GC_KEY_HISTORY
               ? GC_KEY_HISTORY
               : GC_KEY_OTHER;
}

static enum gc_key_kind parse_in_repository(const char *key, struct gc_key *parsed)
{
    const char *rest = key + parsed->repository_length;

    if (skip(&rest, "_layers"))
        return parse_link(rest, GC_KEY_LAYER, parsed);
    if (skip(&rest, GC_KEY_MANIFESTS "revisions"))
        return parse_link(rest, GC_KEY_REVISION, parsed);
    if (skip(&rest, GC_KEY_TAGS))
        return parse_tag(key, rest, parsed);
    return strcmp(rest, "_manifests") == 0 || strcmp(rest, GC_KEY_MANIFESTS "tags") == 0
               ? GC_KEY_DIRECTORY
               : GC_KEY_OTHER;
}

/* Runs of `letters`, joined by a dot, by hyphens, or by up to `underscores_max` underscores. */
static bool is_component(const char *name, const char *letters, size_t underscores_max)
{
    for (size_t run = strspn(name, letters); run > 0; run = strspn(name, letters)) {
        name += run;
        if (*name == '\0' || *name == '/')
            return true;
        if (*name == '_' && strspn(name, "_") <= underscores_max)
            name += strspn(name, "_");
        else
            name += *name == '.' ? 1 : strspn(name, "-");
    }
    return false;
}

/* The registry reads the first component as a host name if it can, which allows upper case. */
static bool is_repository_name(const char *name)
{
    if (!is_component(name, LOWER, 2) && !is_component(name, ALPHANUMERIC, 0))
        return false;
    for (const char *slash = strchr(name, '/'); slash && slash[1] != '_';
         slash = strchr(slash + 1, '/'))
        if (!is_component(slash + 1, LOWER, 2))
            return false;
    return true;
}

struct gc_key gc_key_parse(const char *key)
{
    struct gc_key parsed = {.kind = GC_KEY_OTHER};
    const char *rest = key, *name_end = strstr(key, "/_");

    /* The registry never uses such a key, and as a URL it would lead to another one. */
    if (strstr(key, "/../") || strstr(key, "/./") || strstr(key, "//"))
        return parsed;
    if (skip(&rest, "blobs")) {
        parsed.kind = parse_blob(rest, &parsed);
    } else if (strcmp(key, "repositories") == 0) {
        parsed.kind = GC_KEY_DIRECTORY;
    } else if (skip(&rest, GC_KEY_REPOSITORIES) && *rest != '_') {
        parsed.repository_length = name_end ? (size_t)(name_end + 1 - key) : 0;
        parsed.kind = name_end ? parse_in_repository(key, &parsed) : GC_KEY_DIRECTORY;
        if (parsed.kind == GC_KEY_DIRECTORY && !is_repository_name(rest))
            parsed.kind = GC_KEY_OTHER;
    }
    return parsed;
}

bool gc_key_parse_digest(const char *bytes, size_t length, char ret_digest[GC_KEY_DIGEST_BYTES])
{
    char string[GC_KEY_DIGEST_BYTES] = "";
    const char *cursor = string;

    if (length >= sizeof(string))
        return false;
    memcpy(string, bytes, length);
    return take_digest(&cursor, ':', ret_digest) && cursor == string + length;
}

bool gc_key_is_sha256(const char *digest)
{
    return skip(&digest, GC_KEY_SHA256);
}

bool gc_key_is_supported(const char *digest)
{
    return hex_length(digest) != 0;
}

const char *gc_key_signature_suffix(size_t i)
{
    static const char suffixes[][6] = {"", ".sig", ".att", ".sbom"};

    return i < ARRAY_SIZE(suffixes) ? suffixes[i] : NULL;
}

bool gc_key_parse_signature_tag(const char *tag, size_t length,
                                char ret_subject[GC_KEY_DIGEST_BYTES])
{
    char string[TAG_MAX + 1] = "";
    const char *cursor = string;

    if (length > TAG_MAX)
        return false;
    memcpy(string, tag, length);
    if (!take_digest(&cursor, '-', ret_subject) || !gc_key_is_sha256(ret_subject))
        return false;
    for (size_t i = 0; gc_key_signature_suffix(i); i++)
        if (strcmp(cursor, gc_key_signature_suffix(i)) == 0)
            return true;
    return false;
}
