/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/vip_probe - tests the registries of a virtual router the way clients reach them, through
 * the virtual address.
 *
 * Each tested router gets its own probe set with its own connections. The probes are copies of the
 * registries' readiness probes, directed at the virtual address instead of the loopback address.
 * The results show whether a handover has succeeded.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_VIP_PROBE_H
#define SUPERVISORD_CORE_HANDOVER_VIP_PROBE_H

#include "supervisord/core/state/state.h"

/*
 * Starts or restarts the probes through the router's virtual address. Must not be called from a
 * probe callback.
 */
void vip_probe_start(struct core *core, struct world_router *router);

/* Stops the probes if they are running. Must not be called from a probe callback. */
void vip_probe_stop(struct world_router *router);

/*
 * Returns the combined result of the probes so far. `ret_text` describes the last reply and is
 * valid until vip_probe_stop().
 */
enum handover_vip_probe_result vip_probe_get_result(const struct world_router *router,
                                                    const char **ret_text);

#endif
