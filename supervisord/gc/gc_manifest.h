/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_manifest - the blobs that a manifest names.
 *
 * Knows images and indexes of OCI and of Docker's schema 2, and refuses all else. Every member
 * called "digest" counts, wherever it stands and in any case of letters, as Go reads JSON: a blob
 * too many is only kept.
 */
#ifndef SUPERVISORD_GC_GC_MANIFEST_H
#define SUPERVISORD_GC_GC_MANIFEST_H

#include "base/digest.h"
#include "base/err.h"

#define GC_MANIFEST_BYTES ((size_t)4 * 1024 * 1024) /* as much as a registry accepts */

/* `is_subject`: the manifest is a signature or the like of that one. Returns 0 or a negative errno. */
typedef int gc_manifest_take(void *owner, const char *digest, bool is_subject);

/* Returns 0, or a negative errno and the rest of a sentence: "is no JSON". */
int gc_manifest_read(const char *bytes, size_t length_bytes, gc_manifest_take *take, void *owner,
                     struct err *err);

#endif
