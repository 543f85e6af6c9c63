/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/key.h"

#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"

#define DIGITS                      "0123456789"
#define LOWER_ALPHANUMERIC          DIGITS "abcdefghijklmnopqrstuvwxyz"
#define ALPHANUMERIC                LOWER_ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define HEX_DIGITS                  DIGITS "abcdef"
#define DIGEST_ALGORITHM_LENGTH_MAX 15
#define DIGEST_HEX_LENGTH_MIN       32
#define DIGEST_HEX_LENGTH_MAX       128
#define SHA256_HEX_LENGTH           64
#define REPOSITORY_LENGTH_MAX       255
#define TAG_LENGTH_MAX              128

static bool skip_prefix(const char **cursor, const char *prefix)
{
    if (strncmp(*cursor, prefix, strlen(prefix)) != 0)
        return false;
    *cursor += strlen(prefix);
    return true;
}

/*
 * Returns the number of hex digits in a digest of the algorithm named at the start of the string,
 * or 0 if Distribution does not support it.
 */
static size_t get_digest_hex_length(const char *algorithm)
{
    if (strspn(algorithm, LOWER_ALPHANUMERIC) != strlen("sha256"))
        return 0;
    if (skip_prefix(&algorithm, "sha256"))
        return SHA256_HEX_LENGTH;
    if (skip_prefix(&algorithm, "sha384"))
        return 96;
    return skip_prefix(&algorithm, "sha512") ? DIGEST_HEX_LENGTH_MAX : 0;
}

/*
 * Parses "ALGORITHM", `separator` and "HEX", and advances the cursor. Unknown algorithms are
 * accepted, so that links written by a future registry version still protect their blobs.
 */
static bool parse_digest(const char **cursor, char separator,
                         char ret_digest[STORE_KEY_DIGEST_BYTES])
{
    const size_t algorithm_length = strspn(*cursor, LOWER_ALPHANUMERIC),
                 expected_digit_count = get_digest_hex_length(*cursor);

    if (algorithm_length == 0 || algorithm_length > DIGEST_ALGORITHM_LENGTH_MAX ||
        (*cursor)[algorithm_length] != separator)
        return false;
    const size_t digit_count = strspn(*cursor + algorithm_length + 1, HEX_DIGITS),
                 length = algorithm_length + 1 + digit_count;
    if (expected_digit_count != 0
            ? digit_count != expected_digit_count
            : digit_count < DIGEST_HEX_LENGTH_MIN || digit_count > DIGEST_HEX_LENGTH_MAX)
        return false;
    memcpy(ret_digest, *cursor, length);
    ret_digest[algorithm_length] = ':';
    ret_digest[length] = '\0';
    *cursor += length;
    return true;
}

/* Parses "/ALGORITHM/HEX/link" at the end of a key. Returns `kind` if the whole pattern matches. */
static enum store_key_kind parse_link_path(const char *rest, enum store_key_kind kind,
                                           struct store_parsed_key *parsed_key)
{
    if (*rest == '\0')
        return STORE_KEY_DIRECTORY;
    if (!skip_prefix(&rest, "/"))
        return STORE_KEY_OTHER;
    if (get_digest_hex_length(rest) != 0 && rest[strspn(rest, LOWER_ALPHANUMERIC)] == '\0')
        return STORE_KEY_DIRECTORY;
    if (!parse_digest(&rest, '/', parsed_key->digest))
        return STORE_KEY_OTHER;
    if (*rest == '\0' && store_key_is_supported_digest(parsed_key->digest))
        return STORE_KEY_DIRECTORY;
    return strcmp(rest, "/link") == 0 ? kind : STORE_KEY_OTHER;
}

