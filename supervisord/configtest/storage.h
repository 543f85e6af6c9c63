/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage - the part of `reghad -t` that tests each registry's directory, or its S3 storage if that
 * runs on this host.
 *
 * The S3 server must be listening, have the bucket, and accept the credentials in config.yml. The
 * check blocks and writes nothing to the storage.
 */
#ifndef SUPERVISORD_CONFIGTEST_STORAGE_H
#define SUPERVISORD_CONFIGTEST_STORAGE_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

void configtest_storage_check(const struct settings *settings, const struct settings_host_ops *host,
                              FILE *err);

/*
 * Prints a warning for each unsafe setting of a local Garage. Returns false, after printing an
 * error, if garage.toml does not select the consistent mode, or contradicts store.single_copy.
 */
bool configtest_storage_check_garage_examine(const struct settings *settings, FILE *err);

#endif
