/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_watch - takes changes of this host's networks in: where a virtual address belongs follows from
 * them.
 *
 * regha-net hears of each change from the kernel, and says so (kernel_macs). Several come at once, so
 * the addresses are listed a moment later. If another network is there than when the settings were read,
 * they are completed anew, as after a reload; containers that come and go change nothing.
 */
#ifndef SUPERVISORD_CORE_HOST_WATCH_H
#define SUPERVISORD_CORE_HOST_WATCH_H

#include "supervisord/core/state/state.h"

void host_watch_open(struct core *core);
void host_watch_close(struct core *core);

/* Something has changed. */
void host_watch_schedule_scan(struct core *core, struct monotime now);

/* Each second, while the node waits for its address: regha-net may not be there to say that it came. */
void host_watch_tick(struct core *core);

#endif
