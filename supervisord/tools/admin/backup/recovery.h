/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * recovery - the recovery key, and the configuration that is sealed with it in each snapshot.
 *
 * The recovery key is the seed of an X25519 key pair. The nodes keep only the public half, so no file
 * that is taken from a node opens later snapshots. That half is readable only by root and is not in the
 * backup, because it suffices to forge a configuration. It is also the key of the lists' MACs.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_RECOVERY_H
#define SUPERVISORD_ADMIN_BACKUP_RECOVERY_H

#include <stdint.h>

#include "base/digest.h"
#include "supervisord/tools/admin/config/snapshot.h"

#define ADMIN_RECOVERY_KEY_BYTES   32
#define ADMIN_RECOVERY_TEXT_BYTES  (2 * ADMIN_RECOVERY_KEY_BYTES + 1)
#define ADMIN_RECOVERY_INPUT_BYTES 1024 /* The digits may be separated. */

struct admin_recovery_public_key {
    uint8_t bytes[ADMIN_RECOVERY_KEY_BYTES];
    char text[ADMIN_RECOVERY_TEXT_BYTES + 1]; /* One line. */
    char fingerprint[DIGEST_TEXT_BYTES];
};

void admin_recovery_create_key(char ret_recovery_key[ADMIN_RECOVERY_TEXT_BYTES],
                               struct admin_recovery_public_key *ret_key);
bool admin_recovery_derive_public_key(const char *recovery_key,
                                      struct admin_recovery_public_key *ret_key);
/* Reads the recovery key from standard input. The caller wipes it, also after an error. */
int admin_recovery_read_key(char ret_recovery_key[ADMIN_RECOVERY_INPUT_BYTES],
                            struct admin_recovery_public_key *ret_key, struct err *err);
bool admin_recovery_parse_public_key(const char *text, struct admin_recovery_public_key *ret_key);

/*
 * Seals the files with absolute paths, except the backups' keys: a rebuilt cluster may be only a drill,
 * and must not write until it takes the backup over. The caller frees `*ret_sealed`, which is Base64.
 */
int admin_recovery_seal(const struct admin_snapshot *files,
                        const struct admin_recovery_public_key *key, char **ret_sealed,
                        struct err *err);

/* Returns those files as a join file, which the caller frees. */
int admin_recovery_unseal(const char *sealed, const char *recovery_key, char **ret_text,
                          size_t *ret_length, struct err *err);

#endif
