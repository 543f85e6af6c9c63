/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request - has regha-certbot.service obtain a certificate, and installs it on all nodes.
 *
 * certbot runs as an unprivileged user, so root opens no path that this user controls. Root creates
 * an empty file in ADMIN_CERTBOT_RUN_DIR, which certbot's deploy hook can fill but not replace. The
 * content is then validated like that of `reghactl certificate install`.
 *
 * No change is open while certbot runs, because that can take minutes.
 */
#ifndef SUPERVISORD_ADMIN_CERTBOT_REQUEST_H
#define SUPERVISORD_ADMIN_CERTBOT_REQUEST_H

#include "supervisord/tools/admin/change/target.h"

/* Returns when the target's certificate is due, or 0 if certbot does not renew it automatically. */
time_t admin_certbot_request_get_due_time(const struct admin_target *target);

/*
 * Renews the certificate of `registry` now; NULL stands for the only registry. Returns 1, 0 if certbot
 * is off for that registry, or a negative errno. A rehearsal is certbot's dry run, which answers a
 * real challenge, and installs nothing.
 */
int admin_certbot_request_now(struct admin_call *call, const char *registry, bool is_rehearsal,
                              struct err *err);

/* Renews each certificate that is due, if this node is Active for its registry. */
int admin_certbot_request_if_due(struct admin_call *call, struct err *err);

#endif
