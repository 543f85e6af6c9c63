/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rotation_files - the shared files that record an unfinished rotation of secrets.
 *
 * They are committed together with the change that makes the rotation necessary, so any node can
 * report and finish it.
 */
#ifndef SUPERVISORD_SETTINGS_ROTATION_FILES_H
#define SUPERVISORD_SETTINGS_ROTATION_FILES_H

/* Has one line for each reason to replace the keys. */
#define ROTATION_FILES_KEYS_PENDING "/etc/regha/rotation.pending"
/* Exists while only the registries' http.secret is left to replace. */
#define ROTATION_FILES_HTTP_SECRET_PENDING "/etc/regha/http.secret.pending"

#endif
