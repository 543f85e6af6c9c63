/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/check/verdict.h"

/* Three timeouts of 10 s after a whole interval still confirm a failure within a minute. */
#define PULL_INTERVAL_NS         (15 * NS_PER_S)
#define RETRY_INTERVAL_NS        (3 * NS_PER_S)
#define CONFIRMING_COUNT         3
#define CONFIRMING_NS            (10 * NS_PER_S) /* Longer than a failover. */
#define UPLOAD_INTERVAL_NS       (3 * NS_PER_MINUTE)
#define UPLOAD_RETRY_INTERVAL_NS (30 * NS_PER_S)

#define UNKNOWN_ACCESS_HASH 1

static bool is_confirmed(const struct check_verdict_path *path)
{
    return path->failure_count >= CONFIRMING_COUNT &&
           monotime_since(path->failing_since, path->checked_at) >= CONFIRMING_NS;
}

static bool is_explained_by_load(const struct check_verdict_path *path,
                                 const struct check_verdict_run *run)
{
    return path->result.cause == PROBE_CHECK_CAUSE_TIMEOUT && run->is_busy;
}

/* Uploads queue for memory, also behind clients that are merely slow. */
static bool may_have_queued(const struct check_verdict_path *path)
{
    return path->result.cause == PROBE_CHECK_CAUSE_TIMEOUT && path->step == PROBE_CHECK_UPLOAD;
}

static bool is_explained_by_change(const struct check_verdict_path *path,
                                   const struct check_verdict_run *run, uint32_t worked_with)
{
    const enum probe_check_cause cause = path->result.cause;

    if (worked_with == run->access_hash)
        return false;
    /* The nodes do not get a new certificate at the same instant. */
    if (cause == PROBE_CHECK_CAUSE_CERTIFICATE)
        return run->access_hash == 0;
    return cause != PROBE_CHECK_CAUSE_BAD_RESPONSE && path->step >= PROBE_CHECK_TLS;
}

/* Someone may have deleted only the probes' image, or have limited or refused only the check. */
static bool is_ambiguous(enum probe_check_cause cause)
{
    return cause == PROBE_CHECK_CAUSE_NO_IMAGE || cause == PROBE_CHECK_CAUSE_INCONCLUSIVE ||
           cause == PROBE_CHECK_CAUSE_REFUSED;
}

static bool is_failure(const struct probe_check_step_result *result, bool has_worked)
{
    return result->state == PROBE_CHECK_FAILS || result->cause == PROBE_CHECK_CAUSE_UNTRUSTED ||
           result->cause == PROBE_CHECK_CAUSE_REFUSED ||
           (is_ambiguous(result->cause) && has_worked);
}

static void evaluate(struct check_verdict_path *path, const struct check_verdict_history *history,
                     const struct check_verdict_run *run, struct monotime now)
{
    /* Only the blob's history shows whether the image has ever existed. */
    const bool lacks_image = path->result.cause == PROBE_CHECK_CAUSE_NO_IMAGE;
    const uint32_t worked_with = history->worked_with[lacks_image ? PROBE_CHECK_BLOB : path->step];

    path->checked_at = now;
    if (!is_failure(&path->result, worked_with != 0) || is_explained_by_load(path, run)) {
        path->failure_count = 0;
        path->state = path->result.state == PROBE_CHECK_WORKS ? CHECK_VERDICT_WORKS
                                                              : CHECK_VERDICT_NOT_VERIFIED;
        return;
    }
    const bool counts = worked_with != 0 && !is_ambiguous(path->result.cause) &&
                        !may_have_queued(path) && !is_explained_by_change(path, run, worked_with);
    if (counts && path->state < CHECK_VERDICT_SUSPECT)
        path->failure_count = 0;
    if (path->failure_count++ == 0)
        path->failing_since = now;
    if (counts)
        path->state = is_confirmed(path) ? CHECK_VERDICT_FAILS : CHECK_VERDICT_SUSPECT;
    else
        path->state = is_confirmed(path) ? CHECK_VERDICT_OUT_OF_REACH : CHECK_VERDICT_NOT_VERIFIED;
}

/* A step can show that its server works, although the check lacks a login or an image. */
static bool has_responded(enum probe_check_step step, const struct probe_check_step_result *result)
{
    return result->state == PROBE_CHECK_WORKS || result->cause == PROBE_CHECK_CAUSE_NO_IMAGE ||
           result->cause == PROBE_CHECK_CAUSE_SIDE_EFFECT ||
           (step == PROBE_CHECK_LOGIN && result->cause == PROBE_CHECK_CAUSE_NO_LOGIN);
}

static void record_successes(struct check_verdict_history *history, uint32_t access_hash,
                             const struct probe_check_result *result, enum probe_check_step first)
{
    for (enum probe_check_step step = first; step < PROBE_CHECK_STEP_COUNT; step++) {
        if (!has_responded(step, &result->steps[step]))
            continue;
        if (access_hash != 0)
            history->worked_with[step] = access_hash;
        else if (history->worked_with[step] == 0)
            history->worked_with[step] = UNKNOWN_ACCESS_HASH;
    }
    /* A certificate that this node cannot verify can still expire. */
    if (result->steps[PROBE_CHECK_TLS].cause == PROBE_CHECK_CAUSE_UNTRUSTED &&
        history->worked_with[PROBE_CHECK_TLS] == 0)
        history->worked_with[PROBE_CHECK_TLS] = UNKNOWN_ACCESS_HASH;
}

