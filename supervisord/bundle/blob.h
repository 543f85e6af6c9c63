/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * blob - the bytes of a bundle and their digest, shared by all who use them.
 *
 * They hold keys and passwords, so the last user wipes them. NULL is no blob.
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

/* A copy with one user; NULL without memory. */
struct blob *blob_new(const void *bytes, size_t length_bytes);

/* One user less, and the end of it with the last one. */
void blob_unref(struct blob *blob);

/* `slot` uses `blob` from now on, instead of what it used before. */
void blob_set(struct blob **slot, struct blob *blob);

#endif
