/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_key - the meaning of a key below docker/registry/v2/.
 *
 * Pure. Source: registry/storage/paths.go of Distribution. No part of a repository's name begins
 * with an underscore, so the first such part ends the name.
 */
#ifndef SUPERVISORD_GC_GC_KEY_H
#define SUPERVISORD_GC_GC_KEY_H

#include "base/digest.h"

#define GC_KEY_BYTES        1025 /* as S3 allows */
#define GC_KEY_BLOBS        "blobs/"
#define GC_KEY_REPOSITORIES "repositories/"
#define GC_KEY_MANIFESTS    "_manifests/"
#define GC_KEY_REVISIONS    GC_KEY_MANIFESTS "revisions/sha256/"

enum gc_key_kind {
    GC_KEY_OTHER,    /* names no blob, and is never deleted: uploads, temporary files */
    GC_KEY_UNKNOWN,  /* may stand for a manifest, in a way that is not known here */
    GC_KEY_DATA,     /* blobs/sha256/DI/DIGEST/data */
    GC_KEY_LAYER,    /* repositories/NAME/_layers/sha256/DIGEST/link */
    GC_KEY_REVISION, /* repositories/NAME/_manifests/revisions/sha256/DIGEST/link */
    GC_KEY_TAG,      /* repositories/NAME/_manifests/tags/TAG/current/link */
    GC_KEY_HISTORY,  /* repositories/NAME/_manifests/tags/TAG/index/sha256/DIGEST/link */
};

struct gc_key {
    enum gc_key_kind kind;
    char digest[DIGEST_TEXT_BYTES]; /* of the kinds that have one */
    size_t repository_bytes;        /* of "repositories/NAME/" */
};

struct gc_key gc_key_parse(const char *key);

/* Whether these bytes are "sha256:DIGEST" and nothing else. */
bool gc_key_digest(const char *bytes, size_t length_bytes, char ret_digest[DIGEST_TEXT_BYTES]);

#endif
