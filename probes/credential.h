/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * credential - a user and a password, or an access key and its secret, from a secret file.
 *
 * The file is one line, "user:password", which only its owner and group may read. Its folder is
 * that of systemd's credentials, $CREDENTIALS_DIRECTORY, where it is NAME or, loaded with all the
 * others, probe_NAME; else /etc/regha/credentials. Never logged or shown; its owner wipes it.
 */
#ifndef PROBES_CREDENTIAL_H
#define PROBES_CREDENTIAL_H

#include "probes/params.h"

#define PROBE_CREDENTIAL_DIR "/etc/regha/credentials"

/*
 * Returns 0 or a negative errno: -EPERM if others may read it, -EINVAL if it is not of that form.
 */
int probe_credential_read(const char *name, struct probe_credential *ret_credential,
                          struct err *err);

void probe_credential_wipe(struct probe_credential *credential);

#endif
