/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * warm_up - tracks whether a storage peer came back from an outage too recently to work with all
 * its peers.
 *
 * Pure: no I/O, clock or global state. The warm-up begins when the peer answers again. A peer that
 * has never answered had no outage, so a cold start is not delayed.
 */
#ifndef SUPERVISORD_POLICY_WARM_UP_H
#define SUPERVISORD_POLICY_WARM_UP_H

#include "base/monotime.h"

/* All zero is the initial state. */
struct warm_up {
    struct monotime answered_before_outage_at; /* 0 if there is no outage. */
    struct monotime ends_at;
};

struct warm_up_inputs {
    bool is_down;                /* The peer refuses connections or is cut off. */
    struct monotime answered_at; /* The peer's last answer; 0 if there was none. */
    int64_t duration_ns;
};

/* Returns whether the peer is warming up. */
bool warm_up_update(struct warm_up *warm_up, const struct warm_up_inputs *inputs,
                    struct monotime now);

#endif
