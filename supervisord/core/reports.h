/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reports - applies the reports of the other processes and the probes to the world, the journal and
 * the counters.
 *
 * Nothing is evaluated here: the core is marked dirty, and reconcile evaluates it at the end of the
 * loop pass.
 */
#ifndef SUPERVISORD_CORE_REPORTS_H
#define SUPERVISORD_CORE_REPORTS_H

#include "supervisord/core/state/state.h"

/* NULL-terminated lists of the messages that each process may send. */
extern const struct wire_layout *const reports_vrrp_message_layouts[];
extern const struct wire_layout *const reports_net_message_layouts[];
extern const struct wire_layout *const reports_launcher_message_layouts[];

/* Channel callbacks; `owner` is the core. */
void reports_handle_vrrp(void *owner, struct channel_message *message, struct monotime now);
void reports_handle_net(void *owner, struct channel_message *message, struct monotime now);
void reports_handle_launcher(void *owner, struct channel_message *message, struct monotime now);

/* Probe set callback for a finished attempt. */
void reports_handle_probe(void *owner, const struct probe_state *state, bool health_changed,
                          struct monotime now);

/* Handles a channel to another process becoming ready or being lost. */
void reports_handle_channel(struct core *core, enum world_process_kind kind, bool connected,
                            struct monotime now);

/*
 * Call periodically. Expires the last reported state of an absent regha-vrrp once its addresses are
 * gone.
 */
void reports_expire_router_states(struct core *core, struct monotime now);

#endif
