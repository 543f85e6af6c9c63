/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/fsm.h"

#include "base/macro.h"
#include "vrrp/params.h"
#include "vrrp/protocol/timers.h"

/*
 * Rate limits for an Active router's replies to another Active router.
 *
 * A reply advert makes the other router step down, and an announcement (gratuitous ARP or NA)
 * updates the hosts. The winner must send the last of both.
 *
 * Without limits, any host could make this node send as many packets as it receives. A router that
 * never receives our adverts also stays Active indefinitely. Reply adverts are therefore limited
 * per advert interval, and announcements, which are broadcasts, back off after a few seconds.
 */

#define REPLY_PERIOD_MIN_NS (10 * NS_PER_MS)
/*
 * Burst size for reply adverts. A regha node that loses an election sends two adverts, and each
 * must get a reply.
 */
#define ADVERT_REPLY_BURST 2
/* Burst size for replies to resignations, because several routers may resign at once. */
#define RESIGNATION_REPLY_BURST 8
/* If another router stays Active for this long, it is assumed not to receive our adverts. */
#define PERSISTENT_SPLIT_BRAIN_THRESHOLD_NS (5 * NS_PER_S)
#define ANNOUNCE_PERIOD_MAX_NS              (60 * NS_PER_S)
/*
 * After a split brain, the last gratuitous ARP or NA is delayed by a quarter of the advert
 * interval.
 */
#define FINAL_ANNOUNCE_ADVERT_INTERVAL_DIVISOR 4
/*
 * Minimum delay of the last announcement, because the other node's kernel may need this long to
 * remove the addresses.
 */
#define FINAL_ANNOUNCE_DELAY_MIN_NS (10 * NS_PER_MS)
#define FINAL_ANNOUNCE_DELAY_MAX_NS (100 * NS_PER_MS)

/* Rate limiter: allows one packet per `period_ns` on average, with bursts of up to `burst_size`. */
static bool rate_limit_allows(struct monotime *next_allowed_at, int64_t period_ns, int burst_size,
                              struct monotime now)
{
    if (!monotime_is_deadline_reached(monotime_add(*next_allowed_at, -(burst_size - 1) * period_ns),
                                      now))
        return false;
    *next_allowed_at = monotime_add(
        monotime_is_deadline_reached(*next_allowed_at, now) ? now : *next_allowed_at, period_ns);
    return true;
}

/*
 * Whether to announce the addresses in reply to another Active router's advert.
 *
 * Announcements back off if that router ignores our adverts and stays Active. If it sends an advert
 * ahead of its schedule, it is probably stepping down, so the backoff drops to one second.
 */
static bool may_announce_addresses(struct vrrp_reply_rate_limits *reply_limits, int64_t period_ns,
                                   int64_t advert_gap_ns, struct monotime now)
{
    const int64_t split_brain_duration_ns =
        monotime_since(reply_limits->other_router_first_seen_at, now);

    if (split_brain_duration_ns >= PERSISTENT_SPLIT_BRAIN_THRESHOLD_NS)
        period_ns = advert_gap_ns < period_ns
                        ? NS_PER_S
                        : MIN(split_brain_duration_ns, ANNOUNCE_PERIOD_MAX_NS);
    if (reply_limits->last_announcement_at.ns != 0 &&
        !monotime_is_deadline_reached(monotime_add(reply_limits->last_announcement_at, period_ns),
                                      now))
        return false;
    reply_limits->last_announcement_at = now;
    return true;
}

/*
 * Returns the time at which to announce the addresses for the last time after a split brain. The
 * delay is needed because the other router may answer ARP until its kernel has removed the
 * addresses.
 *
 * If that router has long ignored our adverts, the announcement waits until its own adverts stop.
 */
static struct monotime final_announcement_time(const struct vrrp_reply_rate_limits *reply_limits,
                                               int64_t interval_ns, struct monotime now)
{
    const int64_t delay_ns = interval_ns / FINAL_ANNOUNCE_ADVERT_INTERVAL_DIVISOR;

    if (monotime_since(reply_limits->other_router_first_seen_at, now) >=
        PERSISTENT_SPLIT_BRAIN_THRESHOLD_NS)
        return monotime_add(now, 2 * interval_ns);
    return monotime_add(
        now, MIN(MAX(delay_ns, FINAL_ANNOUNCE_DELAY_MIN_NS), FINAL_ANNOUNCE_DELAY_MAX_NS));
}

