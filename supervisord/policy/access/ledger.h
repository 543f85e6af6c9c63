/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * access/ledger - everything that a node knows about the requests of one registry's clients.
 *
 * Pure: no I/O, clock or global state. Its size is fixed, whatever the clients send.
 */
#ifndef SUPERVISORD_POLICY_ACCESS_LEDGER_H
#define SUPERVISORD_POLICY_ACCESS_LEDGER_H

#include "base/histogram.h"
#include "supervisord/policy/access/result.h"
#include "supervisord/policy/access/streak.h"

#define ACCESS_LEDGER_RECENT_MINUTES 15
#define ACCESS_LEDGER_TOKEN_COUNT    512

/* Heartbeats carry the values of these two enums. */
enum access_alarm {
    ACCESS_ALARM_PULLS_FAILING,
    ACCESS_ALARM_PUSHES_FAILING,
    ACCESS_ALARM_PULLS_REFUSED,
    ACCESS_ALARM_PUSHES_REFUSED,
    ACCESS_ALARM_COUNT,
};

enum access_level { ACCESS_LEVEL_NONE, ACCESS_LEVEL_NOTE, ACCESS_LEVEL_DEGRADED };

struct access_totals {
    uint32_t pull_count, push_count; /* Manifests that clients have downloaded and uploaded. */
    uint32_t refusal_count, failure_count; /* Requests of pulls and pushes. */
};

/* Initially all zero. */
struct access_ledger {
    uint64_t request_counts[ACCESS_SOURCE_COUNT][ACCESS_OPERATION_COUNT][ACCESS_RESULT_COUNT];
    /* These two have only the registry's responses, and `durations` only its successes. */
    uint64_t bytes[ACCESS_OPERATION_COUNT];
    struct histogram durations[ACCESS_OPERATION_COUNT];
    struct access_ledger_minute {
        int64_t number;
        struct access_totals totals;
    } minutes[ACCESS_LEDGER_RECENT_MINUTES];
    struct access_streak failures[ACCESS_TRANSFER_STEP_COUNT], refusals[ACCESS_TRANSFER_STEP_COUNT];
    /* The proxy cannot verify a token, so this cache has those that the registry has accepted. */
    struct access_ledger_token {
        char suffix[16], user[64];
    } tokens[ACCESS_LEDGER_TOKEN_COUNT];
};

void access_ledger_add(struct access_ledger *ledger, struct access_record record,
                       struct monotime now);

/* Call after a change that may have removed the cause of all errors so far. */
void access_ledger_end_streaks(struct access_ledger *ledger);

/* `ret_streak` may be NULL. It receives the worst streak of the alarm, or NULL. */
enum access_level access_ledger_evaluate(const struct access_ledger *ledger,
                                         enum access_alarm alarm, struct monotime now,
                                         const struct access_streak **ret_streak);

/* Returns the totals of the last ACCESS_LEDGER_RECENT_MINUTES. */
struct access_totals access_ledger_get_recent(const struct access_ledger *ledger,
                                              struct monotime now);

void access_ledger_add_totals(struct access_totals *sum, const struct access_totals *totals);

static inline bool access_ledger_is_push_alarm(enum access_alarm alarm)
{
    return alarm == ACCESS_ALARM_PUSHES_FAILING || alarm == ACCESS_ALARM_PUSHES_REFUSED;
}

static inline bool access_ledger_is_failure_alarm(enum access_alarm alarm)
{
    return alarm == ACCESS_ALARM_PULLS_FAILING || alarm == ACCESS_ALARM_PUSHES_FAILING;
}

#endif
