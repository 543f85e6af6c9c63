/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/buffer.h"

#include <stdlib.h>
#include <string.h>

struct bundle_buffer *bundle_buffer_new(const void *bytes, size_t length_bytes)
{
    struct bundle_buffer *bundle_data = malloc(sizeof(*bundle_data) + length_bytes);

    if (!bundle_data)
        return NULL;
    bundle_data->refcount = 1;
    bundle_data->length_bytes = length_bytes;
    memcpy(bundle_data->bytes, bytes, length_bytes);
    digest_compute(bundle_data->bytes, length_bytes, bundle_data->digest);
    return bundle_data;
}

bool bundle_buffer_decode(const struct bundle_buffer *bundle_data, struct bundle *ret_bundle)
{
    return bundle_data &&
           bundle_decode(bundle_data->bytes, bundle_data->length_bytes, ret_bundle) == 0;
}

void bundle_buffer_unref(struct bundle_buffer *bundle_data)
{
    if (!bundle_data || --bundle_data->refcount > 0)
        return;
    explicit_bzero(bundle_data, sizeof(*bundle_data) + bundle_data->length_bytes);
    free(bundle_data);
}

void bundle_buffer_replace_ref(struct bundle_buffer **slot, struct bundle_buffer *bundle_data)
{
    struct bundle_buffer *previous_buffer = *slot;

    if (bundle_data)
        bundle_data->refcount++;
    *slot = bundle_data;
    bundle_buffer_unref(previous_buffer);
}
