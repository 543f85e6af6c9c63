/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address_request - requests to the kernel that add, renew and remove addresses of ours.
 *
 * Each address has our mark (vrrp/kernel/message.h) and a lifetime. Many requests leave in one system
 * call; the kernel works on them meanwhile, so the answers are there when it returns. It may wait for
 * the kernel's RTNL lock: see main.c.
 *
 * Source: rtnetlink(7); linux/if_addr.h.
 */
#ifndef VRRP_KERNEL_ADDRESS_REQUEST_H
#define VRRP_KERNEL_ADDRESS_REQUEST_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/kernel/address/reconcile.h"

/* Requests in one system call. On a kernel without preemption other processes wait for all of them: 3 ms
 * with thousands of addresses. */
#define KERNEL_ADDRESS_REQUEST_BATCH 32

struct kernel_address_request;

struct kernel_address_request_params {
    void *owner;
    /* The answer to one request: 0 or an errno. */
    void (*on_reply)(void *owner, const struct kernel_change *change, int error,
                     struct monotime now);
    /* All late answers have come. Called from the loop. */
    void (*on_all_replied)(void *owner, struct monotime now);
};

int kernel_address_request_open(struct loop *loop,
                                const struct kernel_address_request_params *params,
                                struct kernel_address_request **ret_requester, struct err *err);
void kernel_address_request_close(struct kernel_address_request *requester); /* NULL is fine */

/*
 * Request at most KERNEL_ADDRESS_REQUEST_BATCH changes; mostly the answers come before it returns. Returns
 * how many were requested, or a negative errno: none was. -EBUSY: answers are outstanding.
 */
int kernel_address_request_send(struct kernel_address_request *requester,
                                const struct kernel_change *changes, size_t count,
                                struct monotime now);

/* Requests without an answer; and forget them, if it was lost. */
size_t kernel_address_request_outstanding(const struct kernel_address_request *requester);
void kernel_address_request_forget(struct kernel_address_request *requester);

#endif
