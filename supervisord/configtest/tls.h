/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls - the part of `reghad -t` that checks each registry's certificate and private key. */
#ifndef SUPERVISORD_CONFIGTEST_TLS_H
#define SUPERVISORD_CONFIGTEST_TLS_H

#include <stdio.h>

#include "supervisord/settings/settings.h"

/*
 * Prints an error for each pair with which a registry cannot start, and returns false if there is
 * one. A certificate that clients reject is a warning. Unreadable files are skipped.
 */
bool configtest_tls_check(const struct settings *settings, const struct settings_host_ops *host,
                          FILE *err);

#endif
