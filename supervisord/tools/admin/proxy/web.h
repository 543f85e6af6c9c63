/* SPDX-License-Identifier: GPL-2.0-or-later */
/* web - keeps this node's unpacked copy of the cluster's web interface current. */
#ifndef SUPERVISORD_ADMIN_PROXY_WEB_H
#define SUPERVISORD_ADMIN_PROXY_WEB_H

#include "base/digest.h"
#include "supervisord/tools/admin/tls/proxy.h"

/* `ret_digest` is "" if the cluster has no interface. After an error, the former copy stays. */
int admin_web_update(const struct admin_proxy_config *config, char ret_digest[DIGEST_TEXT_BYTES],
                     struct err *err);

#endif
