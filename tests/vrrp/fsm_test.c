/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the state machine of RFC 9568 section 6.4 and regha's extensions: first one table row per
 * rule, then multi-step scenarios.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/fsm.h"

#define SECOND  NS_PER_S
#define SKEW_NS (156 * SECOND / 256) /* Skew_Time for priority 100. */
#define DOWN_NS (3 * SECOND + SKEW_NS)

#define NO_CHANGE INT64_C(-1) /* The running timer must stay unchanged. */
#define NEVER     INT64_C(-2)

#define PEER                                                                                       \
    {                                                                                              \
        AF_INET, 32,                                                                               \
        {                                                                                          \
            10, 0, 0, 2                                                                            \
        }                                                                                          \
    }
#define OTHER_ROUTER                                                                               \
    {                                                                                              \
        AF_INET, 32,                                                                               \
        {                                                                                          \
            10, 0, 0, 3                                                                            \
        }                                                                                          \
    }

static const struct monotime now = {1000 * SECOND};

/*
 * By default, a Backup follows PEER (priority 200), and an Active router sent its last advert one
 * interval ago.
 */
static const struct vrrp_election_conditions default_conditions = {
    .advert_interval_ns = SECOND,
    .priority = 100,
    .preempt_mode = true,
    .is_allowed_to_be_active = true,
    .is_regha_net_ready = true,
};

enum variant {
    DEFAULT,
    NO_PREEMPT,    /* preempt = false. */
    NOT_CANDIDATE, /* This node is not a candidate. */
    KERNEL_NOT_READY,
    KERNEL_FAILED,     /* regha-net failed to install the addresses. */
    DEGRADED,          /* This node is degraded: priority 5. */
    SUCCESSOR,         /* This node is the designated successor; preempt = false. */
    SUCCESSOR_DRAINED, /* Designated successor, but no longer a candidate. */
    YIELDING,          /* Handing over; the kernel is removing the addresses. */
    CONCEDING,         /* Lost the election to PEER; the kernel is removing the addresses. */
    OWNER,             /* This node is the address owner: priority 255; preempt = false. */
    OWNER_DRAINED,     /* Address owner, but not a candidate. */
    NEW_LINK,          /* With a link_delay of 5 s. */
    OWNER_ON_NEW_LINK,
    VERSION_2,
    VERSION_2_NO_PREEMPT,
};

struct row {
    const char *description;
    enum vrrp_state from;
    enum variant variant;
    struct vrrp_event event;
    enum vrrp_state to;
    unsigned actions;
    int64_t wake_after_ns;
    enum vrrp_transition_reason reason; /* Checked only if the state changes. */
};

/* Every advert here is received at `now` and has an interval of 2 s. */
#define ADVERT_OF(sender_, priority_, greater)                                                     \
    {                                                                                              \
        .kind = VRRP_EVENT_ADVERT,                                                                 \
        .advert = {.sender = sender_,                                                              \
                   .priority = priority_,                                                          \
                   .advert_interval_ns = 2 * SECOND,                                               \
                   .has_greater_sender_address = greater,                                          \
                   .received_at = {1000 * SECOND},                                                 \
                   .is_sender_configured = true},                                                  \
    }
#define ADVERT(priority_, greater) ADVERT_OF(PEER, priority_, greater)
#define TIMER                                                                                      \
    {                                                                                              \
        .kind = VRRP_EVENT_TIMER                                                                   \
    }
#define STARTUP(resume_)                                                                           \
    {                                                                                              \
        .kind = VRRP_EVENT_STARTUP, .should_resume_as_active = (resume_)                           \
    }
#define SHUTDOWN(why)                                                                              \
    {                                                                                              \
        .kind = VRRP_EVENT_SHUTDOWN, .reason = (why)                                               \
    }
/* A change of priority, candidacy, regha-net's readiness and advert interval. */
#define CHANGE(priority_, candidate_, kernel, interval_ns)                                         \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS_CHANGED,                                                     \
        .conditions = {.advert_interval_ns = interval_ns,                                          \
                       .priority = priority_,                                                      \
                       .preempt_mode = true,                                                       \
                       .is_allowed_to_be_active = candidate_,                                      \
                       .is_regha_net_ready = kernel},                                              \
    }

#define YIELD                                                                                      \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS_CHANGED, .conditions = {                                     \
            .advert_interval_ns = SECOND,                                                          \
            .priority = 100,                                                                       \
            .preempt_mode = true,                                                                  \
            .is_regha_net_ready = true,                                                            \
            .should_hand_over_gracefully = true                                                    \
        }                                                                                          \
    }
#define KERNEL_FAILS                                                                               \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS_CHANGED, .conditions = {                                     \
            .advert_interval_ns = SECOND,                                                          \
            .priority = 100,                                                                       \
            .preempt_mode = true,                                                                  \
            .is_allowed_to_be_active = true,                                                       \
            .has_failed_to_add_addresses = true                                                    \
        }                                                                                          \
    }
#define RELEASED                                                                                   \
    {                                                                                              \
        .kind = VRRP_EVENT_ADDRESSES_REMOVED                                                       \
    }