/* Decides how this Active router replies to another router's advert or resignation. */
static struct vrrp_advert_response
choose_reply_to_advert(struct vrrp_reply_rate_limits *reply_limits, int64_t interval_ns,
                       bool is_resignation, struct monotime now)
{
    const int64_t period_ns = MAX(interval_ns / 2, REPLY_PERIOD_MIN_NS);
    const int64_t advert_gap_ns = monotime_since(reply_limits->other_router_last_seen_at, now);
    struct vrrp_advert_response reply;

    if (reply_limits->other_router_last_seen_at.ns == 0 ||
        advert_gap_ns >= vrrp_params_min_active_down_ns(interval_ns))
        reply_limits->other_router_first_seen_at = now;
    reply_limits->other_router_last_seen_at = now;
    reply.should_announce_addresses =
        may_announce_addresses(reply_limits, period_ns, advert_gap_ns, now);
    reply.should_send_advert = is_resignation
                                   ? rate_limit_allows(&reply_limits->next_resignation_reply_at,
                                                       period_ns, RESIGNATION_REPLY_BURST, now)
                                   : rate_limit_allows(&reply_limits->next_advert_reply_at,
                                                       period_ns, ADVERT_REPLY_BURST, now);
    reply_limits->final_announcement_at = final_announcement_time(reply_limits, interval_ns, now);
    return reply;
}

/*
 * Returns true once when the last announcement after a split brain is due. Called with each
 * periodic advert.
 */
static bool check_and_clear_final_announcement(struct vrrp_reply_rate_limits *reply_limits,
                                               struct monotime now)
{
    const bool is_due = monotime_is_deadline_reached(reply_limits->final_announcement_at, now);

    if (is_due)
        reply_limits->final_announcement_at = MONOTIME_NEVER;
    return is_due;
}

/* The VRRP state machine. */

/*
 * During a handover, the kernel gets at most a quarter of the advert interval to remove the
 * addresses.
 */
#define HANDOVER_TIMEOUT_ADVERT_INTERVAL_DIVISOR 4
/*
 * When a peer reports the time of our last advert, that time may be off by a quarter of an
 * interval.
 */
#define ADVERT_TIME_TOLERANCE_DIVISOR 4

static const struct address NO_ADDRESS;

void vrrp_fsm_init(struct vrrp_fsm *fsm, const struct vrrp_election_conditions *conditions)
{
    *fsm = (struct vrrp_fsm){
        .conditions = *conditions,
        .state = VRRP_INITIALIZE,
        .active_advert_interval_ns = conditions->advert_interval_ns,
        .deadline = MONOTIME_NEVER,
        .preempt_at = MONOTIME_NEVER,
        .reply_limits.final_announcement_at = MONOTIME_NEVER,
    };
}

int64_t vrrp_fsm_skew_ns(const struct vrrp_fsm *fsm)
{
    return vrrp_params_skew_ns(fsm->conditions.version, fsm->conditions.priority,
                               fsm->active_advert_interval_ns);
}

int64_t vrrp_fsm_active_down_interval_ns(const struct vrrp_fsm *fsm)
{
    return vrrp_params_min_active_down_ns(fsm->active_advert_interval_ns) + vrrp_fsm_skew_ns(fsm);
}

static bool is_degraded_priority(uint8_t priority)
{
    return priority <= VRRP_PRIORITY_DEGRADED_MAX;
}

static void enter_state(struct vrrp_fsm *fsm, enum vrrp_state state,
                        enum vrrp_transition_reason reason, struct monotime now)
{
    fsm->state = state;
    fsm->reason = reason;
    fsm->changed_at = now;
}

