/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command - `reghactl registry upgrade` and `downgrade`, which change a registry's major version. */
#ifndef SUPERVISORD_ADMIN_REGISTRY_COMMAND_H
#define SUPERVISORD_ADMIN_REGISTRY_COMMAND_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_registry_command_upgrade, admin_registry_command_downgrade;

#endif
