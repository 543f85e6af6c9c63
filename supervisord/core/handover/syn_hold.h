/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handover/syn_hold - makes regha-net delay new connections by dropping their SYNs (a SYN hold)
 * while virtual routers are handed over.
 *
 * A SYN hold covers the addresses of a router in the handover phases QUIESCING and RELEASING, on
 * the ports of the router's registries. A registry that restarts gets a SYN hold too.
 *
 * The request to regha-net is repeated, because the kernel ends a SYN hold one second after the
 * last request. Each reply reports whether any client connection still has unsent data.
 */
#ifndef SUPERVISORD_CORE_HANDOVER_SYN_HOLD_H
#define SUPERVISORD_CORE_HANDOVER_SYN_HOLD_H

#include "supervisord/core/state/state.h"

/*
 * Sends regha-net the endpoints whose new connections must be delayed (SYN hold), if the list has
 * changed or must be renewed.
 */
void syn_hold_send_request(struct core *core, struct monotime now);

void syn_hold_handle_status(struct core *core, const struct net_syn_hold_status *status);

/*
 * Returns whether new connections to the router's addresses are being delayed and whether clients
 * still wait for data, according to regha-net's last reply.
 */
struct handover_syn_drop_state syn_hold_get_state(const struct core *core,
                                                  const struct world_router *router);

/*
 * Collects the IPv4 and IPv6 addresses and ports whose new connections must be delayed now (SYN
 * hold).
 */
void syn_hold_collect_endpoints(const struct world *world,
                                struct net_syn_hold_desired_state *ret_desired_state);

/* Whether both requests to delay new connections list the same addresses and ports. */
bool syn_hold_requests_have_same_endpoints(const struct net_syn_hold_desired_state *a,
                                           const struct net_syn_hold_desired_state *b);

/*
 * Whether a handover of the router must delay new connections: at least one of its registries has a
 * port whose connections would not survive the move.
 */
bool syn_hold_is_needed_for_handover(const struct core *core, const struct world_router *router);

#endif
