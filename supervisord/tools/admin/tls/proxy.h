/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy - supplies regha-proxy.service, the optional nginx on every node, with its files. */
#ifndef SUPERVISORD_ADMIN_TLS_PROXY_H
#define SUPERVISORD_ADMIN_TLS_PROXY_H

#include "supervisord/tools/admin/change/target.h"

/*
 * `regha-admin proxy` writes the files that etc/nginx/nginx.conf includes, from the installed shared
 * configuration. It prints the path of each file that has changed, so that nginx is reloaded only then.
 */
admin_call_handler admin_proxy_run;

/* Fails if a node's proxy is not running, because that node could no longer serve. */
int admin_proxy_check_nodes(const struct admin_target *target, struct err *err);

#endif
