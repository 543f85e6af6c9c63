/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ca_watch - keeps `previous_ca_expiry_s` of the world up to date.
 *
 * regha renews its CA's certificate, but not the copies on the clients.
 */
#ifndef SUPERVISORD_CORE_INPUTS_CA_WATCH_H
#define SUPERVISORD_CORE_INPUTS_CA_WATCH_H

#include "supervisord/core/state/state.h"

/* Call every second. */
void ca_watch_poll(struct core *core, struct monotime now);

void ca_watch_free(struct core *core);

#endif
