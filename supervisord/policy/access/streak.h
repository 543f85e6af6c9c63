/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access/streak - decides whether the errors of one step of pulls or pushes are repeated.
 *
 * Pure: no I/O, clock or global state. A fault can hit only some requests, such as those with large
 * layers, so a success alone never ends a streak. The errors must also have paused for longer than
 * they did before. The limits are low, because a node sees only its share of a client's attempts.
 */
#ifndef SUPERVISORD_POLICY_ACCESS_STREAK_H
#define SUPERVISORD_POLICY_ACCESS_STREAK_H

#include "base/monotime.h"
#include "supervisord/policy/access/record.h"
#include "supervisord/policy/access/route.h"

#define ACCESS_STREAK_HISTORY_LENGTH 32

struct access_streak_example {
    struct access_route route;
    enum access_source source;
    unsigned status;
    uint64_t bytes;
    char user[64], address[48], reason[256]; /* Untrusted. */
};

/* Initially all zero. */
struct access_streak {
    uint64_t error_count;
    unsigned attempt_count; /* Errors in quick succession count as one attempt. */
    struct monotime first_error_at, last_error_at, last_attempt_at;
    int64_t longest_pause_ns;
    /* Since the last error: any request has succeeded, and a request like `latest` has. */
    bool has_success, has_equal_success;
    struct access_streak_example latest;
    /* A ring of the last requests: 0 for a success, or a hash of the client and the repository. */
    uint32_t history[ACCESS_STREAK_HISTORY_LENGTH];
    uint64_t history_count;
};

void access_streak_add_error(struct access_streak *streak, const struct access_record *record,
                             const struct access_route *route, struct monotime now);
void access_streak_add_success(struct access_streak *streak, const struct access_record *record,
                               const struct access_route *route, struct monotime now);

bool access_streak_is_repeated(const struct access_streak *streak, struct monotime now);

/*
 * Whether most of the last requests have failed, for more than one client or repository. Only
 * clients with a valid login count, unless the registry requires none.
 */
bool access_streak_is_widespread(const struct access_streak *streak, struct monotime now);

#endif
