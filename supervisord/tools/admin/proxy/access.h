/* SPDX-License-Identifier: GPL-2.0-or-later */
/* access - what the cluster's and this node's nginx rules mean for the clients' access. */
#ifndef SUPERVISORD_ADMIN_PROXY_ACCESS_H
#define SUPERVISORD_ADMIN_PROXY_ACCESS_H

#include "base/err.h"

/* Whether the nginx rules have any directive that is not known to leave all access as it is. */
bool admin_proxy_access_may_be_controlled(const char *rules);

/* Records for reghad whether any rule may refuse clients, which then must not bypass nginx. */
int admin_proxy_access_record(const char *cluster_rules, struct err *err);

/* Fails if an `allow` in `cluster_rules` would override a `deny` in this node's own rules. */
int admin_proxy_access_check_local_denials(const char *cluster_rules, struct err *err);

#endif
