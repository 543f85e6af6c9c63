/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter/link - has regha-net enforce allowed_networks, and lets nothing serve before it does.
 *
 * A port enters the rules before a process is instructed to open it, and leaves them after the last
 * process that may use it has ended. A registry whose rules stay unconfirmed is stopped. reghad also
 * holds the socket that keeps the rules in the kernel; see vrrp/net/filter/filter.h.
 */
#ifndef SUPERVISORD_CORE_FILTER_LINK_H
#define SUPERVISORD_CORE_FILTER_LINK_H

#include "supervisord/core/state/state.h"

int filter_link_new(struct core *core, struct err *err);
void filter_link_free(struct core *core);

/* Sets each registry's `filter`, so it must precede the decisions about the registries. */
void filter_link_reconcile(struct core *core, struct monotime now);
void filter_link_handle_status(struct core *core, struct channel_message *message);
bool filter_link_is_pending(const struct world *world); /* For any registry. */
bool filter_link_has_failed(const struct world *world); /* For any registry. */

#endif
