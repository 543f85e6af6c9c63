/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key - classifies the object keys (paths) below docker/registry/v2/ in a registry's storage.
 *
 * Pure: no I/O, clock or global state. The layout is that of registry/storage/paths.go in
 * Distribution. No component of a repository name starts with an underscore, so the name ends
 * before the first component that does.
 */
#ifndef SUPERVISORD_STORE_KEY_H
#define SUPERVISORD_STORE_KEY_H

#include <stddef.h>

#include "base/digest.h"

#define STORE_KEY_BYTES            1025 /* S3's maximum key length, plus the NUL. */
#define STORE_KEY_DIGEST_BYTES     DIGEST_WITH_ALGORITHM_BYTES
#define STORE_KEY_SHA256_PREFIX    "sha256:"
#define STORE_KEY_BLOBS_DIR        "blobs/"
#define STORE_KEY_REPOSITORIES_DIR "repositories/"
#define STORE_KEY_LAYERS_DIR       "_layers/"
#define STORE_KEY_UPLOADS_DIR      "_uploads/"
#define STORE_KEY_MANIFESTS_DIR    "_manifests/"
#define STORE_KEY_REVISIONS_DIR    STORE_KEY_MANIFESTS_DIR "revisions/"
#define STORE_KEY_TAGS_DIR         STORE_KEY_MANIFESTS_DIR "tags/"

enum store_key_kind {
    STORE_KEY_OTHER,     /* Uploads and stray files. They reference no blob. */
    STORE_KEY_DIRECTORY, /* The path of one of the registry's directories, without a trailing slash. */
    STORE_KEY_BLOB_DATA,  /* blobs/sha256/XX/HEX/data, where XX is the first two digits of HEX. */
    STORE_KEY_LAYER_LINK, /* repositories/NAME/_layers/ALGORITHM/HEX/link */
    STORE_KEY_REVISION_LINK,    /* repositories/NAME/_manifests/revisions/ALGORITHM/HEX/link */
    STORE_KEY_TAG_CURRENT_LINK, /* repositories/NAME/_manifests/tags/TAG/current/link */
    STORE_KEY_TAG_HISTORY_LINK, /* repositories/NAME/_manifests/tags/TAG/index/ALGORITHM/HEX/link */
};

struct store_parsed_key {
    enum store_key_kind kind;
    char digest[STORE_KEY_DIGEST_BYTES]; /* "ALGORITHM:HEX" if the key contains a digest. */
    /* Length of "repositories/NAME/"; 0 if the key has no complete repository name. */
    size_t repo_prefix_length;
    size_t tag_offset, tag_length; /* Position of the tag name in the key; 0 if there is no tag. */
};

struct store_parsed_key store_key_parse(const char *key);

/*
 * Returns true if the directory holds one blob, link, tag or upload. `ret_key` then receives the key
 * of its main object: the data, the link, the current link or "startedat".
 */
bool store_key_get_main_object(const char *directory, char ret_key[STORE_KEY_BYTES]);

/*
 * Returns true if the bytes are exactly one digest, "ALGORITHM:HEX", and copies it to `ret_digest`.
 */
bool store_key_parse_digest(const char *bytes, size_t length,
                            char ret_digest[STORE_KEY_DIGEST_BYTES]);

/* These return true if Distribution accepts the names. */
bool store_key_is_valid_repository(const char *repository);
bool store_key_is_valid_name(const char *repository, const char *tag);

bool store_key_is_sha256(const char *digest);

/* Returns true if Distribution accepts uploads with this digest's algorithm. */
bool store_key_is_supported_digest(const char *digest);

/*
 * Returns the i-th suffix that a signature tag can have ("", ".sig", ".att", ".sbom"), or NULL
 * after the last one.
 */
const char *store_key_signature_suffix(size_t i);

/*
 * Returns true if the tag is "sha256-HEX" plus a signature suffix such as ".sig".
 * `ret_signed_digest` receives the digest of the signed manifest.
 */
bool store_key_parse_signature_tag(const char *tag, size_t length,
                                   char ret_signed_digest[STORE_KEY_DIGEST_BYTES]);

#endif
