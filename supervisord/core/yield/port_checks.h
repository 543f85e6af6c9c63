/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yield/port_checks - checks the ports that clients need, at the VIP and at other nodes' addresses.
 *
 * The probe of the VIP cannot do this: it reuses its connection, which a stateful firewall keeps
 * admitting, and it also fails if the store is slow. Each node checks only the next few nodes of
 * the node list, so its work does not grow with the cluster. policy/yield.h uses the results.
 */
#ifndef SUPERVISORD_CORE_YIELD_PORT_CHECKS_H
#define SUPERVISORD_CORE_YIELD_PORT_CHECKS_H

#include "supervisord/core/state/state.h"

int port_checks_new(struct core *core, struct err *err);
void port_checks_free(struct core *core);

/* Starts the next round of handshakes if it is due. Must be called once per second. */
void port_checks_run(struct core *core, struct monotime now);

void port_checks_add_to_status(const struct core *core, struct peer_status *status);

#endif
