/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reports - records the status messages of the other regha processes and the probe results in
 * reghad's state, the journal and the counters.
 *
 * Nothing is decided here. The handlers set `needs_reconcile`, so that reconcile_run() evaluates
 * the new state at the end of the event loop iteration.
 */
#ifndef SUPERVISORD_CORE_REPORTS_H
#define SUPERVISORD_CORE_REPORTS_H

#include "supervisord/core/state/state.h"

/* NULL-terminated lists of the messages that each process may send. */
extern const struct wire_layout *const reports_vrrp_message_layouts[];
extern const struct wire_layout *const reports_net_message_layouts[];
extern const struct wire_layout *const reports_launcher_message_layouts[];

/*
 * Callbacks for messages from regha-vrrp, regha-net and regha-launcher; `owner` is the struct core.
 */
void reports_handle_vrrp_message(void *owner, struct channel_message *message, struct monotime now);
void reports_handle_net_message(void *owner, struct channel_message *message, struct monotime now);
void reports_handle_launcher_message(void *owner, struct channel_message *message,
                                     struct monotime now);

/* Callback for the result of one probe attempt; `owner` is the struct core. */
void reports_handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                 struct monotime now);

/* Records that the IPC channel to another regha process has connected or disconnected. */
void reports_handle_ipc_connection_change(struct core *core, enum world_process_kind process_kind,
                                          bool is_connected, struct monotime now);

/*
 * Call periodically. Resets the virtual routers' states once regha-vrrp has been down for so long
 * that their addresses have expired.
 */
void reports_expire_stale_vrrp_states(struct core *core, struct monotime now);

#endif
