/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reports - takes what the other processes and the probes report into the world, the journal, and
 * counters.
 *
 * Nothing is judged here: the core is marked dirty, and steer judges at the end of the pass.
 */
#ifndef SUPERVISORD_CORE_REPORTS_H
#define SUPERVISORD_CORE_REPORTS_H

#include "supervisord/core/state/state.h"

/* The messages that each process may send; ended by NULL. */
extern const struct wire_layout *const reports_vrrp_states[];
extern const struct wire_layout *const reports_net_states[];
extern const struct wire_layout *const reports_launcher_states[];

/* Callbacks of the channels; `owner` is the core. */
void reports_handle_vrrp(void *owner, struct channel_message *state, struct monotime now);
void reports_handle_net(void *owner, struct channel_message *state, struct monotime now);
void reports_handle_launcher(void *owner, struct channel_message *state, struct monotime now);

/* Callback of the probe set: an attempt ended. */
void reports_handle_probe(void *owner, const struct probe_state *state, bool health_changed,
                          struct monotime now);

/* A channel is ready, or lost. */
void reports_handle_channel(struct core *core, enum world_process_kind kind, bool connected,
                            struct monotime now);

/* Now and then: the last word of a regha-vrrp that stays away ends with the addresses. */
void reports_expire(struct core *core, struct monotime now);

#endif
