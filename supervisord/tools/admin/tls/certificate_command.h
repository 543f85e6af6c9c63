/* SPDX-License-Identifier: GPL-2.0-or-later */
/* certificate_command - `reghactl certificate show|ca|renew|install|replace-ca`. */
#ifndef SUPERVISORD_ADMIN_TLS_CERTIFICATE_COMMAND_H
#define SUPERVISORD_ADMIN_TLS_CERTIFICATE_COMMAND_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_certificate_command_show, admin_certificate_command_ca,
    admin_certificate_command_renew, admin_certificate_command_install,
    admin_certificate_command_replace_ca;

#endif