static int64_t backup_timeout_ns(const struct vrrp_fsm *fsm)
{
    if (fsm->backup_timeout_kind == VRRP_WAIT_ACTIVE_DOWN_INTERVAL)
        return vrrp_fsm_active_down_interval_ns(fsm);
    return vrrp_fsm_skew_ns(fsm) +
           (fsm->backup_timeout_kind == VRRP_WAIT_SKEW_TIME ? 0 : fsm->active_advert_interval_ns);
}

static void set_backup_timeout(struct vrrp_fsm *fsm, enum vrrp_backup_timeout backup_timeout_kind,
                               enum vrrp_transition_reason reason, struct monotime started_at)
{
    fsm->backup_timeout_kind = backup_timeout_kind;
    fsm->takeover_reason = reason;
    fsm->backup_timeout_started_at = started_at;
    fsm->deadline = monotime_add(started_at, backup_timeout_ns(fsm));
}

/*
 * Whether link_delay is still running. A new link may not forward packets yet, so missing adverts
 * do not prove that no router is Active.
 */
static bool is_link_up_delay_running(const struct vrrp_fsm *fsm, struct monotime now)
{
    return !monotime_is_deadline_reached(fsm->backup_timeout_started_at, now);
}

static void forget_active_router(struct vrrp_fsm *fsm)
{
    fsm->active_router_address = NO_ADDRESS;
    fsm->active_router_priority = 0;
    fsm->active_advert_interval_ns = fsm->conditions.advert_interval_ns;
    fsm->preempt_at = MONOTIME_NEVER;
    fsm->reply_limits.final_announcement_at = MONOTIME_NEVER;
    fsm->is_handing_over = fsm->is_stepping_down = false;
}

static void become_backup(struct vrrp_fsm *fsm, enum vrrp_transition_reason reason,
                          struct monotime now)
{
    enter_state(fsm, VRRP_BACKUP, reason, now);
    forget_active_router(fsm);
    set_backup_timeout(fsm, VRRP_WAIT_ACTIVE_DOWN_INTERVAL, VRRP_REASON_ACTIVE_TIMED_OUT, now);
}

static void record_active_router(struct vrrp_fsm *fsm, const struct vrrp_advert *advert)
{
    fsm->active_router_address = advert->sender;
    fsm->active_router_priority = advert->priority;
    fsm->last_advert_received_at = advert->received_at;
}

/*
 * Accepts the sender as the Active router and restarts the Active_Down_Timer (RFC 9568 section
 * 6.4.2). The interval is learned first, because Skew_Time and Active_Down_Interval depend on it.
 */
static void track_active_router(struct vrrp_fsm *fsm, const struct vrrp_advert *advert)
{
    record_active_router(fsm, advert);
    fsm->active_advert_interval_ns = vrrp_timers_active_advert_interval_ns(
        fsm->conditions.version, fsm->conditions.advert_interval_ns, advert->advert_interval_ns,
        advert->is_sender_configured);
    set_backup_timeout(fsm, VRRP_WAIT_ACTIVE_DOWN_INTERVAL, VRRP_REASON_ACTIVE_TIMED_OUT,
                       advert->received_at);
}

/*
 * Sends the periodic advert. The Adver_Timer keeps a fixed schedule, so that delays do not
 * accumulate. After a long delay the schedule restarts, instead of sending several adverts at once.
 */
static unsigned send_periodic_advert(struct vrrp_fsm *fsm, struct monotime now)
{
    const int64_t interval_ns = fsm->conditions.advert_interval_ns;

    fsm->deadline = monotime_add(fsm->deadline, interval_ns);
    if (monotime_is_deadline_reached(fsm->deadline, now))
        fsm->deadline = monotime_add(now, interval_ns);
    fsm->last_advert_sent_at = fsm->last_periodic_advert_at = now;
    return VRRP_SEND_ADVERT;
}

static unsigned send_advert_now(struct vrrp_fsm *fsm, struct monotime now)
{
    fsm->deadline = vrrp_timers_next_advert_time(fsm->conditions.advert_interval_ns, now);
    fsm->last_advert_sent_at = now;
    return VRRP_SEND_ADVERT;
}

