/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * other_vrrp_daemon - detects another VRRP daemon on this host, and logs when one appears or
 * disappears.
 *
 * regha does not run a virtual router whose VRID that daemon uses; see policy/failover.h.
 */
#ifndef SUPERVISORD_CORE_OTHER_VRRP_DAEMON_H
#define SUPERVISORD_CORE_OTHER_VRRP_DAEMON_H

#include "supervisord/core/state/state.h"

/* Checks for another VRRP daemon on this host and logs any change. Call every second. */
void other_vrrp_daemon_poll(struct core *core, struct monotime now);

#endif