static const struct row rows[] = {
    {"6.4.1 startup: listen, without addresses", VRRP_INITIALIZE, DEFAULT, STARTUP(false),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_STARTUP},
    {"restart within the rule: go on, advert first", VRRP_INITIALIZE, DEFAULT, STARTUP(true),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES, SECOND, VRRP_REASON_RESUMED_AFTER_RESTART},
    {"restart, no candidate any more: listen", VRRP_INITIALIZE, NOT_CANDIDATE, STARTUP(true),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_STARTUP},
    {"a link that may not forward yet: listen for longer", VRRP_INITIALIZE, NEW_LINK,
     STARTUP(false), VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, 5 * SECOND + DOWN_NS, VRRP_REASON_STARTUP},
    {"restart on such a link: go on", VRRP_INITIALIZE, NEW_LINK, STARTUP(true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES, SECOND, VRRP_REASON_RESUMED_AFTER_RESTART},
    {"the owner, too, listens there", VRRP_INITIALIZE, OWNER_ON_NEW_LINK, STARTUP(false),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, 8 * SECOND + SECOND / 256, VRRP_REASON_STARTUP},
    {"an Active is heard there: it forwards", VRRP_BACKUP, NEW_LINK, ADVERT(200, false),
     VRRP_BACKUP, 0, 2 * DOWN_NS, 0},
    {"6.4.1 advert: nothing", VRRP_INITIALIZE, DEFAULT, ADVERT(0, false), VRRP_INITIALIZE, 0,
     NO_CHANGE, 0},
    {"6.4.1 shutdown: nothing", VRRP_INITIALIZE, DEFAULT, SHUTDOWN(VRRP_REASON_SHUTDOWN),
     VRRP_INITIALIZE, 0, NO_CHANGE, 0},
    {"6.4.1 timer: nothing", VRRP_INITIALIZE, DEFAULT, TIMER, VRRP_INITIALIZE, 0, NO_CHANGE, 0},

    {"6.4.1 the owner: Active at once", VRRP_INITIALIZE, OWNER, STARTUP(false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND, VRRP_REASON_STARTUP},
    {"an owner that must not: listen", VRRP_INITIALIZE, OWNER_DRAINED, STARTUP(false), VRRP_BACKUP,
     VRRP_REMOVE_ADDRESSES, 3 * SECOND + SECOND / 256, VRRP_REASON_STARTUP},
    {"6.1 the owner preempts whatever Preempt_Mode says", VRRP_BACKUP, OWNER, ADVERT(254, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"6.4.2 two owners: follow", VRRP_BACKUP, OWNER, ADVERT(255, false), VRRP_BACKUP, 0,
     6 * SECOND + 2 * SECOND / 256, 0},
    {"an owner that may again: at once", VRRP_BACKUP, OWNER_DRAINED,
     CHANGE(255, true, true, SECOND), VRRP_BACKUP, 0, 0, 0},
    {"6.4.3 the owner yields to nobody", VRRP_ACTIVE, OWNER, ADVERT(254, true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES, NO_CHANGE, 0},
    {"erratum 8298: but to another one with a greater address", VRRP_ACTIVE, OWNER,
     ADVERT(255, true), VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES,
     6 * SECOND + 2 * SECOND / 256, VRRP_REASON_PREEMPTED},
    {"an owner with a fault: resign, listen", VRRP_ACTIVE, OWNER, CHANGE(255, false, true, SECOND),
     VRRP_BACKUP, VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, 3 * SECOND + SECOND / 256,
     VRRP_REASON_NOT_ELIGIBLE},

    {"RFC 3768 6.4.1: listen", VRRP_INITIALIZE, VERSION_2, STARTUP(false), VRRP_BACKUP,
     VRRP_REMOVE_ADDRESSES, 3 * SECOND + SKEW_NS, VRRP_REASON_STARTUP},
    {"RFC 3768 6.4.2 timer: take over", VRRP_BACKUP, VERSION_2, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND,
     VRRP_REASON_ACTIVE_TIMED_OUT},
    {"RFC 3768 6.4.2 priority 0: wait Skew_Time", VRRP_BACKUP, VERSION_2, ADVERT(0, false),
     VRRP_BACKUP, 0, SKEW_NS, 0},
    {"RFC 3768 6.4.2 higher: follow, learn nothing", VRRP_BACKUP, VERSION_2, ADVERT(200, false),
     VRRP_BACKUP, 0, 3 * SECOND + SKEW_NS, 0},
    {"RFC 3768 6.4.2 lower and preempt: discard", VRRP_BACKUP, VERSION_2, ADVERT(99, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"RFC 3768 6.4.2 lower, no preempt: follow", VRRP_BACKUP, VERSION_2_NO_PREEMPT,
     ADVERT(99, false), VRRP_BACKUP, 0, 3 * SECOND + SKEW_NS, 0},
    {"RFC 3768 6.4.3 higher: yield", VRRP_ACTIVE, VERSION_2, ADVERT(101, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 3 * SECOND + SKEW_NS, VRRP_REASON_PREEMPTED},
    {"two of version 2 are Active: who stays says so", VRRP_ACTIVE, VERSION_2, ADVERT(99, true),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES, NO_CHANGE, 0},

    {"6.4.2 timer: take over", VRRP_BACKUP, DEFAULT, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND,
     VRRP_REASON_ACTIVE_TIMED_OUT},
    {"no candidate: never", VRRP_BACKUP, NOT_CANDIDATE, TIMER, VRRP_BACKUP, 0, NEVER, 0},
    {"nobody to move the addresses: never", VRRP_BACKUP, KERNEL_NOT_READY, TIMER, VRRP_BACKUP, 0,
     NEVER, 0},
    {"degraded, but nobody else is there: take over", VRRP_BACKUP, DEGRADED, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND,
     VRRP_REASON_ACTIVE_TIMED_OUT},
    {"6.4.2 shutdown: no advert", VRRP_BACKUP, DEFAULT, SHUTDOWN(VRRP_REASON_ROUTER_REMOVED),
     VRRP_INITIALIZE, VRRP_REMOVE_ADDRESSES, NEVER, VRRP_REASON_ROUTER_REMOVED},
    {"6.4.2 priority 0: wait Skew_Time", VRRP_BACKUP, DEFAULT, ADVERT(0, false), VRRP_BACKUP, 0,
     SKEW_NS, 0},
    {"priority 0 of a stranger: ignored", VRRP_BACKUP, DEFAULT, ADVERT_OF(OTHER_ROUTER, 0, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"6.4.2 higher: follow, learn interval", VRRP_BACKUP, DEFAULT, ADVERT(200, false), VRRP_BACKUP,
     0, 2 * DOWN_NS, 0},
    {"6.4.2 equal: follow, learn interval", VRRP_BACKUP, DEFAULT, ADVERT(100, false), VRRP_BACKUP,
     0, 2 * DOWN_NS, 0},
    {"6.4.2 lower and preempt: discard", VRRP_BACKUP, DEFAULT, ADVERT(99, false), VRRP_BACKUP, 0,
     NO_CHANGE, 0},
    {"6.4.2 lower, no preempt: follow", VRRP_BACKUP, NO_PREEMPT, ADVERT(99, false), VRRP_BACKUP, 0,
     2 * DOWN_NS, 0},
    {"6.4.2 lower, but we are no candidate: follow", VRRP_BACKUP, NOT_CANDIDATE, ADVERT(99, false),
     VRRP_BACKUP, 0, 6 * SECOND + 2 * SKEW_NS, 0},
    {"two degraded ones, no preempt of us: follow", VRRP_BACKUP, DEGRADED, ADVERT(6, false),
     VRRP_BACKUP, 0, 6 * SECOND + 2 * (251 * SECOND / 256), 0},

    {"6.4.3 timer: advertise", VRRP_ACTIVE, DEFAULT, TIMER, VRRP_ACTIVE, VRRP_SEND_ADVERT, SECOND,
     0},
    {"6.4.3 timer, regha-net away: go on", VRRP_ACTIVE, KERNEL_NOT_READY, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT, SECOND, 0},
    {"6.4.3 priority 0: advertise, restart timer", VRRP_ACTIVE, DEFAULT, ADVERT(0, false),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES, SECOND, 0},
    {"6.4.3 higher: yield, and say so", VRRP_ACTIVE, DEFAULT, ADVERT(101, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN_NS, VRRP_REASON_PREEMPTED},
    {"6.4.3 Preempt_Mode is not considered", VRRP_ACTIVE, NO_PREEMPT, ADVERT(101, false),
     VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN_NS, VRRP_REASON_PREEMPTED},
    {"6.4.3 equal, greater address: yield, and say so", VRRP_ACTIVE, DEFAULT, ADVERT(100, true),
     VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN_NS, VRRP_REASON_PREEMPTED},
    {"6.4.3 equal, lesser address: assert", VRRP_ACTIVE, DEFAULT, ADVERT(100, false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES, NO_CHANGE, 0},
    {"6.4.3 lower, greater address: assert", VRRP_ACTIVE, DEFAULT, ADVERT(99, true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES, NO_CHANGE, 0},
    {"erratum 8298: an owner is heard: yield", VRRP_ACTIVE, DEFAULT, ADVERT(255, false),
     VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN_NS, VRRP_REASON_PREEMPTED},
    {"6.4.3 shutdown: resign", VRRP_ACTIVE, DEFAULT, SHUTDOWN(VRRP_REASON_SHUTDOWN),
     VRRP_INITIALIZE, VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, NEVER, VRRP_REASON_SHUTDOWN},
    {"6.4.3 startup: nothing", VRRP_ACTIVE, DEFAULT, STARTUP(false), VRRP_ACTIVE, 0, NO_CHANGE, 0},

    {"candidacy taken back: resign, listen", VRRP_ACTIVE, DEFAULT, CHANGE(100, false, true, SECOND),
     VRRP_BACKUP, VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_NOT_ELIGIBLE},
    {"degraded: say so at once, on the same grid", VRRP_ACTIVE, DEFAULT,
     CHANGE(1, true, true, SECOND), VRRP_ACTIVE, VRRP_SEND_ADVERT, NO_CHANGE, 0},
    {"regha-net lost: go on", VRRP_ACTIVE, DEFAULT, CHANGE(100, true, false, SECOND), VRRP_ACTIVE,
     0, NO_CHANGE, 0},
    {"no addresses for too long: resign, listen", VRRP_ACTIVE, DEFAULT, KERNEL_FAILS, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_CANNOT_ADD_ADDRESSES},
    {"it cannot have the addresses: never", VRRP_BACKUP, KERNEL_FAILED, TIMER, VRRP_BACKUP, 0,
     NEVER, 0},
    {"another interval: say so at once, on a new grid", VRRP_ACTIVE, DEFAULT,
     CHANGE(100, true, true, 3 * SECOND), VRRP_ACTIVE, VRRP_SEND_ADVERT, 3 * SECOND - SECOND / 4,
     0},

    {"hand-over: the addresses go first", VRRP_ACTIVE, DEFAULT, YIELD, VRRP_ACTIVE,
     VRRP_REMOVE_ADDRESSES, SECOND / 4, 0},
    {"hand-over: told again, no more time", VRRP_ACTIVE, YIELDING, YIELD, VRRP_ACTIVE,
     VRRP_REMOVE_ADDRESSES, NO_CHANGE, 0},
    {"hand-over: they are gone: resign", VRRP_ACTIVE, YIELDING, RELEASED, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_NOT_ELIGIBLE},
    {"hand-over: the kernel does not answer: resign", VRRP_ACTIVE, YIELDING, TIMER, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN_NS, VRRP_REASON_NOT_ELIGIBLE},
    {"hand-over: called off: take them back", VRRP_ACTIVE, YIELDING,
     CHANGE(100, true, true, SECOND), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND, 0},
    {"hand-over: a better router meanwhile: leave it to him", VRRP_ACTIVE, YIELDING,
     ADVERT(200, false), VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN_NS,
     VRRP_REASON_PREEMPTED},
    {"hand-over: priority 0 is no reason to wait longer", VRRP_ACTIVE, YIELDING, ADVERT(0, false),
     VRRP_ACTIVE, 0, NO_CHANGE, 0},
    {"hand-over: a lesser router: nothing is asserted any more", VRRP_ACTIVE, YIELDING,
     ADVERT(50, false), VRRP_ACTIVE, 0, NO_CHANGE, 0},
    {"lost, the addresses are gone: say so again", VRRP_BACKUP, CONCEDING, RELEASED, VRRP_BACKUP,
     VRRP_SEND_ADVERT, NO_CHANGE, 0},
    {"never lost: nothing to say", VRRP_BACKUP, DEFAULT, RELEASED, VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"nobody yields: what is gone is not asked for", VRRP_ACTIVE, DEFAULT, RELEASED, VRRP_ACTIVE, 0,
     NO_CHANGE, 0},
    {"named: the Active resigned: at once", VRRP_BACKUP, SUCCESSOR, ADVERT(0, false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES, SECOND,
     VRRP_REASON_PLANNED_HANDOVER},
    {"named: somebody else resigned: nothing", VRRP_BACKUP, SUCCESSOR,
     ADVERT_OF(OTHER_ROUTER, 0, false), VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"named: the Active advertises: follow", VRRP_BACKUP, SUCCESSOR, ADVERT(50, false), VRRP_BACKUP,
     0, 2 * DOWN_NS, 0},
    {"named, no candidate any more: listen", VRRP_BACKUP, SUCCESSOR_DRAINED, ADVERT(0, false),
     VRRP_BACKUP, 0, SKEW_NS, 0},
};

static struct vrrp_fsm make_fsm(enum vrrp_state state, enum variant variant)
{
    struct vrrp_election_conditions conditions = default_conditions;
    struct vrrp_fsm fsm;

    const bool is_owner =
        variant == OWNER || variant == OWNER_DRAINED || variant == OWNER_ON_NEW_LINK;

    conditions.preempt_mode = variant != NO_PREEMPT && variant != DEGRADED &&
                              variant != SUCCESSOR && !is_owner && variant != VERSION_2_NO_PREEMPT;
    conditions.is_allowed_to_be_active = variant != NOT_CANDIDATE && variant != SUCCESSOR_DRAINED &&
                                         variant != YIELDING && variant != OWNER_DRAINED;
    conditions.is_regha_net_ready = variant != KERNEL_NOT_READY;
    conditions.has_failed_to_add_addresses = variant == KERNEL_FAILED;
    if (variant == NEW_LINK || variant == OWNER_ON_NEW_LINK)
        conditions.link_up_delay_ns = 5 * SECOND;
    conditions.is_handover_target = variant == SUCCESSOR || variant == SUCCESSOR_DRAINED;
    conditions.should_hand_over_gracefully = variant == YIELDING;
    if (variant == DEGRADED)
        conditions.priority = 5;
    if (is_owner)
        conditions.priority = VRRP_PRIORITY_ADDRESS_OWNER;
    if (variant == VERSION_2 || variant == VERSION_2_NO_PREEMPT)
        conditions.version = 2;
    vrrp_fsm_init(&fsm, &conditions);
    fsm.state = state;
    if (state != VRRP_INITIALIZE)
        fsm.deadline = now;
    if (state == VRRP_BACKUP) {
        fsm.active_router_address = (struct address)PEER;
        fsm.active_router_priority = 200;
        fsm.takeover_reason = VRRP_REASON_ACTIVE_TIMED_OUT;
        fsm.backup_timeout_started_at = monotime_add(now, -vrrp_fsm_active_down_interval_ns(&fsm));
    }
    fsm.is_handing_over = variant == YIELDING;
    fsm.is_stepping_down = variant == CONCEDING;
    fsm.last_advert_sent_at = monotime_add(now, -SECOND);
    return fsm;
}

static void check_row(const struct row *row)
{
    struct vrrp_fsm fsm = make_fsm(row->from, row->variant);
    const struct monotime old_deadline = fsm.deadline;
    const unsigned actions = vrrp_fsm_handle_event(&fsm, &row->event, now);
    struct monotime expected = {now.ns + row->wake_after_ns};

    if (row->wake_after_ns == NO_CHANGE)
        expected = old_deadline;
    if (row->wake_after_ns == NEVER)
        expected = MONOTIME_NEVER;
    if (actions != row->actions || fsm.state != row->to || fsm.deadline.ns != expected.ns)
        fail_msg("%s: actions %#x, want %#x; state %s, want %s; wakes in %lld ns, want %lld",
                 row->description, actions, row->actions, vrrp_message_state_name(fsm.state),
                 vrrp_message_state_name(row->to), (long long)(fsm.deadline.ns - now.ns),
                 (long long)(expected.ns - now.ns));
    if (row->from != row->to && (fsm.reason != row->reason || fsm.changed_at.ns != now.ns))
        fail_msg("%s: reason %s, want %s", row->description, vrrp_message_reason_name(fsm.reason),
                 vrrp_message_reason_name(row->reason));
}

static void test_follows_transition_table(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

/*
 * Actions run in the order of their bits, so peers get the advert before hosts get the
 * announcement.
 */
static void test_adverts_precede_address_changes(void **state)
{
    (void)state;
    assert_true(VRRP_SEND_ADVERT < VRRP_ADD_ADDRESSES);
    assert_true(VRRP_SEND_RESIGNATION < VRRP_REMOVE_ADDRESSES);
    assert_true(VRRP_ADD_ADDRESSES < VRRP_ANNOUNCE_ADDRESSES);
}

static unsigned fire_timer(struct vrrp_fsm *fsm, struct monotime when)
{
    const struct vrrp_event event = TIMER;

    return vrrp_fsm_handle_event(fsm, &event, when);
}

static unsigned receive_advert(struct vrrp_fsm *fsm, struct address sender, uint8_t priority,
                               struct monotime when)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_ADVERT,
        .advert = {.sender = sender,
                   .priority = priority,
                   .advert_interval_ns = SECOND,
                   .received_at = when,
                   .is_sender_configured = true},
    };

    return vrrp_fsm_handle_event(fsm, &event, when);
}

static const struct address peer = PEER, other_router = OTHER_ROUTER;

static struct monotime time_after(int64_t offset_ns)
{
    return monotime_add(now, offset_ns);
}

/* A timer that fires early, or late after a state change, must do nothing. */
static void test_ignores_early_timer(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    assert_int_equal(fire_timer(&fsm, time_after(-1)), 0);
    assert_int_equal(fsm.state, VRRP_BACKUP);
}

/*
 * Checks Skew_Time and Active_Down_Interval (RFC 9568 section 6.1) against values computed by hand.
 */
static void test_skew_and_down_intervals(void **state)
{
    static const struct {
        uint8_t priority;
        int64_t interval_ns, skew_ns, down_ns;
    } timers[] = {
        {254, 100 * NS_PER_CENTISECOND, 7812500, 3007812500},
        {200, 100 * NS_PER_CENTISECOND, 218750000, 3218750000},
        {1, 100 * NS_PER_CENTISECOND, 996093750, 3996093750},
        {254, 1 * NS_PER_CENTISECOND, 78125, 30078125},
        {150, 1 * NS_PER_CENTISECOND, 4140625, 34140625},
        {1, 4095 * NS_PER_CENTISECOND, 40790039062, 163640039062},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(timers); i++) {
        struct vrrp_election_conditions conditions = default_conditions;
        struct vrrp_fsm fsm;

        conditions.priority = timers[i].priority;
        conditions.advert_interval_ns = timers[i].interval_ns;
        vrrp_fsm_init(&fsm, &conditions);
        assert_int_equal(vrrp_fsm_skew_ns(&fsm), timers[i].skew_ns);
        assert_int_equal(vrrp_fsm_active_down_interval_ns(&fsm), timers[i].down_ns);
    }
}

/* RFC 3768 section 6.1: Skew_Time is a fraction of one second, regardless of the interval. */
static void test_v2_skew_ignores_interval(void **state)
{
    struct vrrp_election_conditions conditions = default_conditions;
    struct vrrp_fsm fsm;

    (void)state;
    conditions.version = 2;
    conditions.advert_interval_ns = 4 * SECOND;
    vrrp_fsm_init(&fsm, &conditions);
    assert_int_equal(vrrp_fsm_skew_ns(&fsm), 609375000);
    assert_int_equal(vrrp_fsm_active_down_interval_ns(&fsm), 12609375000);
    conditions.priority = 255;
    vrrp_fsm_init(&fsm, &conditions);
    assert_int_equal(vrrp_fsm_skew_ns(&fsm), 3906250);
}

/*
 * Adverts stay on their schedule even if each is sent slightly late; a long pause starts a new
 * schedule.
 */
static void test_advert_schedule_does_not_drift(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);

    (void)state;
    assert_int_equal(fire_timer(&fsm, time_after(SECOND / 4)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND);
    assert_int_equal(fire_timer(&fsm, time_after(SECOND + SECOND / 3)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND);
    assert_int_equal(fire_timer(&fsm, time_after(3 * SECOND + SECOND / 3)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + 4 * SECOND + SECOND / 3);
}

/* The down timer starts when an advert arrived, not when it was read from the queue. */
static void test_down_timer_starts_at_arrival(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);
    struct vrrp_event event = ADVERT(200, false);

    (void)state;
    event.advert.received_at = time_after(-SECOND / 2);
    vrrp_fsm_handle_event(&fsm, &event, now);
    assert_int_equal(fsm.deadline.ns, now.ns - SECOND / 2 + 2 * DOWN_NS);
}

/*
 * An unlisted sender must not be able to delay failover with one advert that has a 40 s interval.
 */
static void test_learnt_interval_is_capped(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);
    struct vrrp_event event = ADVERT(200, false);

    (void)state;
    event.advert.advert_interval_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    event.advert.is_sender_configured = false;
    vrrp_fsm_handle_event(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, 10 * SECOND);
    event.advert.is_sender_configured = true; /* A listed node that was reloaded before this one. */
    vrrp_fsm_handle_event(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS);
    event.advert.advert_interval_ns = 2 * VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    vrrp_fsm_handle_event(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS);
}

/*
 * Even without preemption, a degraded Active router is replaced after Skew_Time, and its further
 * adverts do not delay that.
 */
static void check_takeover_from_degraded(enum variant variant)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, variant);

    receive_advert(&fsm, peer, 200, now);
    receive_advert(&fsm, peer, VRRP_PRIORITY_DEGRADED_MAX, time_after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW_NS);
    receive_advert(&fsm, peer, VRRP_PRIORITY_WITHOUT_REGHAD, time_after(SECOND + SKEW_NS / 2));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW_NS);
    assert_int_equal(fire_timer(&fsm, time_after(SECOND + SKEW_NS)),
                     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES);
    assert_int_equal(fsm.reason, VRRP_REASON_PEER_DEGRADED);
}

/* Applies to both VRRP versions. */
static void test_degraded_active_is_preempted(void **state)
{
    (void)state;
    check_takeover_from_degraded(NO_PREEMPT);
    check_takeover_from_degraded(VERSION_2_NO_PREEMPT);
}

static void test_lowest_normal_priority_is_not_degraded(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);

    (void)state;
    receive_advert(&fsm, peer, VRRP_PRIORITY_HEALTHY_MIN, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN_NS);
}

/*
 * A Backup already follows the new Active router. The old one's final adverts must not trigger a
 * takeover.
 */
static void test_ignores_final_advert_of_old_active(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);

    (void)state;
    receive_advert(&fsm, other_router, 150, now);
    receive_advert(&fsm, peer, 1, time_after(SECOND / 10));
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN_NS);
    assert_true(address_is_same(&fsm.active_router_address, &other_router));
}

/* A node that is not a candidate follows a degraded Active router like any other. */
static void test_non_candidate_follows_degraded_active(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NOT_CANDIDATE);

    (void)state;
    receive_advert(&fsm, peer, 1, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN_NS);
}

/* reghad died on all nodes, slightly earlier on the Active node. That node keeps the addresses. */
static void test_no_preemption_without_reghad(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT); /* Even with preemption enabled. */

    (void)state;
    fsm.conditions.is_reghad_unavailable = true;
    receive_advert(&fsm, peer, VRRP_PRIORITY_WITHOUT_REGHAD, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN_NS);
    fsm.conditions.is_reghad_unavailable = false;
    receive_advert(&fsm, peer, VRRP_PRIORITY_WITHOUT_REGHAD, time_after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW_NS);
}

/* A node without reghad still takes over from a silent Active router. */
static void test_failover_works_without_reghad(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);

    (void)state;
    fsm.conditions.is_reghad_unavailable = true;
    receive_advert(&fsm, peer, 200, now);
    assert_int_equal(fire_timer(&fsm, time_after(DOWN_NS)),
                     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE_ADDRESSES);
}

/*
 * During preempt_delay, the Backup follows the lower-priority router. Afterwards its adverts no
 * longer restart the down timer.
 */
static void test_preempts_only_after_delay(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    fsm.conditions.preempt_delay_ns = 5 * SECOND;
    for (int i = 0; i < 5; i++) {
        receive_advert(&fsm, peer, 50, time_after(i * SECOND));
        assert_int_equal(fsm.deadline.ns, now.ns + i * SECOND + DOWN_NS);
    }
    receive_advert(&fsm, peer, 50, time_after(5 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 4 * SECOND + DOWN_NS);
    assert_true(fire_timer(&fsm, fsm.deadline) & VRRP_ADD_ADDRESSES);
    assert_int_equal(fsm.reason, VRRP_REASON_PREEMPTING);
}

/* An advert with a higher priority restarts the delay. */
static void test_higher_priority_restarts_preempt_delay(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    fsm.conditions.preempt_delay_ns = 5 * SECOND;
    receive_advert(&fsm, peer, 50, now);
    receive_advert(&fsm, other_router, 200, time_after(4 * SECOND));
    receive_advert(&fsm, peer, 50, time_after(6 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 6 * SECOND + DOWN_NS);
}

/* A flood of adverts must not cause an equal flood of replies. */
static void test_replies_are_rate_limited(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);
    int replies = 0;

    (void)state;
    fsm.deadline = time_after(SECOND);
    for (int i = 0; i < 999; i++)
        replies += receive_advert(&fsm, peer, i % 2 ? 0 : 50, time_after(i * NS_PER_MS)) != 0;
    /* An initial burst, then one reply of each kind per half interval. */
    assert_in_range(replies, 2, 2 + 8 + 3);

    fsm = make_fsm(VRRP_ACTIVE, DEFAULT);
    fsm.conditions.advert_interval_ns = NS_PER_CENTISECOND;
    fsm.last_advert_sent_at = now;
    replies = 0;
    for (int i = 0; i < 30; i++)
        replies += receive_advert(&fsm, peer, 50, time_after(i * NS_PER_MS)) != 0;
    assert_int_equal(replies, 4);
    assert_int_equal(fsm.reply_advert_count, 4);
}

/*
 * A resignation is answered even just after other replies; otherwise a Backup would become a second
 * Active router.
 */
static void test_resignation_is_answered_at_once(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);

    (void)state;
    receive_advert(&fsm, peer, 50, now);
    receive_advert(&fsm, peer, 50, time_after(1));
    assert_true(receive_advert(&fsm, peer, 0, time_after(2)) & VRRP_SEND_ADVERT);
}

/*
 * The loser of an election sends two adverts. Both are answered, so that a third router receives
 * the winner's advert last.
 */
static void test_answers_both_final_adverts(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);

    (void)state;
    assert_true(receive_advert(&fsm, peer, 50, now) & VRRP_SEND_ADVERT);
    assert_true(receive_advert(&fsm, peer, 50, time_after(3 * NS_PER_MS)) & VRRP_SEND_ADVERT);
}

