/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal_file - reads the parameters of a certificate from certbot's renewal/NAME.conf.
 *
 * Hooks and the installer are ignored, because they belong to the old machine.
 */
#ifndef SUPERVISORD_ADMIN_CERTBOT_RENEWAL_FILE_H
#define SUPERVISORD_ADMIN_CERTBOT_RENEWAL_FILE_H

#include "base/err.h"

#define ADMIN_CERTBOT_VALUE_BYTES 256

enum admin_certbot_parameter {
    ADMIN_CERTBOT_AUTHENTICATOR,
    ADMIN_CERTBOT_SERVER,
    ADMIN_CERTBOT_KEY_TYPE,
    ADMIN_CERTBOT_RSA_KEY_SIZE,
    ADMIN_CERTBOT_ELLIPTIC_CURVE,
    ADMIN_CERTBOT_PREFERRED_CHAIN,
    ADMIN_CERTBOT_PREFERRED_PROFILE,
    ADMIN_CERTBOT_REQUIRED_PROFILE,
    ADMIN_CERTBOT_REUSE_KEY,
    ADMIN_CERTBOT_ACCOUNT,
    /* These belong to a DNS plugin, whose name is the prefix of their options. */
    ADMIN_CERTBOT_PROPAGATION_SECONDS,
    ADMIN_CERTBOT_CREDENTIALS,
    ADMIN_CERTBOT_PARAMETER_COUNT,
};

struct admin_certbot_parameters {
    char values[ADMIN_CERTBOT_PARAMETER_COUNT][ADMIN_CERTBOT_VALUE_BYTES]; /* "" if not set. */
};

struct admin_certbot_option_name {
    char text[2 * ADMIN_CERTBOT_VALUE_BYTES];
};

/* Returns the parameter's option without the leading dashes, such as "dns-ovh-credentials". */
struct admin_certbot_option_name
admin_renewal_file_get_option_name(const struct admin_certbot_parameters *parameters,
                                   enum admin_certbot_parameter parameter);

/* Returns -EINVAL for a value that is too long, or that has a meaning in certbot's syntax. */
int admin_renewal_file_set_parameter(struct admin_certbot_parameters *parameters,
                                     enum admin_certbot_parameter parameter, const char *value,
                                     struct err *err);

int admin_renewal_file_parse(const char *text, struct admin_certbot_parameters *ret_parameters,
                             struct err *err);

#endif
