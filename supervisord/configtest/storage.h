/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage - the part of `reghad -t` that tests each registry's S3 storage, if that storage runs on
 * this host.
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
 * Returns false, after printing an error, if a registry stores in a local Garage whose garage.toml
 * no longer selects the consistent mode, or contradicts store.single_copy. A file that cannot be
 * read is not checked.
 */
bool configtest_storage_check_consistency(const struct settings *settings, FILE *err);

#endif
