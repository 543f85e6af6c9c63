/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * manifest - extracts the digests that a manifest references.
 *
 * Pure: no I/O, clock or global state. Reads OCI images and indexes and Docker's schemas 1 and 2.
 * The registry stores whatever Go's encoding/json accepts: duplicate keys, keys in any letter case,
 * invalid UTF-8, numbers of any size and deep nesting. JSON libraries reject or merge some of
 * these, so this file has its own scanner. Every `digest` or `blobSum` member outside `annotations`
 * counts, because a superfluous reference only keeps a blob.
 */
#ifndef SUPERVISORD_GC_MANIFEST_H
#define SUPERVISORD_GC_MANIFEST_H

#include <stddef.h>

enum gc_reference_kind {
    GC_REFERENCE_BLOB,
    GC_REFERENCE_CHILD, /* An index entry, or a descriptor with a manifest media type. */
    /* The `subject` field: the manifest is a signature or another OCI referrer of this digest. */
    GC_REFERENCE_SUBJECT,
    /*
     * Comes from a link file, not a manifest: the digest in the link's path differs from its
     * content.
     */
    GC_REFERENCE_ALIAS,
};

/*
 * Called for each reference. `digest` is "ALGORITHM:HEX" and can be reported more than once.
 * Returns 0 or a negative errno.
 */
typedef int gc_manifest_callback(void *owner, const char *digest, enum gc_reference_kind kind);

/*
 * Returns 0, -EBADMSG if the bytes are not a JSON object, -ENOTSUP if the format is unknown, or the
 * callback's error. The callback is only called for a valid manifest.
 */
int gc_manifest_parse(const char *bytes, size_t length, gc_manifest_callback *callback,
                      void *owner);

#endif
