/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * realtime - what it takes to be on time when adverts are some ten milliseconds apart.
 *
 * With 8 busy programs on 2 cores a timer ran up to 10 ms late, under SCHED_FIFO 0.05 ms.
 */
#ifndef VRRP_REALTIME_H
#define VRRP_REALTIME_H

#include <stdint.h>

/* With shorter intervals the delays of the ordinary scheduler are a third of the time that peers
 * wait. */
#define VRRP_REALTIME_THRESHOLD_NS (100 * INT64_C(1000000))

/* Prepare for adverts at `interval_ns`. Below the limit: SCHED_FIFO and locked memory, or a warning
 * where that is not allowed. Else neither, and the capabilities for it are not effective. */
void vrrp_realtime_configure(int64_t interval_ns);

#endif