/*
 * The other router's firewall drops this node's adverts. Announcements are frequent for a few
 * seconds, then rare.
 */
static void test_announcements_back_off_on_one_way_link(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);
    int announcements[2] = {0}, answered = 0;

    (void)state;
    for (int i = 0; i < 600; i++) {
        unsigned actions = fire_timer(&fsm, time_after(i * SECOND));
        answered += (receive_advert(&fsm, peer, 50, time_after(i * SECOND + SECOND / 2)) &
                     VRRP_SEND_ADVERT) != 0;
        actions |= fsm.reply_limits.last_announcement_at.ns == now.ns + i * SECOND + SECOND / 2
                       ? VRRP_ANNOUNCE_ADDRESSES
                       : 0;
        announcements[i >= 10] += (actions & VRRP_ANNOUNCE_ADDRESSES) != 0;
    }
    /* Every advert is answered, because one reply might get through. */
    assert_int_equal(answered, 600);
    assert_in_range(announcements[0], 4, 10);
    assert_in_range(announcements[1], 8, 20);
    /*
     * The other router finally steps down and sends its last advert. Hosts get an announcement
     * then, and another once it is silent.
     */
    assert_true(receive_advert(&fsm, peer, 50, time_after(599 * SECOND + SECOND / 2 + NS_PER_MS)) &
                (VRRP_ANNOUNCE_ADDRESSES | VRRP_SEND_ADVERT));
    bool has_final_announcement = false;
    for (int i = 600; i < 604; i++)
        has_final_announcement |=
            (fire_timer(&fsm, time_after(i * SECOND)) & VRRP_ANNOUNCE_ADDRESSES) != 0;
    assert_true(has_final_announcement);
}

