/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hang - distinguishes a slow registry from a hung one, and orders the restarts of hung ones.
 *
 * Pure: no I/O, clock or global state. A timeout of the readiness probe shows only that the
 * registry is not fast. A restart would not speed it up, and refuses clients until the new process
 * listens. So a copy of the probe with a long timeout, the liveness probe, runs while the timeouts
 * last. A registry is hung only if it passes neither probe for that long.
 *
 * A process that does not run at all cannot be slow, and its clients wait until it is killed.
 * regha-launcher therefore checks for that as soon as the timeouts have taken the probe down.
 */
#ifndef SUPERVISORD_POLICY_HANG_H
#define SUPERVISORD_POLICY_HANG_H

#include "base/monotime.h"
#include "probes/message.h"

enum hang_verdict {
    HANG_VERDICT_NO_TIMEOUT, /* The readiness probe passes, or fails for another reason. */
    HANG_VERDICT_PENDING,
    HANG_VERDICT_SLOW,
    HANG_VERDICT_HUNG,
};

/* What a node reports about its registry. The values are sent in heartbeats, in two bits. */
enum hang_report {
    HANG_REPORT_NONE,     /* An older release always reports this. */
    HANG_REPORT_TIMEOUTS, /* The readiness probe times out, or did so a few seconds ago. */
    HANG_REPORT_AWAITS_RESTART,
    HANG_REPORT_RESTARTING,
};

/* The state of one registry. Initially all zero; a time of 0 means never. */
struct hang_state {
    enum hang_verdict verdict;
    struct monotime timeouts_began_at, last_timeout_at;
    struct monotime responded_at; /* When the registry last passed either probe. */
    /* The latest timeout, while regha-launcher should check whether the process is inert. */
    struct monotime unanswered_at;
    struct monotime awaits_restart_since;
    /* Until when a restart may delay those of other nodes, if the new process does not respond. */
    struct monotime turn_ends_at;
};

struct hang_inputs {
    const struct probe_state *readiness_probe, *liveness_probe; /* Each may be NULL. */
    struct monotime process_started_at;
    bool is_paused; /* An operator has paused the automatic reactions. */
};

/* Returns the timeout of the liveness probe. */
int64_t hang_get_limit_ns(const struct probe_params *readiness_probe);

void hang_update_verdict(struct hang_state *state, const struct hang_inputs *inputs,
                         struct monotime now);

/* Records whether the failover policy would restart the registry if it were this node's turn. */
void hang_set_awaits_restart(struct hang_state *state, bool awaits_restart, struct monotime now);

void hang_record_restart(struct hang_state *state, int64_t start_timeout_ns, struct monotime now);

enum hang_report hang_get_report(const struct hang_state *state, struct monotime now);

/*
 * It is a node's turn if its restart is announced and no peer has precedence. `is_peer_earlier`
 * must come from an order of the nodes that is the same everywhere.
 */
bool hang_is_restart_announced(const struct hang_state *state, struct monotime now);
bool hang_has_peer_precedence(enum hang_report peer_report, bool is_peer_earlier);

#endif
