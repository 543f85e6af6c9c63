/* SPDX-License-Identifier: GPL-2.0-or-later */
/* failure - turns the error that etc/certbot-request has left into a message that health may show. */
#ifndef SUPERVISORD_ADMIN_CERTBOT_FAILURE_H
#define SUPERVISORD_ADMIN_CERTBOT_FAILURE_H

#include "base/err.h"

/*
 * `result` is untrusted, and is edited in place. A DNS plugin's error can quote its `credentials`,
 * which may be NULL. Returns -EIO.
 */
int admin_failure_describe(char *result, const char *credentials, struct err *err);

#endif
