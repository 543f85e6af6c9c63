/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * credential - reads a user and password, or an access key and secret key, from a secret file.
 *
 * The file contains one line, "user:password", and may be readable only by its owner and group. It
 * is looked up in systemd's $CREDENTIALS_DIRECTORY as NAME or probe_NAME, and then in
 * /etc/regha/credentials. A credential is never logged or displayed, and the caller must wipe it.
 */
#ifndef PROBES_CREDENTIAL_H
#define PROBES_CREDENTIAL_H

#include "probes/params.h"

#define PROBE_CREDENTIAL_DIR "/etc/regha/credentials"

/*
 * Returns 0 or a negative errno: -EPERM if the file's mode is too permissive, -EINVAL if it is
 * malformed.
 */
int probe_credential_read(const char *name, struct probe_credential *ret_credential,
                          struct err *err);

void probe_credential_wipe(struct probe_credential *credential);

#endif
