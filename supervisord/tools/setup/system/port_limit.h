/* SPDX-License-Identifier: GPL-2.0-or-later */
/* port_limit - the sysctl below which the unprivileged registry cannot listen. */
#ifndef SUPERVISORD_SETUP_SYSTEM_PORT_LIMIT_H
#define SUPERVISORD_SETUP_SYSTEM_PORT_LIMIT_H

#include "base/err.h"

#define SETUP_PORT_LIMIT_SYSCTL "net.ipv4.ip_unprivileged_port_start"
#define SETUP_PORT_LIMIT_CONFIG "/etc/sysctl.d/60-regha-port.conf"

unsigned setup_port_limit_read(void);
int setup_port_limit_lower(unsigned port, struct err *err);

/* Returns the port in SETUP_PORT_LIMIT_CONFIG if that file is as setup wrote it, and otherwise 0. */
unsigned setup_port_limit_read_own(void);

/* Removes setup's file and raises the limit, unless a running program may depend on it. */
int setup_port_limit_withdraw(struct err *err);

#endif