static unsigned become_active(struct vrrp_fsm *fsm, enum vrrp_transition_reason reason,
                              struct monotime now)
{
    enter_state(fsm, VRRP_ACTIVE, reason, now);
    forget_active_router(fsm);
    return send_advert_now(fsm, now) | VRRP_ADD_ADDRESSES;
}

static void enter_initialize_state(struct vrrp_fsm *fsm, enum vrrp_transition_reason reason,
                                   struct monotime now)
{
    enter_state(fsm, VRRP_INITIALIZE, reason, now);
    forget_active_router(fsm);
    fsm->deadline = MONOTIME_NEVER;
}

/*
 * Handles an event in the Initialize state (RFC 9568 section 6.4.1). Becoming Backup removes any
 * addresses that a previous process has left.
 */
static unsigned handle_event_in_initialize_state(struct vrrp_fsm *fsm,
                                                 const struct vrrp_event *event,
                                                 struct monotime now)
{
    switch (event->kind) {
    case VRRP_EVENT_STARTUP:
        if (event->should_resume_as_active && fsm->conditions.is_allowed_to_be_active)
            return become_active(fsm, VRRP_REASON_RESUMED_AFTER_RESTART, now);
        if (vrrp_conditions_is_address_owner(&fsm->conditions) &&
            fsm->conditions.link_up_delay_ns == 0)
            return become_active(fsm, VRRP_REASON_STARTUP, now) | VRRP_ANNOUNCE_ADDRESSES;
        become_backup(fsm, VRRP_REASON_STARTUP, now);
        set_backup_timeout(fsm, VRRP_WAIT_ACTIVE_DOWN_INTERVAL, VRRP_REASON_ACTIVE_TIMED_OUT,
                           monotime_add(now, fsm->conditions.link_up_delay_ns));
        return VRRP_REMOVE_ADDRESSES;
    case VRRP_EVENT_CONDITIONS_CHANGED:
        fsm->conditions = event->conditions;
        return 0;
    case VRRP_EVENT_SHUTDOWN:
    case VRRP_EVENT_TIMER:
    case VRRP_EVENT_ADVERT:
    case VRRP_EVENT_ADDRESSES_REMOVED:
    case VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE:
        return 0;
    }
    return 0;
}

/*
 * Whether Preempt_Mode allows taking over from an Active router with `priority`. False until
 * preempt_delay has elapsed.
 */
static bool may_preempt(struct vrrp_fsm *fsm, uint8_t priority, struct monotime now)
{
    if (vrrp_conditions_is_address_owner(&fsm->conditions) &&
        priority < VRRP_PRIORITY_ADDRESS_OWNER)
        return true; /* The address owner always preempts (RFC 9568 section 6.1, Preempt_Mode). */
    if (!fsm->conditions.preempt_mode || priority >= fsm->conditions.priority) {
        fsm->preempt_at = MONOTIME_NEVER;
        return false;
    }
    if (fsm->preempt_at.ns == MONOTIME_NEVER.ns)
        fsm->preempt_at = monotime_add(now, fsm->conditions.preempt_delay_ns);
    return monotime_is_deadline_reached(fsm->preempt_at, now);
}

static bool is_from_current_active_router(const struct vrrp_fsm *fsm,
                                          const struct vrrp_advert *advert)
{
    return address_is_same(&fsm->active_router_address, &advert->sender);
}

/*
 * Handles an advert with a degraded priority, which means that the sender's registry or reghad is
 * down. This healthy Backup takes over after its Skew_Time, even with preemption off.
 */
static void preempt_degraded_router(struct vrrp_fsm *fsm, const struct vrrp_advert *advert)
{
    const int64_t skew_ns = vrrp_fsm_skew_ns(fsm);

    /* Ignore a late advert from the degraded router if a healthy router has already taken over. */
    if (fsm->active_router_address.family != 0 && !is_from_current_active_router(fsm, advert) &&
        !is_degraded_priority(fsm->active_router_priority))
        return;
    record_active_router(fsm, advert);
    if (monotime_add(advert->received_at, skew_ns).ns < fsm->deadline.ns)
        set_backup_timeout(fsm, VRRP_WAIT_SKEW_TIME, VRRP_REASON_PEER_DEGRADED,
                           advert->received_at);
}

