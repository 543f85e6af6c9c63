/* SPDX-License-Identifier: GPL-2.0-or-later */
/* update - brings this node's running proxy in line with the shared configuration. */
#ifndef SUPERVISORD_ADMIN_PROXY_UPDATE_H
#define SUPERVISORD_ADMIN_PROXY_UPDATE_H

#include "supervisord/tools/admin/call.h"

/* `regha-admin update-proxy`, which systemd repeats after a failure. It writes reghad's report. */
admin_call_handler admin_proxy_update_run;

#endif
