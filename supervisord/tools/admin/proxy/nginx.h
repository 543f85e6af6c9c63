/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nginx - tests rules, and reloads or restarts regha-proxy.service. See etc/proxy-control. */
#ifndef SUPERVISORD_ADMIN_PROXY_NGINX_H
#define SUPERVISORD_ADMIN_PROXY_NGINX_H

#include "base/err.h"

/* Tests the rules together with this node's own files. `err` receives nginx's message. */
int admin_nginx_test_rules(const char *rules, struct err *err);

int admin_nginx_reload(struct err *err);
void admin_nginx_restart(void); /* Does not wait. */

/* Fails with nginx's message if the last reload has failed, also one by the operator. */
int admin_nginx_check_last_reload(struct err *err);

#endif
