/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * issuer_link - sends regha-issuer the users and keys from each registry's active bundle, and keeps
 * a copy of its listening sockets; see issuer/message.h.
 */
#ifndef SUPERVISORD_CORE_ISSUER_LINK_H
#define SUPERVISORD_CORE_ISSUER_LINK_H

#include "supervisord/core/state/state.h"

int issuer_link_new(struct core *core, struct err *err);
void issuer_link_free(struct core *core);

/* Call at least once per second. */
void issuer_link_reconcile(struct core *core, struct monotime now);

bool issuer_link_is_connected(const struct core *core);

#endif