/*
 * Implements RFC 9568 section 6.4.2, "If the Priority in the ADVERTISEMENT is 0". The target of a
 * handover skips its Skew_Time, because it was chosen in advance and the Active router has already
 * removed its addresses.
 */
static unsigned handle_resignation(struct vrrp_fsm *fsm, const struct vrrp_advert *advert,
                                   struct monotime now)
{
    /*
     * Ignore a resignation that is not from the current Active router, because any host could
     * otherwise force an election. A node that has seen no Active router yet accepts any
     * resignation.
     */
    if (fsm->active_router_address.family != 0 && !is_from_current_active_router(fsm, advert)) {
        fsm->ignored_resignation_count++;
        return 0;
    }
    fsm->last_advert_received_at = advert->received_at;
    if (fsm->conditions.is_handover_target && vrrp_conditions_may_take_over(&fsm->conditions))
        return become_active(fsm, VRRP_REASON_PLANNED_HANDOVER, now) | VRRP_ANNOUNCE_ADDRESSES;
    fsm->preempt_at = MONOTIME_NEVER;
    set_backup_timeout(fsm, VRRP_WAIT_SKEW_TIME, VRRP_REASON_PEER_RESIGNED, advert->received_at);
    return 0;
}

/* RFC 9568 section 6.4.2, "If an ADVERTISEMENT is received". */
static void handle_advert_in_backup(struct vrrp_fsm *fsm, const struct vrrp_advert *advert,
                                    struct monotime now)
{
    if (vrrp_conditions_may_preempt_degraded_router(&fsm->conditions) &&
        is_degraded_priority(advert->priority)) {
        preempt_degraded_router(fsm, advert);
        return;
    }
    if (fsm->conditions.is_reghad_unavailable || !may_preempt(fsm, advert->priority, now) ||
        !vrrp_conditions_may_take_over(&fsm->conditions)) {
        track_active_router(fsm, advert);
        return;
    }
    /*
     * Discard the lower-priority advert as RFC 9568 requires: the Active_Down_Timer keeps running,
     * so this node will preempt. Only the sender is recorded.
     */
    if (fsm->active_router_address.family == 0 || is_from_current_active_router(fsm, advert))
        record_active_router(fsm, advert);
    /* The advert proves that the link forwards packets, so link_delay ends. */
    if (is_link_up_delay_running(fsm, now))
        set_backup_timeout(fsm, VRRP_WAIT_ACTIVE_DOWN_INTERVAL, VRRP_REASON_PREEMPTING,
                           advert->received_at);
    if (fsm->backup_timeout_kind == VRRP_WAIT_ACTIVE_DOWN_INTERVAL)
        fsm->takeover_reason = VRRP_REASON_PREEMPTING;
}

/* Whether the process stalled long enough that the socket's queue may have dropped adverts. */
static bool may_have_missed_adverts(const struct vrrp_fsm *fsm, struct monotime now)
{
    return monotime_since(fsm->deadline, now) > fsm->conditions.advert_interval_ns;
}

/*
 * Handles the expiry of the Active_Down_Timer. A node that may not take over stays Backup without a
 * deadline. handle_new_conditions_in_backup() starts the takeover as soon as it is allowed.
 */
static unsigned handle_timer_in_backup(struct vrrp_fsm *fsm, struct monotime now)
{
    if (may_have_missed_adverts(fsm, now)) {
        set_backup_timeout(fsm, VRRP_WAIT_ONE_INTERVAL_PLUS_SKEW, fsm->takeover_reason, now);
        return 0;
    }
    if (vrrp_conditions_may_take_over(&fsm->conditions))
        return become_active(fsm, fsm->takeover_reason, now) | VRRP_ANNOUNCE_ADDRESSES;
    forget_active_router(fsm);
    fsm->deadline = MONOTIME_NEVER;
    return 0;
}

/*
 * A node that was cut off becomes eligible with the first heartbeat, which can arrive before the
 * Active router's next advert. The silence until then proves nothing, so the node listens first.
 */
