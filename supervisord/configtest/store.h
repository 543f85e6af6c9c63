/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store - checks a registry's S3 storage for reghad -t, if it is on this host: whether it listens,
 * has the bucket and accepts the credentials in config.yml. Blocks, and writes nothing to the
 * storage.
 */
#ifndef SUPERVISORD_CONFIGTEST_STORE_H
#define SUPERVISORD_CONFIGTEST_STORE_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

void configtest_store_warn(const struct settings *settings, const struct settings_host *host,
                           FILE *err);

#endif
