/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_watch - tracks changes of this host's networks, which determine the interface of each
 * virtual address.
 *
 * regha-net reports each change that the kernel announces (kernel_macs). Changes come in bursts, so
 * the addresses are listed after a short delay. If the networks differ from when the settings were
 * read, the settings are derived again, as after a reload. Containers that come and go change
 * nothing.
 */
#ifndef SUPERVISORD_CORE_HOST_WATCH_H
#define SUPERVISORD_CORE_HOST_WATCH_H

#include "supervisord/core/state/state.h"

void host_watch_open(struct core *core);
void host_watch_close(struct core *core);

/* Schedules a rescan after a network change. */
void host_watch_schedule_scan(struct core *core, struct monotime now);

/*
 * Call every second. Rescans while the node waits for its address, because regha-net may not be
 * running to report it.
 */
void host_watch_tick(struct core *core);

#endif