/*
 * Accepted just after startup, because the Active router's interval may be long and no other router
 * is known.
 */
static void test_accepts_resignation_after_startup(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = make_fsm(VRRP_INITIALIZE, DEFAULT);

    (void)state;
    vrrp_fsm_handle_event(&fsm, &startup, now);
    receive_advert(&fsm, peer, 0, time_after(NS_PER_MS));
    assert_int_equal(fsm.deadline.ns, now.ns + NS_PER_MS + SKEW_NS);
    assert_int_equal(fsm.ignored_resignation_count, 0);
}

/*
 * After a stall as long as the shortest down interval of any peer, that peer may have become
 * Active.
 */
static void test_active_steps_down_after_stall(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);

    (void)state;
    fsm.last_advert_sent_at = time_after(-3 * SECOND + 1);
    assert_int_equal(fire_timer(&fsm, now), VRRP_SEND_ADVERT);
    fsm = make_fsm(VRRP_ACTIVE, DEFAULT);
    fsm.last_advert_sent_at = time_after(-3 * SECOND);
    assert_int_equal(fire_timer(&fsm, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.reason, VRRP_REASON_PROCESS_STALLED);
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW_NS);
    assert_true(fire_timer(&fsm, time_after(SECOND + SKEW_NS)) & VRRP_SEND_ADVERT);
    assert_int_equal(fsm.state, VRRP_ACTIVE);
}

