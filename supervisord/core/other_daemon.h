/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rivals - looks for another VRRP daemon on this machine, and tells when one comes or goes.
 *
 * policy/role judges what that means: a virtual router whose VRID it holds is left alone.
 */
#ifndef SUPERVISORD_CORE_OTHER_DAEMON_H
#define SUPERVISORD_CORE_OTHER_DAEMON_H

#include "supervisord/core/state/state.h"

/* Each second. */
void other_daemon_poll(struct core *core, struct monotime now);

#endif
