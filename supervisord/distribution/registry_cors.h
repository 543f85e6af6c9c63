/* SPDX-License-Identifier: GPL-2.0-or-later */
/* registry_cors - extracts the CORS headers of http.headers, which regha-issuer sends too. */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_CORS_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_CORS_H

#include "supervisord/distribution/registry_validator.h"

/* Writes a line "NAME:VALUE,VALUE" for each header. If one is unusable, writes none and warns. */
void registry_cors_extract(struct registry_validator *validator, char *ret_lines,
                           size_t size_bytes);

#endif
