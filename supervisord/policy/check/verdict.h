/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/verdict - decides what a node's client checks prove about the real clients.
 *
 * Pure: no I/O, clock or global state. Clients may have other name servers, routes and rights than
 * the node. So a refusal of the check never counts, and a failing step only if it has worked at this
 * URL before and no change of the access settings explains it. After a confirmed block, a brief
 * opening of a firewall does not count as working. Only health and displays may read the verdict.
 */
#ifndef SUPERVISORD_POLICY_CHECK_VERDICT_H
#define SUPERVISORD_POLICY_CHECK_VERDICT_H

#include "probes/check/message.h"

/* What survives a restart. */
struct check_verdict_history {
    uint32_t url_hash;
    /* The access hash with which each step has last worked; 0 if it never has. */
    uint32_t worked_with[PROBE_CHECK_STEP_COUNT];
};

enum check_verdict_state {
    CHECK_VERDICT_NOT_VERIFIED, /* The check has not run, or must omit a step. */
    CHECK_VERDICT_WORKS,
    CHECK_VERDICT_OUT_OF_REACH, /* A step keeps failing, but perhaps only for this node. */
    CHECK_VERDICT_SUSPECT,      /* A failure that counts has yet to be confirmed. */
    CHECK_VERDICT_FAILS,
};

struct check_verdict_path {
    enum check_verdict_state state;
    enum probe_check_step step; /* The one that has decided. */
    struct probe_check_step_result result;
    unsigned failure_count;
    struct monotime failing_since, checked_at;
};

/* Initially all zero, except for a loaded history. */
struct check_verdict {
    struct check_verdict_history history;
    struct check_verdict_path pull, upload;
    bool has_logged_in_at_vip; /* Although the name leads to another host. */
    bool has_read_blob;        /* The check omits the blob if reading it has side effects. */
    bool may_be_blocked;       /* From a confirmed block until connections have worked for 10 s. */
    /* The end of the first of the consecutive runs that have connected; 0 if the last did not. */
    struct monotime connects_since;
};

/* The circumstances of one run. */
struct check_verdict_run {
    uint32_t url_hash;
    /* Of the nginx rules and the other servers that clients need; 0 while a change is spreading. */
    uint32_t access_hash;
    bool has_upload;
    bool is_busy; /* The registry is overloaded, but serves its clients. */
    struct monotime started_at;
};

void check_verdict_record(struct check_verdict *verdict, const struct check_verdict_run *run,
                          const struct probe_check_result *result, struct monotime now);

/* Returns the path that decides about pushes, which also need the steps up to the login. */
const struct check_verdict_path *check_verdict_get_push(const struct check_verdict *verdict);

/* Whether the pull gets far enough for an upload. If not, the upload's result may be outdated. */
bool check_verdict_can_upload(const struct check_verdict *verdict);

/* Whether no upload has worked with these access settings yet. */
bool check_verdict_has_untested_rules(const struct check_verdict *verdict, uint32_t access_hash);

void check_verdict_expire(struct check_verdict *verdict); /* Makes both paths due. */
bool check_verdict_is_pull_due(const struct check_verdict *verdict, struct monotime now);

/* An upload writes, so one that works is repeated only after a client has tried to push. */
bool check_verdict_is_upload_due(const struct check_verdict *verdict, bool has_client_pushed,
                                 struct monotime now);

#endif
