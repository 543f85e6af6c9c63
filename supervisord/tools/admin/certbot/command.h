/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - `reghactl certificate certbot`: turns the renewal by certbot on or off. */
#ifndef SUPERVISORD_ADMIN_CERTBOT_COMMAND_H
#define SUPERVISORD_ADMIN_CERTBOT_COMMAND_H

#include "supervisord/tools/admin/call.h"

/* `argv` starts with the verb. `registry` is the value of --registry, or NULL. */
int admin_certbot_command_run(struct admin_call *call, const char *registry, int argc, char **argv,
                              struct err *err);

#endif