/* Parses the part of a key that follows "blobs". */
static enum store_key_kind parse_blob_path(const char *rest, struct store_parsed_key *parsed_key)
{
    if (*rest == '\0' || strcmp(rest, "/sha256") == 0)
        return STORE_KEY_DIRECTORY;
    if (!skip_prefix(&rest, "/sha256/") || strspn(rest, HEX_DIGITS) != 2)
        return STORE_KEY_OTHER;
    if (rest[2] == '\0')
        return STORE_KEY_DIRECTORY;
    const char *hex = rest + 3;
    if (rest[2] != '/' || strspn(hex, HEX_DIGITS) != SHA256_HEX_LENGTH || memcmp(rest, hex, 2) != 0)
        return STORE_KEY_OTHER;
    memcpy(parsed_key->digest, STORE_KEY_SHA256_PREFIX, strlen(STORE_KEY_SHA256_PREFIX));
    memcpy(parsed_key->digest + strlen(STORE_KEY_SHA256_PREFIX), hex, SHA256_HEX_LENGTH);
    if (hex[SHA256_HEX_LENGTH] == '\0')
        return STORE_KEY_DIRECTORY;
    return strcmp(hex + SHA256_HEX_LENGTH, "/data") == 0 ? STORE_KEY_BLOB_DATA : STORE_KEY_OTHER;
}

static bool is_valid_tag(const char *tag, size_t length)
{
    return length <= TAG_LENGTH_MAX && strspn(tag, ALPHANUMERIC "_") > 0 &&
           strspn(tag, ALPHANUMERIC "_.-") == length;
}

static enum store_key_kind parse_tag_path(const char *key, const char *tag,
                                          struct store_parsed_key *parsed_key)
{
    const size_t length = strcspn(tag, "/");
    const char *rest = tag + length;

    parsed_key->tag_offset = (size_t)(tag - key);
    parsed_key->tag_length = length;
    if (*rest == '\0' || strcmp(rest, "/current") == 0)
        return is_valid_tag(tag, length) ? STORE_KEY_DIRECTORY : STORE_KEY_OTHER;
    if (strcmp(rest, "/current/link") == 0)
        return STORE_KEY_TAG_CURRENT_LINK;
    /*
     * Directories below a tag's index/ are not reported as STORE_KEY_DIRECTORY. Their links keep no
     * blob alive, so it is harmless if they are missing from a listing.
     */
    return skip_prefix(&rest, "/index") && parse_link_path(rest, STORE_KEY_TAG_HISTORY_LINK,
                                                           parsed_key) == STORE_KEY_TAG_HISTORY_LINK
               ? STORE_KEY_TAG_HISTORY_LINK
               : STORE_KEY_OTHER;
}

static enum store_key_kind parse_repository_subpath(const char *key,
                                                    struct store_parsed_key *parsed_key)
{
    const char *rest = key + parsed_key->repo_prefix_length;

    if (skip_prefix(&rest, "_layers"))
        return parse_link_path(rest, STORE_KEY_LAYER_LINK, parsed_key);
    if (skip_prefix(&rest, STORE_KEY_MANIFESTS_DIR "revisions"))
        return parse_link_path(rest, STORE_KEY_REVISION_LINK, parsed_key);
    if (skip_prefix(&rest, STORE_KEY_TAGS_DIR))
        return parse_tag_path(key, rest, parsed_key);
    return strcmp(rest, "_manifests") == 0 || strcmp(rest, STORE_KEY_MANIFESTS_DIR "tags") == 0
               ? STORE_KEY_DIRECTORY
               : STORE_KEY_OTHER;
}

/*
 * Returns true for a valid component of a repository name: groups of `allowed_chars`, separated by
 * one dot, by hyphens, or by up to `underscores_max` underscores.
 */
static bool is_valid_name_component(const char *name, const char *allowed_chars,
                                    size_t underscores_max)
{
    for (size_t group_length = strspn(name, allowed_chars); group_length > 0;
         group_length = strspn(name, allowed_chars)) {
        name += group_length;
        if (*name == '\0' || *name == '/')
            return true;
        if (*name == '_' && strspn(name, "_") <= underscores_max)
            name += strspn(name, "_");
        else
            name += *name == '.' ? 1 : strspn(name, "-");
    }
    return false;
}

/*
 * Validates a repository name. The first component may also be a host name, which allows upper
 * case.
 */
static bool is_valid_repository_name(const char *name)
{
    if (!is_valid_name_component(name, LOWER_ALPHANUMERIC, 2) &&
        !is_valid_name_component(name, ALPHANUMERIC, 0))
        return false;
    for (const char *slash = strchr(name, '/'); slash && slash[1] != '_';
         slash = strchr(slash + 1, '/'))
        if (!is_valid_name_component(slash + 1, LOWER_ALPHANUMERIC, 2))
            return false;
    return true;
}