/* This node's clock was paused as well, and a peer's frame reports that the peer is Active. */
static void test_steps_down_if_peer_reports_takeover(void **state)
{
    static const struct {
        const char *description;
        int64_t followed_ns;
        bool preempts, answered, steps_down;
    } cases[] = {
        {"it had heard our last advert", -SECOND / 100, false, false, true},
        {"we have advertised since", -SECOND, false, false, false},
        {"we have answered its advert", 0, false, true, false},
        {"we would preempt it", 0, true, false, false},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, cases[i].preempts ? DEFAULT : NO_PREEMPT);
        const struct vrrp_event event = {.kind = VRRP_EVENT_PEER_TOOK_OVER_DURING_PAUSE,
                                         .last_advert_delivered_at =
                                             time_after(cases[i].followed_ns)};

        print_message("%s\n", cases[i].description);
        assert_int_equal(fire_timer(&fsm, now), VRRP_SEND_ADVERT);
        if (cases[i].answered)
            assert_true(receive_advert(&fsm, peer, 50, time_after(1)) & VRRP_SEND_ADVERT);
        assert_int_equal(vrrp_fsm_handle_event(&fsm, &event, time_after(2)),
                         cases[i].steps_down ? VRRP_REMOVE_ADDRESSES : 0);
        /* If no advert of the peer arrives after all, this node holds the addresses. */
        (void)fire_timer(&fsm, time_after(2 + SECOND + SKEW_NS));
        assert_int_equal(fsm.state, VRRP_ACTIVE);
    }
}

