/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc/bundle_builder - completes and encodes a registry's bundle.
 *
 * regha-launcher takes the files from the disk, and regha-admin from a change. Both must get the
 * same bytes, because the nodes compare the digests.
 */
#ifndef BASE_IPC_BUNDLE_BUILDER_H
#define BASE_IPC_BUNDLE_BUILDER_H

#include "base/bundle.h"
#include "base/file.h"
#include "base/registry_environment_file.h"

/* Like bundle_add(), but returns -E2BIG if the bundle is full. */
int bundle_builder_add(struct bundle *bundle, const struct bundle_item *item, struct err *err);

struct bundle_builder_command {
    const char *argv; /* A string list. */
    size_t argv_bytes;
    struct registry_environment_source environment;
};

/* Encodes `files` with `command`. The caller frees `ret_encoded` with file_free(). */
int bundle_builder_encode(const struct bundle *files, const struct bundle_builder_command *command,
                          struct file *ret_encoded, struct err *err);

#endif
