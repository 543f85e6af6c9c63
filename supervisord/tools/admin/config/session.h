/* SPDX-License-Identifier: GPL-2.0-or-later */
/* session - what regha-admin and regha-setup do before and after each command of an operator. */
#ifndef SUPERVISORD_ADMIN_CONFIG_SESSION_H
#define SUPERVISORD_ADMIN_CONFIG_SESSION_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"

/* Returns NULL if this node has no valid regha.conf. */
struct settings *admin_session_read_settings(void);

/* Refuses the socket of `reghactl -s` unless it belongs to the reghad whose files are in /etc. */
int admin_session_check_socket(struct err *err);

/* Logs a change that no generation has recorded. `result` is that of the command. */
void admin_session_finish(const struct admin_call *call, int result);

#endif
