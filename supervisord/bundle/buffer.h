/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * buffer - the reference-counted content of a bundle, with its digest.
 *
 * Bundles contain keys and passwords, so the memory is wiped when the last reference is dropped.
 * NULL stands for no buffer.
 */
#ifndef SUPERVISORD_BUNDLE_BUFFER_H
#define SUPERVISORD_BUNDLE_BUFFER_H

#include <stdint.h>

#include "base/bundle.h"
#include "base/digest.h"

struct bundle_buffer {
    size_t refcount;
    char digest[DIGEST_TEXT_BYTES];
    size_t length_bytes;
    uint8_t bytes[];
};

/* Returns a copy of the bytes with one reference, or NULL if out of memory. */
struct bundle_buffer *bundle_buffer_new(const void *bytes, size_t length_bytes);

/* The items point into the buffer. Returns false for NULL and for a malformed bundle. */
bool bundle_buffer_decode(const struct bundle_buffer *bundle_data, struct bundle *ret_bundle);

/* Drops a reference. Frees the buffer if that was the last reference. */
void bundle_buffer_unref(struct bundle_buffer *bundle_data);

/*
 * Stores a new reference to `bundle_data` in `slot`, and drops the reference that `slot` held
 * before.
 */
void bundle_buffer_replace_ref(struct bundle_buffer **slot, struct bundle_buffer *bundle_data);

#endif
