/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * configtest_store - reghad -t asks a registry's S3 store, if that is on this machine: whether it
 * listens, has the bucket and takes the keys of config.yml. It waits, and writes nothing.
 */
#ifndef SUPERVISORD_CONFIGTEST_STORE_H
#define SUPERVISORD_CONFIGTEST_STORE_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

void configtest_store_warn(const struct settings *settings, const struct settings_host *host,
                           FILE *err);

#endif
