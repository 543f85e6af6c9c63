/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/test_loss - derives this node's packet loss from the results of its forwarding tests.
 *
 * Pure: no I/O, clock or global state. A lost test does not show which end lost it. This node's loss
 * is therefore the lower quartile of its losses with all peers.
 */
#ifndef VRRP_LB_TEST_LOSS_H
#define VRRP_LB_TEST_LOSS_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns the loss in percent. Each history has the last 64 tests of one peer, with a set bit for a
 * lost test. Consecutive lost tests count as one, so that a short outage is not mistaken for loss.
 */
uint8_t vrrp_test_loss_percent(const uint64_t *histories, size_t peer_count);

#endif
