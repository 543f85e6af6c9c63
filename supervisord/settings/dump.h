/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dump - writes the effective configuration as a file that parses back to the same settings.
 *
 * Each value has its origin as a comment. Secrets are never printed.
 */
#ifndef SUPERVISORD_DUMP_H
#define SUPERVISORD_DUMP_H

#include <stdio.h>

#include "supervisord/settings/model/model.h"

void dump_write_effective_config(const struct settings *settings, FILE *out);

#endif
