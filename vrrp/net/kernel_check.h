/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kernel_check - finds the kernel features that regha-net would miss, without changing anything.
 *
 * It tries sample rules, because distributions backport features and package modules separately.
 */
#ifndef VRRP_NET_KERNEL_CHECK_H
#define VRRP_NET_KERNEL_CHECK_H

#include <stdio.h>

/* Prints one line for each missing feature, with its remedy. */
void net_kernel_check_run(FILE *out);

#endif