/*
 * After a stall, the new Active router's advert is read before any timer runs. This node follows it
 * without competing.
 */
static void test_follows_new_active_after_stall(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, NO_PREEMPT);

    (void)state;
    fsm.last_advert_sent_at = time_after(-4 * SECOND);
    assert_int_equal(receive_advert(&fsm, peer, 50, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN_NS);
    assert_true(address_is_same(&fsm.active_router_address, &peer));
}

static void test_condition_change_detects_stall(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, NO_PREEMPT);
    const struct vrrp_event change = CHANGE(1, true, true, SECOND);

    (void)state;
    fsm.last_advert_sent_at = time_after(-4 * SECOND);
    assert_int_equal(vrrp_fsm_handle_event(&fsm, &change, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.conditions.priority, 1);
}

/* A stalled Backup may have lost adverts, so it waits one more interval of the Active router. */
static void test_stalled_backup_waits_one_more_interval(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);

    (void)state;
    assert_int_equal(fire_timer(&fsm, time_after(SECOND + 1)), 0);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND + 1 + SKEW_NS);
    receive_advert(&fsm, peer, 50, time_after(3 * SECOND / 2));
    assert_int_equal(fsm.deadline.ns, now.ns + 3 * SECOND / 2 + DOWN_NS);

    fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);
    assert_int_equal(fire_timer(&fsm, time_after(2 * SECOND)), 0);
    assert_true(fire_timer(&fsm, time_after(3 * SECOND + SKEW_NS)) & VRRP_ADD_ADDRESSES);
    assert_int_equal(fsm.reason, VRRP_REASON_ACTIVE_TIMED_OUT);

    fsm = make_fsm(VRRP_BACKUP, NO_PREEMPT);
    fsm.conditions.advert_interval_ns = SECOND / 10;
    assert_int_equal(fire_timer(&fsm, time_after(SECOND)), 0);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND + SKEW_NS);
}