bool store_key_is_valid_repository(const char *repository)
{
    return strlen(repository) <= REPOSITORY_LENGTH_MAX && !strstr(repository, "/_") &&
           is_valid_repository_name(repository);
}

bool store_key_is_valid_name(const char *repository, const char *tag)
{
    return store_key_is_valid_repository(repository) && is_valid_tag(tag, strlen(tag));
}

struct store_parsed_key store_key_parse(const char *key)
{
    struct store_parsed_key parsed_key = {.kind = STORE_KEY_OTHER};
    const char *rest = key, *name_end = strstr(key, "/_");

    /*
     * The registry never uses keys with these path elements, and in a URL they would address a
     * different object.
     */
    if (strstr(key, "/../") || strstr(key, "/./") || strstr(key, "//"))
        return parsed_key;
    if (skip_prefix(&rest, "blobs")) {
        parsed_key.kind = parse_blob_path(rest, &parsed_key);
    } else if (strcmp(key, "repositories") == 0) {
        parsed_key.kind = STORE_KEY_DIRECTORY;
    } else if (skip_prefix(&rest, STORE_KEY_REPOSITORIES_DIR) && *rest != '_') {
        parsed_key.repo_prefix_length = name_end ? (size_t)(name_end + 1 - key) : 0;
        parsed_key.kind =
            name_end ? parse_repository_subpath(key, &parsed_key) : STORE_KEY_DIRECTORY;
        if (parsed_key.kind == STORE_KEY_DIRECTORY && !is_valid_repository_name(rest))
            parsed_key.kind = STORE_KEY_OTHER;
    }
    return parsed_key;
}

static bool is_upload_directory(const char *directory)
{
    const size_t repository_length = store_key_parse(directory).repo_prefix_length;
    const char *rest = directory + repository_length;

    return repository_length > 0 && skip_prefix(&rest, STORE_KEY_UPLOADS_DIR) &&
           strcmp(rest + strcspn(rest, "/"), "/") == 0;
}

bool store_key_get_main_object(const char *directory, char ret_key[STORE_KEY_BYTES])
{
    static const char *const names[] = {"data", "link", "current/link"};

    if (is_upload_directory(directory))
        return strbuf_format_exact(ret_key, STORE_KEY_BYTES, "%sstartedat", directory) == 0;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (strbuf_format_exact(ret_key, STORE_KEY_BYTES, "%s%s", directory, names[i]) < 0)
            return false;
        const enum store_key_kind kind = store_key_parse(ret_key).kind;
        if (kind != STORE_KEY_OTHER && kind != STORE_KEY_DIRECTORY)
            return true;
    }
    return false;
}

bool store_key_parse_digest(const char *bytes, size_t length,
                            char ret_digest[STORE_KEY_DIGEST_BYTES])
{
    char string[STORE_KEY_DIGEST_BYTES] = "";
    const char *cursor = string;

    if (length >= sizeof(string))
        return false;
    memcpy(string, bytes, length);
    return parse_digest(&cursor, ':', ret_digest) && cursor == string + length;
}

bool store_key_is_sha256(const char *digest)
{
    return skip_prefix(&digest, STORE_KEY_SHA256_PREFIX);
}

bool store_key_is_supported_digest(const char *digest)
{
    return get_digest_hex_length(digest) != 0;
}

const char *store_key_signature_suffix(size_t i)
{
    static const char suffixes[][6] = {"", ".sig", ".att", ".sbom"};

    return i < ARRAY_SIZE(suffixes) ? suffixes[i] : NULL;
}

bool store_key_parse_signature_tag(const char *tag, size_t length,
                                   char ret_signed_digest[STORE_KEY_DIGEST_BYTES])
{
    char string[TAG_LENGTH_MAX + 1] = "";
    const char *cursor = string;

    if (length > TAG_LENGTH_MAX)
        return false;
    memcpy(string, tag, length);
    if (!parse_digest(&cursor, '-', ret_signed_digest) || !store_key_is_sha256(ret_signed_digest))
        return false;
    for (size_t i = 0; store_key_signature_suffix(i); i++)
        if (strcmp(cursor, store_key_signature_suffix(i)) == 0)
            return true;
    return false;
}