static enum vrrp_backup_timeout choose_late_takeover_timeout(const struct vrrp_fsm *fsm,
                                                             bool was_eligible)
{
    if (was_eligible || fsm->takeover_reason != VRRP_REASON_ACTIVE_TIMED_OUT ||
        vrrp_conditions_is_address_owner(&fsm->conditions))
        return VRRP_WAIT_SKEW_TIME;
    return VRRP_WAIT_ONE_INTERVAL_PLUS_SKEW;
}

static void handle_new_conditions_in_backup(struct vrrp_fsm *fsm,
                                            const struct vrrp_election_conditions *conditions,
                                            struct monotime now)
{
    const bool was_address_owner = vrrp_conditions_is_address_owner(&fsm->conditions);
    const bool was_eligible = fsm->conditions.is_allowed_to_be_active;

    fsm->conditions = *conditions;
    if (fsm->active_router_address.family == 0)
        fsm->active_advert_interval_ns = conditions->advert_interval_ns;
    if (fsm->deadline.ns != MONOTIME_NEVER.ns)
        set_backup_timeout(fsm, fsm->backup_timeout_kind, fsm->takeover_reason,
                           fsm->backup_timeout_started_at);
    else if (vrrp_conditions_may_take_over(&fsm->conditions))
        set_backup_timeout(fsm, choose_late_takeover_timeout(fsm, was_eligible),
                           VRRP_REASON_ACTIVE_TIMED_OUT, now);
    if (vrrp_conditions_is_address_owner(&fsm->conditions) && !was_address_owner &&
        fsm->backup_timeout_kind != VRRP_WAIT_ONE_INTERVAL_PLUS_SKEW &&
        !is_link_up_delay_running(fsm, now)) {
        fsm->takeover_reason = VRRP_REASON_PREEMPTING;
        fsm->deadline = now;
    }
}

/*
 * After a lost election, sends one more advert once the addresses are removed, although this node
 * is Backup. The winner replies with a gratuitous ARP or NA, which corrects the hosts' caches. The
 * advert is skipped if our priority is now higher than the winner's, because the winner would step
 * down.
 */
static unsigned finish_stepping_down(struct vrrp_fsm *fsm)
{
    const bool should_send_advert = fsm->is_stepping_down &&
                                    fsm->active_router_address.family != 0 &&
                                    fsm->active_router_priority >= fsm->conditions.priority;

    fsm->is_stepping_down = false;
    return should_send_advert ? VRRP_SEND_ADVERT : 0;
}

/* Handles an event in the Backup state (RFC 9568 section 6.4.2). */
static unsigned handle_event_in_backup_state(struct vrrp_fsm *fsm, const struct vrrp_event *event,
                                             struct monotime now)
{
    switch (event->kind) {
    case VRRP_EVENT_STARTUP:
    case VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE:
        return 0;
    case VRRP_EVENT_SHUTDOWN:
        enter_initialize_state(fsm, event->reason, now);
        return VRRP_REMOVE_ADDRESSES;
    case VRRP_EVENT_TIMER:
        return handle_timer_in_backup(fsm, now);
    case VRRP_EVENT_ADVERT:
        if (event->advert.priority == 0)
            return handle_resignation(fsm, &event->advert, now);
        handle_advert_in_backup(fsm, &event->advert, now);
        return 0;
    case VRRP_EVENT_CONDITIONS_CHANGED:
        handle_new_conditions_in_backup(fsm, &event->conditions, now);
        return 0;
    case VRRP_EVENT_ADDRESSES_REMOVED:
        return finish_stepping_down(fsm);
    }
    return 0;
}

static bool does_sender_outrank_us(const struct vrrp_fsm *fsm, const struct vrrp_advert *advert)
{
    if (advert->priority != fsm->conditions.priority)
        return advert->priority > fsm->conditions.priority;
    return advert->has_greater_sender_address;
}

/*
 * Becomes Backup after losing the election. Unlike in the RFC, one more advert is sent, because the
 * winner replies to it with a gratuitous ARP or NA. Its lower rank means that no router changes
 * state.
 */
static unsigned step_down_for_sender(struct vrrp_fsm *fsm, const struct vrrp_advert *advert,
                                     struct monotime now)
{
    become_backup(fsm, VRRP_REASON_PREEMPTED, now);
    track_active_router(fsm, advert);
    fsm->is_stepping_down = true;
    return VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES;
}

