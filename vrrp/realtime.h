/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * realtime - real-time scheduling and memory locking for advert intervals of tens of milliseconds.
 *
 * With 8 busy programs on 2 cores, a timer ran up to 10 ms late; under SCHED_FIFO, 0.05 ms.
 */
#ifndef VRRP_REALTIME_H
#define VRRP_REALTIME_H

#include <stdint.h>

/*
 * Advert intervals below this value need real-time scheduling. With the normal scheduler, an advert
 * could be late by a third of the time after which a Backup takes over.
 */
#define VRRP_REALTIME_INTERVAL_THRESHOLD_NS (100 * INT64_C(1000000))

/*
 * Configures the process for the advert interval `interval_ns`.
 * - Below VRRP_REALTIME_INTERVAL_THRESHOLD_NS it enables SCHED_FIFO and locks memory, or logs a
 *   warning if that is not permitted.
 * - At longer intervals it disables both, and drops the required capabilities from the effective
 *   set.
 */
void vrrp_realtime_configure(int64_t interval_ns);

#endif
