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
#ifndef SUPERVISORD_STORE_MANIFEST_H
#define SUPERVISORD_STORE_MANIFEST_H

#include <stddef.h>
#include <stdint.h>

#include "supervisord/tools/store/key.h"

enum store_reference_kind {
    STORE_REFERENCE_BLOB,
    /*
     * A reference to another manifest: an entry of an image index, or a descriptor with a manifest
     * media type.
     */
    STORE_REFERENCE_CHILD_MANIFEST,
    /* The `subject` field: the manifest is a signature or another OCI referrer of this digest. */
    STORE_REFERENCE_OCI_SUBJECT,
    /*
     * An alias: a link file is stored under one digest (such as a sha512) but contains another.
     * Manifests never produce this kind.
     */
    STORE_REFERENCE_DIGEST_ALIAS,
};

/*
 * Called for each reference. `digest` is "ALGORITHM:HEX" and can be reported more than once.
 * Returns 0 or a negative errno.
 */
typedef int store_manifest_reference_callback(void *owner, const char *digest,
                                              enum store_reference_kind kind);

/*
 * Calls `callback` for each digest that the manifest references, but only if the manifest is valid.
 * Returns 0, -EBADMSG if the bytes are not a JSON object, -ENOTSUP if the format is unknown, or the
 * callback's error.
 */
int store_manifest_parse(const char *bytes, size_t length,
                         store_manifest_reference_callback *callback, void *owner);

/* Whether the bytes are a manifest of Docker's schema 1, which Distribution 3 does not serve. */
bool store_manifest_is_schema1(const char *bytes, size_t length);

enum store_descriptor_kind {
    STORE_DESCRIPTOR_BLOB,              /* A config or a layer. */
    STORE_DESCRIPTOR_MANIFEST,          /* An index entry with the media type of a manifest. */
    STORE_DESCRIPTOR_OTHER_INDEX_ENTRY, /* Such as a layer in a BuildKit cache index. */
    STORE_DESCRIPTOR_FOREIGN_LAYER,     /* It has `urls`, so the registry need not store it. */
};

struct store_descriptor {
    char digest[STORE_KEY_DIGEST_BYTES];
    uint64_t size_bytes; /* 0 if the manifest has no valid size. */
    enum store_descriptor_kind kind;
};

typedef int store_manifest_descriptor_callback(void *owner,
                                               const struct store_descriptor *descriptor);

/* Calls `callback` for the config, each layer and each index entry of a valid manifest. */
int store_manifest_list_descriptors(const char *bytes, size_t length,
                                    store_manifest_descriptor_callback *callback, void *owner);

#endif
