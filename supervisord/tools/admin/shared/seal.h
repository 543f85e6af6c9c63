/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * seal - encrypts and signs a generation with the admin key, in the form that reghad replicates.
 *
 * Every root may sign, so one symmetric key and XChaCha20-Poly1305 serve both purposes. The parts
 * that reghad needs (bundle/shared.h) are repeated in the clear. Root never uses those copies.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_SEAL_H
#define SUPERVISORD_ADMIN_SHARED_SEAL_H

#include "base/file.h"
#include "supervisord/tools/admin/shared/generation.h"

/* Seals with the first admin key of `keys`. The caller frees `ret_sealed` with file_free(). */
int admin_seal_close(const struct admin_generation *generation, const struct admin_snapshot *keys,
                     struct file *ret_sealed, struct err *err);

/* Checks that `generation` is small enough, with room for the fallback of a later trial. */
int admin_seal_check_size(const struct admin_generation *generation, struct err *err);

/*
 * Decrypts with any admin key of `keys` and returns the encoded generation. Returns -EBADMSG if none
 * of these keys has sealed it.
 */
int admin_seal_open(const struct file *sealed, const struct admin_snapshot *keys,
                    struct file *ret_plain, struct err *err);

#endif
