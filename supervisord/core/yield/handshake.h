/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yield/handshake - tests without blocking whether a TCP port answers a SYN.
 *
 * Like HAProxy's TCP check, it answers the SYN-ACK with a reset. The server therefore accepts no
 * connection, and logs no failed TLS handshake.
 */
#ifndef SUPERVISORD_CORE_YIELD_HANDSHAKE_H
#define SUPERVISORD_CORE_YIELD_HANDSHAKE_H

#include "base/loop.h"
#include "base/net/address.h"
#include "supervisord/policy/yield.h"

struct handshake {
    struct loop *loop;
    void (*on_result)(void *owner, enum yield_handshake result);
    void *owner;
    bool is_pending;
    struct loop_io io;
};

/*
 * The caller sets the first three members. There is no timeout, and on_result() may be called
 * before this function returns.
 */
void handshake_start(struct handshake *handshake, const struct address *address, uint16_t port);

/* Ends a pending handshake without a result. */
void handshake_cancel(struct handshake *handshake);

#endif
