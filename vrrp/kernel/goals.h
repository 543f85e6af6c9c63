/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * goals - the socket of regha-net: takes goals, and sends states.
 *
 * regha-vrrp, root and regha-net's own user may want addresses. reghad may want the circuit breaker and
 * delayed connections, and gets all states. The last connection that wanted addresses is watched: when it
 * ends or gives no sign of life, the addresses end with their lifetime.
 */
#ifndef VRRP_KERNEL_GOALS_H
#define VRRP_KERNEL_GOALS_H

#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"
#include "base/os/service.h"

struct kernel_goals;

struct kernel_goals_params {
    const char *socket_path;
    uid_t vrrp_user;
    uid_t reghad_user;
    gid_t group;
    struct service *service;
};

int kernel_goals_open(struct loop *loop, const struct kernel_goals_params *params,
                      struct monotime now, struct kernel_goals **ret_goals, struct err *err);

/* An orderly end: the addresses go. */
void kernel_goals_stop(struct kernel_goals *goals, struct monotime now);
void kernel_goals_close(struct kernel_goals *goals); /* NULL is fine */

#endif
