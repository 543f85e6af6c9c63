/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal - collects the nodes' failed renewals, and has root renew a certificate outside the hourly
 * timer: if it has expired, as after a long shutdown, or if this node stands in (policy/renewal.h).
 */
#ifndef SUPERVISORD_CORE_RENEWAL_H
#define SUPERVISORD_CORE_RENEWAL_H

#include "supervisord/core/state/state.h"

void core_renewal_poll(struct core *core, struct monotime now); /* Call once per second. */

#endif
