/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - `reghactl certificate certbot`: turns the renewal by certbot on or off. */
#ifndef SUPERVISORD_ADMIN_CERTBOT_COMMAND_H
#define SUPERVISORD_ADMIN_CERTBOT_COMMAND_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_certbot_command_run;

#endif
