/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_environment_file - combines a registry's `environment` and `environment_file`.
 *
 * Shared by the launcher, `reghad -t` and setup. The file contains secrets, so only its owner may
 * have access, and no message contains its text.
 */
#ifndef BASE_REGISTRY_ENVIRONMENT_FILE_H
#define BASE_REGISTRY_ENVIRONMENT_FILE_H

#include "base/err.h"
#include "base/registry_environment.h"

struct registry_environment_source {
    const char *variables; /* Consecutive NUL-terminated NAME=value strings. */
    size_t variables_bytes;
    const char *path; /* Path of the environment file; empty if there is none. */
};

/*
 * Combines the variables of `source` with those of its environment file, which is read into
 * `lines`. The result points into `source` and `lines`.
 *
 * Returns 0, or -EINVAL or -EFBIG for invalid content. Any other negative errno means that the file
 * cannot be read; the result then holds only the variables of `source`.
 */
int registry_environment_file_load_and_merge(struct registry_environment_source source,
                                             char lines[REGISTRY_ENVIRONMENT_FILE_BYTES_MAX + 1],
                                             struct registry_environment *ret_environment,
                                             struct err *err);

const char *registry_environment_file_strerror(enum registry_environment_result result);

#endif
