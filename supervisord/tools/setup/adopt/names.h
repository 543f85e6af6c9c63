/* SPDX-License-Identifier: GPL-2.0-or-later */
/* names - selects the names of the old certificate that belong to the registry's site in nginx. */
#ifndef SUPERVISORD_SETUP_ADOPT_NAMES_H
#define SUPERVISORD_SETUP_ADOPT_NAMES_H

#include "supervisord/tools/admin/tls/ca.h"

/* Adds the names that both lists have. Either can use wildcards. `site_names` ends with NULL. */
void setup_adopt_names_add_common(const char *const *site_names,
                                  const struct admin_ca_names *certified,
                                  struct admin_ca_names *names);

/* Whether a certificate for `names` is valid for `name`. A CA refuses a name beside its wildcard. */
bool setup_adopt_names_cover(const struct admin_ca_names *names, const char *name);

#endif