static bool is_blocked(const struct check_verdict_path *path)
{
    return path->state == CHECK_VERDICT_OUT_OF_REACH && path->step == PROBE_CHECK_CONNECTION;
}

/* A firewall that blocks this node can be open for a moment while it starts or reloads. */
static void track_block(struct check_verdict *verdict, const struct check_verdict_run *run,
                        const struct probe_check_result *result, struct monotime now)
{
    if (is_blocked(&verdict->pull))
        verdict->may_be_blocked = true;
    if (result->steps[PROBE_CHECK_CONNECTION].state != PROBE_CHECK_WORKS)
        verdict->connects_since = (struct monotime){0};
    else if (verdict->connects_since.ns == 0)
        verdict->connects_since = now;
    else if (monotime_since(verdict->connects_since, run->started_at) >= CONFIRMING_NS)
        verdict->may_be_blocked = false;
}

void check_verdict_record(struct check_verdict *verdict, const struct check_verdict_run *run,
                          const struct probe_check_result *result, struct monotime now)
{
    const struct probe_check_step_result *upload = &result->steps[PROBE_CHECK_UPLOAD];

    if (verdict->history.url_hash != run->url_hash)
        *verdict = (struct check_verdict){.history.url_hash = run->url_hash};
    track_block(verdict, run, result, now);
    /* An upload that has worked is not repeated soon, so its success counts at once. */
    record_successes(&verdict->history, run->access_hash, result,
                     verdict->may_be_blocked ? PROBE_CHECK_UPLOAD : PROBE_CHECK_NAME);
    verdict->pull.step = probe_check_result_find_pull_step(result);
    verdict->pull.result = result->steps[verdict->pull.step];
    verdict->has_logged_in_at_vip = probe_check_result_has_other_host(result) &&
                                    result->steps[PROBE_CHECK_LOGIN].state == PROBE_CHECK_WORKS;
    verdict->has_read_blob = result->steps[PROBE_CHECK_BLOB].state == PROBE_CHECK_WORKS;
    evaluate(&verdict->pull, &verdict->history, run, now);
    if (!run->has_upload ||
        (upload->state == PROBE_CHECK_NOT_VERIFIED && upload->cause == PROBE_CHECK_CAUSE_NONE))
        return;
    verdict->upload.step = PROBE_CHECK_UPLOAD;
    verdict->upload.result = *upload;
    evaluate(&verdict->upload, &verdict->history, run, now);
}

const struct check_verdict_path *check_verdict_get_push(const struct check_verdict *verdict)
{
    /* At a VIP that the name does not lead to, an upload can fail, but proves nothing. */
    if (verdict->has_logged_in_at_vip && verdict->upload.state >= CHECK_VERDICT_SUSPECT)
        return &verdict->upload;
    return verdict->pull.step <= PROBE_CHECK_LOGIN ? &verdict->pull : &verdict->upload;
}

bool check_verdict_can_upload(const struct check_verdict *verdict)
{
    return (verdict->pull.step > PROBE_CHECK_LOGIN || verdict->has_logged_in_at_vip) &&
           verdict->pull.result.state != PROBE_CHECK_FAILS;
}

bool check_verdict_has_untested_rules(const struct check_verdict *verdict, uint32_t access_hash)
{
    return verdict->history.worked_with[PROBE_CHECK_UPLOAD] != access_hash;
}

void check_verdict_expire(struct check_verdict *verdict)
{
    verdict->pull.checked_at = verdict->upload.checked_at = (struct monotime){0};
}

static bool has_waited(const struct check_verdict_path *path, int64_t interval_ns,
                       struct monotime now)
{
    return path->checked_at.ns == 0 || monotime_since(path->checked_at, now) >= interval_ns;
}

bool check_verdict_is_pull_due(const struct check_verdict *verdict, struct monotime now)
{
    const struct check_verdict_path *path = &verdict->pull;
    /* Repeating a refused password quickly could lock the user or this address out. */
    const bool retries = path->failure_count > 0 && path->state != CHECK_VERDICT_OUT_OF_REACH &&
                         path->result.cause != PROBE_CHECK_CAUSE_REFUSED;

    return has_waited(path, retries ? RETRY_INTERVAL_NS : PULL_INTERVAL_NS, now);
}

bool check_verdict_is_upload_due(const struct check_verdict *verdict, bool has_client_pushed,
                                 struct monotime now)
{
    const struct check_verdict_path *path = &verdict->upload;

    if (!check_verdict_can_upload(verdict))
        return false;
    if (path->checked_at.ns == 0 || (path->failure_count > 0 && !is_confirmed(path)))
        return has_waited(path, RETRY_INTERVAL_NS, now);
    if (path->state == CHECK_VERDICT_FAILS || path->result.cause == PROBE_CHECK_CAUSE_READ_ONLY)
        return has_waited(path, UPLOAD_RETRY_INTERVAL_NS, now);
    const bool was_inconclusive = path->result.cause == PROBE_CHECK_CAUSE_TIMEOUT ||
                                  path->result.cause == PROBE_CHECK_CAUSE_INCONCLUSIVE;
    return (has_client_pushed || was_inconclusive) && has_waited(path, UPLOAD_INTERVAL_NS, now);
}
