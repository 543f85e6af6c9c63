/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key - classifies the keys below docker/registry/v2/.
 *
 * Pure. The layout is that of registry/storage/paths.go in Distribution. No component of a
 * repository name starts with an underscore, so the first such component ends the name.
 */
#ifndef SUPERVISORD_GC_KEY_H
#define SUPERVISORD_GC_KEY_H

#include <stdbool.h>
#include <stddef.h>

#define GC_KEY_BYTES        1025 /* the limit of S3 */
#define GC_KEY_DIGEST_BYTES 145  /* ALGORITHM:HEX with up to 15 and 128 characters */
#define GC_KEY_SHA256       "sha256:"
#define GC_KEY_BLOBS        "blobs/"
#define GC_KEY_REPOSITORIES "repositories/"
#define GC_KEY_LAYERS       "_layers/"
#define GC_KEY_MANIFESTS    "_manifests/"
#define GC_KEY_REVISIONS    GC_KEY_MANIFESTS "revisions/"
#define GC_KEY_TAGS         GC_KEY_MANIFESTS "tags/"

enum gc_key_kind {
    GC_KEY_OTHER,     /* keeps no blob and is never deleted: uploads, stray files */
    GC_KEY_DIRECTORY, /* the name, without a slash, of a directory that can contain the keys below */
    GC_KEY_BLOB_DATA,   /* blobs/sha256/HE/HEX/data */
    GC_KEY_LAYER,       /* repositories/NAME/_layers/ALGORITHM/HEX/link */
    GC_KEY_REVISION,    /* repositories/NAME/_manifests/revisions/ALGORITHM/HEX/link */
    GC_KEY_TAG,         /* repositories/NAME/_manifests/tags/TAG/current/link */
    GC_KEY_TAG_HISTORY, /* repositories/NAME/_manifests/tags/TAG/index/ALGORITHM/HEX/link */
};

struct gc_key {
    enum gc_key_kind kind;
    char digest[GC_KEY_DIGEST_BYTES]; /* ALGORITHM:HEX, for the kinds that contain one */
    size_t repository_length;         /* of "repositories/NAME/"; 0: the key has no complete name */
    size_t tag_offset, tag_length;    /* 0: the key contains no tag */
};

struct gc_key gc_key_parse(const char *key);

/* Returns true if the bytes are exactly ALGORITHM:HEX. */
bool gc_key_parse_digest(const char *bytes, size_t length, char ret_digest[GC_KEY_DIGEST_BYTES]);

bool gc_key_is_sha256(const char *digest);

/* Returns true if Distribution accepts uploads with this digest's algorithm. */
bool gc_key_is_supported(const char *digest);

/* The suffixes of signature tags, starting with the empty one. NULL follows the last. */
const char *gc_key_signature_suffix(size_t i);

/* Returns true if the tag is "sha256-HEX" followed by one of those suffixes. */
bool gc_key_parse_signature_tag(const char *tag, size_t length,
                                char ret_subject[GC_KEY_DIGEST_BYTES]);

#endif