/*
 * Implements RFC 9568 section 6.4.3, "If an ADVERTISEMENT is received". Two routers were Active, so
 * the winner announces the addresses again, unless it is about to hand over.
 */
static unsigned handle_advert_in_active(struct vrrp_fsm *fsm, const struct vrrp_advert *advert,
                                        struct monotime now)
{
    if (advert->priority != 0 && does_sender_outrank_us(fsm, advert))
        return step_down_for_sender(fsm, advert, now);
    if (fsm->is_handing_over)
        return 0;
    const struct vrrp_advert_response reply = choose_reply_to_advert(
        &fsm->reply_limits, fsm->conditions.advert_interval_ns, advert->priority == 0, now);
    const unsigned announce_action = reply.should_announce_addresses ? VRRP_ANNOUNCE_ADDRESSES : 0;
    if (!reply.should_send_advert)
        return announce_action;
    if (advert->priority == 0)
        return send_advert_now(fsm, now) | announce_action;
    /*
     * Do not count replies during the first interval as Active, because they may answer a late
     * advert of the previous Active router.
     */
    fsm->reply_advert_count +=
        monotime_since(fsm->changed_at, now) >= fsm->conditions.advert_interval_ns;
    fsm->last_advert_sent_at = now; /* Reply with an advert, without restarting the Adver_Timer. */
    return VRRP_SEND_ADVERT | announce_action;
}

/*
 * Handles the expiry of the Adver_Timer: sends the periodic advert, and announces the addresses if
 * that is due after a split brain.
 */
static unsigned handle_timer_in_active(struct vrrp_fsm *fsm, struct monotime now)
{
    const unsigned advert_action = send_periodic_advert(fsm, now);

    return check_and_clear_final_announcement(&fsm->reply_limits, now)
               ? advert_action | VRRP_ANNOUNCE_ADDRESSES
               : advert_action;
}

static unsigned resign(struct vrrp_fsm *fsm, struct monotime now)
{
    become_backup(fsm,
                  fsm->conditions.has_failed_to_add_addresses ? VRRP_REASON_CANNOT_ADD_ADDRESSES
                                                              : VRRP_REASON_NOT_ELIGIBLE,
                  now);
    return VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES;
}

/*
 * Starts a graceful handover by removing the addresses. The resignation follows later, because the
 * successor adds the addresses as soon as it receives it. The deadline applies if the kernel does
 * not confirm the removal.
 */
static unsigned begin_handover(struct vrrp_fsm *fsm, struct monotime now)
{
    if (!fsm->is_handing_over)
        fsm->deadline = monotime_add(now, fsm->conditions.advert_interval_ns /
                                              HANDOVER_TIMEOUT_ADVERT_INTERVAL_DIVISOR);
    fsm->is_handing_over = true;
    return VRRP_REMOVE_ADDRESSES;
}

static unsigned handle_new_conditions_in_active(struct vrrp_fsm *fsm,
                                                const struct vrrp_election_conditions *conditions,
                                                struct monotime now)
{
    const struct vrrp_election_conditions previous_conditions = fsm->conditions;

    fsm->conditions = *conditions;
    fsm->active_advert_interval_ns = conditions->advert_interval_ns;
    if (conditions->has_failed_to_add_addresses ||
        (!conditions->is_allowed_to_be_active && !conditions->should_hand_over_gracefully))
        return resign(fsm, now);
    if (!conditions->is_allowed_to_be_active)
        return begin_handover(fsm, now);
    if (fsm->is_handing_over) {
        fsm->is_handing_over = false;
        return send_advert_now(fsm, now) | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES;
    }
    /*
     * Advertise a new interval or priority immediately: peers learn the interval from the advert,
     * and take over if the priority is degraded.
     */
    if (conditions->advert_interval_ns != previous_conditions.advert_interval_ns)
        return send_advert_now(fsm, now);
    if (conditions->priority == previous_conditions.priority)
        return 0;
    fsm->last_advert_sent_at = now;
    return VRRP_SEND_ADVERT;
}

