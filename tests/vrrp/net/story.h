/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fixture for the reconcile tests: one desired address and a simulated kernel state. */
#ifndef TESTS_VRRP_NET_STORY_H
#define TESTS_VRRP_NET_STORY_H

#include "vrrp/net/address/reconcile.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define IFINDEX       7
#define OTHER_IFINDEX 8
#define NOW           ((struct monotime){1000 * NS_PER_S})
#define CHANGES_MAX   16

#define NO_CHANGE NET_CHANGE_REMOVE_ADDRESS + 1

enum presence {
    ABSENT,
    TAGGED,
    FOREIGN,              /* The same address without regha's tag. */
    TAGGED_OTHER_PREFIX,  /* Tagged, with a different prefix length. */
    FOREIGN_OTHER_PREFIX, /* Untagged, with a different prefix length. */
    TAGGED_ELSEWHERE,     /* Tagged, on another interface. */
};

static struct net_observed_address observed_storage[64];

static const struct address vip = {.family = AF_INET, .prefix_bits = 32, .bytes = {10, 0, 0, 100}};

static inline void observe_address(struct net_observed_addresses *observed, enum presence presence,
                                   struct monotime seen)
{
    struct net_observed_address entry = {
        .ifindex = presence == TAGGED_ELSEWHERE ? OTHER_IFINDEX : IFINDEX,
        .address = vip,
        .is_added_by_regha =
            presence == TAGGED || presence == TAGGED_OTHER_PREFIX || presence == TAGGED_ELSEWHERE,
        .last_event_at = seen,
        .valid_lifetime_s = NET_ADDRESS_LIFETIME_S,
    };

    if (presence == TAGGED_OTHER_PREFIX || presence == FOREIGN_OTHER_PREFIX)
        entry.address.prefix_bits = 24;
    if (presence != ABSENT)
        assert_non_null(net_observed_upsert_address(observed, &entry));
}

static inline void clear_observed(struct net_observed_addresses *observed)
{
    memset(observed_storage, 0, sizeof(observed_storage));
    *observed = (struct net_observed_addresses){0};
    net_observed_rehash_table(observed, observed_storage, ARRAY_SIZE(observed_storage));
}

struct scenario {
    struct net_observed_addresses observed;
    struct net_desired_address want;
    struct net_reconciler reconcile;
    struct net_address_change change;
    struct monotime next;
};

static inline void scenario_init(struct scenario *scenario, bool hold)
{
    *scenario =
        (struct scenario){.want = {.ifindex = IFINDEX, .address = vip, .should_be_present = hold}};
    clear_observed(&scenario->observed);
    scenario->reconcile = (struct net_reconciler){
        .desired_addresses = &scenario->want,
        .desired_address_count = 1,
        .observed = &scenario->observed,
        .has_complete_desired_state = true,
        .keepalive_deadline = MONOTIME_NEVER,
    };
}

static inline unsigned next_change(struct scenario *scenario, struct monotime now)
{
    return net_reconcile_compute_changes(&scenario->reconcile, now, &scenario->change, 1,
                                         &scenario->next) > 0
               ? scenario->change.kind
               : NO_CHANGE;
}

static inline enum net_address_change_result report_result(struct scenario *scenario, int error,
                                                           struct monotime now)
{
    return net_reconcile_handle_reply(&scenario->reconcile, &scenario->change, error, now);
}

#endif
