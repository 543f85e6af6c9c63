/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * transfer - copies blobs from the job's source to its target, and verifies their digests.
 *
 * A blob becomes visible in the target only after all its bytes have matched the digest, so damage
 * never replaces anything. Memory use does not depend on the size of the blobs.
 */
#ifndef SUPERVISORD_BACKUP_TRANSFER_H
#define SUPERVISORD_BACKUP_TRANSFER_H

#include "supervisord/tools/backup/job.h"

/* Finds out whether a store has the wanted blobs, and their sizes, as far as that is unknown. */
int backup_transfer_look_up(struct backup_job *job, enum backup_side side);

/*
 * Copies each wanted blob that the source lists. A blob that fails is no error: it gets another presence
 * in the source.
 */
int backup_transfer_run(struct backup_job *job);

/* Reads the wanted blobs of one store in the same way, and writes nothing. */
int backup_transfer_verify(struct backup_job *job, enum backup_side side);

/* An on_read_error() handler for a request whose context is a blob. It tolerates only damage. */
int backup_transfer_handle_read_error(void *owner, const struct store_request *request,
                                      const struct store_read_failure *failure);

#endif