/* Whether the process stalled for so long that a peer may have taken over. */
static bool has_process_stalled(const struct vrrp_fsm *fsm, struct monotime now)
{
    return monotime_since(fsm->last_advert_sent_at, now) >=
           vrrp_params_min_active_down_ns(fsm->conditions.advert_interval_ns);
}

/*
 * Whether this node, after being paused, may step down for the peer that took over. The peer must
 * already have received our last advert. An advert still in flight would make the peer step down
 * too, and no node would have the addresses.
 *
 * That advert is identified by its time. It must therefore be a periodic one, because an extra
 * advert may be too close to the previous one to distinguish.
 */
static bool may_step_down_after_stall(const struct vrrp_fsm *fsm,
                                      struct monotime last_advert_delivered_at)
{
    const int64_t tolerance_ns = fsm->conditions.advert_interval_ns / ADVERT_TIME_TOLERANCE_DIVISOR;

    return !fsm->conditions.preempt_mode && !vrrp_conditions_is_address_owner(&fsm->conditions) &&
           fsm->last_advert_sent_at.ns == fsm->last_periodic_advert_at.ns &&
           last_advert_delivered_at.ns >= fsm->last_advert_sent_at.ns - tolerance_ns;
}

/*
 * Becomes Backup after this process or machine was paused, because a peer may have taken over. It
 * listens for one advert interval before sending anything.
 */
static unsigned recover_from_stall(struct vrrp_fsm *fsm, const struct vrrp_event *event,
                                   struct monotime now)
{
    become_backup(fsm, VRRP_REASON_PROCESS_STALLED, now);
    set_backup_timeout(fsm, VRRP_WAIT_ONE_INTERVAL_PLUS_SKEW, VRRP_REASON_ACTIVE_TIMED_OUT, now);
    /*
     * The result can be ignored, because a router that has just become Backup returns no further
     * actions.
     */
    if (event->kind != VRRP_EVENT_TIMER)
        (void)handle_event_in_backup_state(fsm, event, now);
    return VRRP_REMOVE_ADDRESSES;
}

/* Handles an event in the Active state (RFC 9568 section 6.4.3). */
static unsigned handle_event_in_active_state(struct vrrp_fsm *fsm, const struct vrrp_event *event,
                                             struct monotime now)
{
    if (has_process_stalled(fsm, now) && event->kind != VRRP_EVENT_SHUTDOWN)
        return recover_from_stall(fsm, event, now);

    switch (event->kind) {
    case VRRP_EVENT_STARTUP:
        return 0;
    case VRRP_EVENT_SHUTDOWN:
        enter_initialize_state(fsm, event->reason, now);
        return VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES;
    case VRRP_EVENT_TIMER:
        return fsm->is_handing_over ? resign(fsm, now) : handle_timer_in_active(fsm, now);
    case VRRP_EVENT_ADVERT:
        return handle_advert_in_active(fsm, &event->advert, now);
    case VRRP_EVENT_CONDITIONS_CHANGED:
        return handle_new_conditions_in_active(fsm, &event->conditions, now);
    case VRRP_EVENT_ADDRESSES_REMOVED:
        return fsm->is_handing_over ? resign(fsm, now) : 0;
    case VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE:
        return may_step_down_after_stall(fsm, event->last_advert_delivered_at)
                   ? recover_from_stall(fsm, event, now)
                   : 0;
    }
    return 0;
}

unsigned vrrp_fsm_handle_event(struct vrrp_fsm *fsm, const struct vrrp_event *event,
                               struct monotime now)
{
    if (event->kind == VRRP_EVENT_TIMER && !monotime_is_deadline_reached(fsm->deadline, now))
        return 0;

    switch (fsm->state) {
    case VRRP_INITIALIZE:
        return handle_event_in_initialize_state(fsm, event, now);
    case VRRP_BACKUP:
        return handle_event_in_backup_state(fsm, event, now);
    case VRRP_ACTIVE:
        return handle_event_in_active_state(fsm, event, now);
    case VRRP_STATE_COUNT:
        break;
    }
    return 0;
}
