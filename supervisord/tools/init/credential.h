/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * credential - passes root's secrets (the cluster key and probe secrets) to reghad, like systemd's
 * LoadCredential=.
 */
#ifndef SUPERVISORD_INIT_CREDENTIAL_H
#define SUPERVISORD_INIT_CREDENTIAL_H

#include "base/err.h"

#define INIT_CREDENTIAL_CLUSTER_KEY_PATH  "/etc/regha/cluster.key"
#define INIT_CREDENTIAL_PROBE_SECRETS_DIR "/etc/regha/credentials"
#define INIT_CREDENTIAL_DIR               "/run/regha/credentials" /* reghad's $CREDENTIALS_DIRECTORY. */

/*
 * Copies the cluster key to INIT_CREDENTIAL_DIR/cluster.key and each probe secret to probe_NAME,
 * readable only by reghad's user. Copies of deleted secrets are removed. Returns 0, or a negative
 * errno and `err` if any secret could not be copied.
 */
int init_credential_copy_all(struct err *err);

#endif