/* Queued adverts count as one conflict: one reply, one announcement and one final announcement. */
static void test_queued_adverts_are_one_conflict(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);
    int announced = 0;

    (void)state;
    fsm.deadline = time_after(SECOND / 20);
    for (int i = 0; i < 500; i++)
        announced +=
            (receive_advert(&fsm, peer, i % 2 ? 0 : 50, now) & VRRP_ANNOUNCE_ADDRESSES) != 0;
    assert_int_equal(announced, 1);
    for (int i = 0; i < 100; i++)
        announced += (fire_timer(&fsm, time_after(i * SECOND / 20)) & VRRP_ANNOUNCE_ADDRESSES) != 0;
    assert_int_equal(announced, 2);
}

/*
 * The final announcement does not go with the immediately following advert, because the other node
 * is still removing its addresses.
 */
static void test_final_announcement_is_delayed(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_ACTIVE, DEFAULT);

    (void)state;
    fsm.deadline = time_after(NS_PER_MS);
    receive_advert(&fsm, peer, 50, now);
    assert_int_equal(fire_timer(&fsm, time_after(NS_PER_MS)), VRRP_SEND_ADVERT);
    assert_int_equal(fire_timer(&fsm, time_after(NS_PER_MS + SECOND)),
                     VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES);
    assert_int_equal(fire_timer(&fsm, time_after(NS_PER_MS + 2 * SECOND)), VRRP_SEND_ADVERT);
}

/*
 * The loser's final advert is suppressed if it would preempt: this node's priority has risen, or no
 * other router is Active any more.
 */
static void test_final_advert_never_preempts(void **state)
{
    static const struct vrrp_event released = RELEASED;
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, CONCEDING);

    (void)state;
    fsm.conditions.priority = 201;
    assert_int_equal(vrrp_fsm_handle_event(&fsm, &released, now), 0);
    fsm.conditions.priority = 100;
    /* The final advert is considered only once. */
    assert_int_equal(vrrp_fsm_handle_event(&fsm, &released, now), 0);

    fsm = make_fsm(VRRP_BACKUP, CONCEDING);
    assert_true(fire_timer(&fsm, now) & VRRP_ADD_ADDRESSES);
    assert_int_equal(vrrp_fsm_handle_event(&fsm, &released, now), 0);
}

/*
 * Any advert proves that the link forwards, so link_delay ends, even if this node will preempt the
 * sender.
 */
static void test_any_advert_ends_link_delay(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = make_fsm(VRRP_INITIALIZE, NEW_LINK);

    (void)state;
    vrrp_fsm_handle_event(&fsm, &startup, now);
    receive_advert(&fsm, peer, 50, time_after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + DOWN_NS);
    receive_advert(&fsm, peer, 50, time_after(2 * SECOND)); /* Discarded, as the RFC requires. */
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + DOWN_NS);
}

/* An owner that becomes a candidate again must still wait for link_delay. */
static void test_recovered_owner_waits_for_link_delay(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = make_fsm(VRRP_INITIALIZE, OWNER_ON_NEW_LINK);
    struct vrrp_event change = {.kind = VRRP_EVENT_CONDITIONS_CHANGED,
                                .conditions = fsm.conditions};

    (void)state;
    fsm.conditions.is_allowed_to_be_active = false;
    vrrp_fsm_handle_event(&fsm, &startup, now);
    vrrp_fsm_handle_event(&fsm, &change, time_after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 8 * SECOND + SECOND / 256);
}

