/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_watch - tracks changes of this host's networks, which determine the interface of each
 * virtual address, and edits of its shared files.
 *
 * regha-net reports each network change that the kernel announces. Changes come in bursts, so the
 * host's addresses are scanned after a short delay. If the networks have changed since the settings
 * were read, the defaults computed from them (such as interfaces) are recomputed, as after a
 * reload. Starting or stopping a container does not count as a change.
 */
#ifndef SUPERVISORD_CORE_HOST_WATCH_H
#define SUPERVISORD_CORE_HOST_WATCH_H

#include "supervisord/core/state/state.h"

void host_watch_init(struct core *core);
void host_watch_fini(struct core *core);

/* Schedules a rescan of the host's addresses after a network change. */
void host_watch_schedule_network_scan(struct core *core, struct monotime now);

/*
 * Call every second. Rescans the host's addresses while this node's configured address is on no
 * interface. Polling is needed because regha-net, which normally reports new addresses, may not be
 * running.
 */
void host_watch_poll_missing_address(struct core *core);

/* Call every second. Looks for edits of the shared configuration that were not applied. */
void host_watch_poll_edits(struct core *core, struct monotime now);

#endif
