/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/blob.h"

#include <stdlib.h>
#include <string.h>

struct blob *blob_new(const void *bytes, size_t length_bytes)
{
    struct blob *blob = malloc(sizeof(*blob) + length_bytes);

    if (!blob)
        return NULL;
    blob->refcount = 1;
    blob->length_bytes = length_bytes;
    memcpy(blob->bytes, bytes, length_bytes);
    digest_compute(blob->bytes, length_bytes, blob->digest);
    return blob;
}

void blob_unref(struct blob *blob)
{
    if (!blob || --blob->refcount > 0)
        return;
    explicit_bzero(blob, sizeof(*blob) + blob->length_bytes);
    free(blob);
}

void blob_replace_ref(struct blob **slot, struct blob *blob)
{
    struct blob *previous_blob = *slot;

    if (blob)
        blob->refcount++;
    *slot = blob;
    blob_unref(previous_blob);
}
