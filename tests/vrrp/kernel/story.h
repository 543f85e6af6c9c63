/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One want and its kernel, for stories told by several tests of reconcile. */
#ifndef TESTS_VRRP_KERNEL_STORY_H
#define TESTS_VRRP_KERNEL_STORY_H

#include "vrrp/kernel/address/reconcile.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define LINK        7
#define OTHER       8
#define NOW         ((struct monotime){1000 * NS_PER_S})
#define CHANGES_MAX 16

#define NOTHING KERNEL_CHANGE_REMOVE + 1

enum there {
    ABSENT,
    TAGGED,
    FOREIGN,          /* the same address without our tag */
    TAGGED_WIDE,      /* ours with another prefix length */
    FOREIGN_WIDE,     /* somebody's with another prefix length */
    TAGGED_ELSEWHERE, /* on another interface */
};

static struct kernel_observed_entry memory[64];

static const struct address vip = {.family = AF_INET, .prefix_bits = 32, .bytes = {10, 0, 0, 100}};

static inline void put(struct kernel_observed *observed, enum there there, struct monotime seen)
{
    struct kernel_observed_entry entry = {
        .ifindex = there == TAGGED_ELSEWHERE ? OTHER : LINK,
        .address = vip,
        .tagged = there == TAGGED || there == TAGGED_WIDE || there == TAGGED_ELSEWHERE,
        .last_event = seen,
        .valid_s = KERNEL_RECONCILE_VALID_S,
    };

    if (there == TAGGED_WIDE || there == FOREIGN_WIDE)
        entry.address.prefix_bits = 24;
    if (there != ABSENT)
        assert_non_null(kernel_observed_put(observed, &entry));
}

static inline void clear(struct kernel_observed *observed)
{
    memset(memory, 0, sizeof(memory));
    *observed = (struct kernel_observed){0};
    kernel_observed_rehash(observed, memory, ARRAY_SIZE(memory));
}

struct story {
    struct kernel_observed observed;
    struct kernel_wanted_address want;
    struct kernel_reconcile reconcile;
    struct kernel_change change;
    struct monotime next;
};

static inline void begin(struct story *story, bool hold)
{
    *story = (struct story){.want = {.ifindex = LINK, .address = vip, .hold = hold}};
    clear(&story->observed);
    story->reconcile = (struct kernel_reconcile){
        .wants = &story->want,
        .want_count = 1,
        .observed = &story->observed,
        .goals_known = true,
        .orphaned_at = MONOTIME_NEVER,
    };
}

static inline unsigned step(struct story *story, struct monotime now)
{
    return kernel_reconcile_diff(&story->reconcile, now, &story->change, 1, &story->next) > 0
               ? story->change.kind
               : NOTHING;
}

static inline enum kernel_outcome result(struct story *story, int error, struct monotime now)
{
    return kernel_reconcile_result(&story->reconcile, &story->change, error, now);
}

#endif
