/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access_watch - receives the access records of the registries and the node proxy.
 *
 * nginx can send them only as syslog datagrams, so both use one local datagram socket. Their users
 * have no group in common with reghad. Any user can therefore send, and the sender's UID decides.
 */
#ifndef SUPERVISORD_CORE_INPUTS_ACCESS_WATCH_H
#define SUPERVISORD_CORE_INPUTS_ACCESS_WATCH_H

#include "supervisord/core/state/state.h"

/* Looks up the users whose datagrams count. */
void access_watch_apply_settings(struct core *core);

/* Call once per second. Opens the socket if necessary, and updates the summaries for the peers. */
void access_watch_poll(struct core *core, struct monotime now);

void access_watch_stop(struct core *core);

#endif
