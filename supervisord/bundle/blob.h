/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * blob - the reference-counted content of a bundle, with its digest.
 *
 * Bundles contain keys and passwords, so the memory is wiped when the last reference is dropped.
 * NULL stands for no blob.
 */
#ifndef SUPERVISORD_BUNDLE_BLOB_H
#define SUPERVISORD_BUNDLE_BLOB_H

#include <stdint.h>

#include "base/digest.h"

struct blob {
    size_t refcount;
    char digest[DIGEST_TEXT_BYTES];
    size_t length_bytes;
    uint8_t bytes[];
};

/* Returns a copy of the bytes with one reference, or NULL if out of memory. */
struct blob *blob_new(const void *bytes, size_t length_bytes);

/* Drops a reference. Frees the blob if that was the last reference. */
void blob_unref(struct blob *blob);

/* Stores a new reference to `blob` in `slot`, and drops the reference that `slot` held before. */
void blob_replace_ref(struct blob **slot, struct blob *blob);

#endif