/* Just after a takeover, the previous Active router's final advert is not counted as a conflict. */
static void test_final_advert_is_not_a_conflict(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    fire_timer(&fsm, now);
    assert_int_equal(receive_advert(&fsm, peer, 50, time_after(NS_PER_MS)),
                     VRRP_SEND_ADVERT | VRRP_ANNOUNCE_ADDRESSES);
    assert_int_equal(fsm.reply_advert_count, 0);
    fire_timer(&fsm, time_after(SECOND));
    receive_advert(&fsm, peer, 50, time_after(SECOND + NS_PER_MS));
    assert_int_equal(fsm.reply_advert_count, 1);
}

/*
 * No advert arrived while this node could not take over. Once it can, it listens for one interval
 * and waits Skew_Time, so that the best node goes first.
 */
static void test_take_over_when_it_becomes_possible(void **state)
{
    static const struct vrrp_event changes[] = {
        CHANGE(100, true, false, SECOND), /* A candidate, but regha-net is not ready. */
        CHANGE(100, false, true, SECOND), /* regha-net is ready, but the node is not a candidate. */
        CHANGE(100, true, true, SECOND),
    };
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NOT_CANDIDATE);

    (void)state;
    assert_int_equal(fire_timer(&fsm, now), 0);
    assert_int_equal(fsm.active_router_address.family, 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(fsm.deadline.ns, MONOTIME_NEVER.ns);
        vrrp_fsm_handle_event(&fsm, &changes[i], time_after(i * SECOND));
    }
    assert_int_equal(fsm.deadline.ns, now.ns + 3 * SECOND + SKEW_NS);
    assert_true(fire_timer(&fsm, fsm.deadline) & VRRP_ADD_ADDRESSES);
}

static void test_returning_node_follows_the_active_router(void **state)
{
    struct vrrp_event eligible = CHANGE(100, true, true, SECOND);
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, NOT_CANDIDATE);

    (void)state;
    eligible.conditions.preempt_mode = false;
    assert_int_equal(fire_timer(&fsm, now), 0);
    vrrp_fsm_handle_event(&fsm, &eligible, now);
    assert_true(fsm.deadline.ns > time_after(SECOND).ns);
    receive_advert(&fsm, peer, 90, time_after(SECOND));
    assert_int_equal(fsm.deadline.ns, time_after(SECOND).ns + DOWN_NS);
}

/* A running timer is recomputed as if it had been started with the new priority. */
static void test_priority_change_adjusts_down_timer(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);
    const struct vrrp_event degraded = CHANGE(1, true, true, SECOND);

    (void)state;
    receive_advert(&fsm, peer, 200, now);
    vrrp_fsm_handle_event(&fsm, &degraded, time_after(2 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 3 * SECOND + 255 * SECOND / 256);
}

static void test_takeover_records_resignation_as_reason(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    receive_advert(&fsm, peer, 200, now);
    receive_advert(&fsm, peer, 0, time_after(SECOND));
    assert_true(fire_timer(&fsm, time_after(SECOND + SKEW_NS)) & VRRP_SEND_ADVERT);
    assert_int_equal(fsm.reason, VRRP_REASON_PEER_RESIGNED);
    assert_int_equal(fsm.last_advert_received_at.ns, now.ns + SECOND);
}

static void test_ignored_resignations_are_counted(void **state)
{
    struct vrrp_fsm fsm = make_fsm(VRRP_BACKUP, DEFAULT);

    (void)state;
    receive_advert(&fsm, other_router, 0, now);
    assert_int_equal(fsm.ignored_resignation_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_follows_transition_table),
        cmocka_unit_test(test_adverts_precede_address_changes),
        cmocka_unit_test(test_ignores_early_timer),
        cmocka_unit_test(test_skew_and_down_intervals),
        cmocka_unit_test(test_v2_skew_ignores_interval),
        cmocka_unit_test(test_advert_schedule_does_not_drift),
        cmocka_unit_test(test_down_timer_starts_at_arrival),
        cmocka_unit_test(test_learnt_interval_is_capped),
        cmocka_unit_test(test_degraded_active_is_preempted),
        cmocka_unit_test(test_lowest_normal_priority_is_not_degraded),
        cmocka_unit_test(test_ignores_final_advert_of_old_active),
        cmocka_unit_test(test_non_candidate_follows_degraded_active),
        cmocka_unit_test(test_no_preemption_without_reghad),
        cmocka_unit_test(test_failover_works_without_reghad),
        cmocka_unit_test(test_preempts_only_after_delay),
        cmocka_unit_test(test_higher_priority_restarts_preempt_delay),
        cmocka_unit_test(test_replies_are_rate_limited),
        cmocka_unit_test(test_resignation_is_answered_at_once),
        cmocka_unit_test(test_answers_both_final_adverts),
        cmocka_unit_test(test_announcements_back_off_on_one_way_link),
        cmocka_unit_test(test_accepts_resignation_after_startup),
        cmocka_unit_test(test_active_steps_down_after_stall),
        cmocka_unit_test(test_steps_down_if_peer_reports_takeover),
        cmocka_unit_test(test_follows_new_active_after_stall),
        cmocka_unit_test(test_condition_change_detects_stall),
        cmocka_unit_test(test_stalled_backup_waits_one_more_interval),
        cmocka_unit_test(test_queued_adverts_are_one_conflict),
        cmocka_unit_test(test_final_announcement_is_delayed),
        cmocka_unit_test(test_final_advert_never_preempts),
        cmocka_unit_test(test_any_advert_ends_link_delay),
        cmocka_unit_test(test_recovered_owner_waits_for_link_delay),
        cmocka_unit_test(test_final_advert_is_not_a_conflict),
        cmocka_unit_test(test_take_over_when_it_becomes_possible),
        cmocka_unit_test(test_returning_node_follows_the_active_router),
        cmocka_unit_test(test_priority_change_adjusts_down_timer),
        cmocka_unit_test(test_takeover_records_resignation_as_reason),
        cmocka_unit_test(test_ignored_resignations_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
