/* SPDX-License-Identifier: GPL-2.0-or-later */
/* RFC 9568 section 6.4 and what regha adds to it: a row, a rule; then rules that take steps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/fsm.h"

#define SECOND NS_PER_S
#define SKEW   (156 * SECOND / 256) /* of priority 100 */
#define DOWN   (3 * SECOND + SKEW)

#define NO_CHANGE INT64_C(-1) /* the running timer is left alone */
#define NEVER     INT64_C(-2)

#define PEER                                                                                       \
    {                                                                                              \
        AF_INET, 32,                                                                               \
        {                                                                                          \
            10, 0, 0, 2                                                                            \
        }                                                                                          \
    }
#define STRANGER                                                                                   \
    {                                                                                              \
        AF_INET, 32,                                                                               \
        {                                                                                          \
            10, 0, 0, 3                                                                            \
        }                                                                                          \
    }

static const struct monotime now = {1000 * SECOND};

/* A Backup follows PEER, priority 200; an Active sent its last advert an interval ago. */
static const struct vrrp_conditions usual = {
    .advert_interval_ns = SECOND,
    .priority = 100,
    .preempt = true,
    .candidate = true,
    .kernel_ready = true,
};

enum twist {
    USUAL,
    STICKY,        /* preempt = false */
    NOT_CANDIDATE, /* so are we */
    NO_KERNEL,
    FAILED,        /* regha-net, to have the addresses in place */
    DEGRADED,      /* so are we: priority 5 */
    NAMED,         /* so are we, as successor; preempt = false */
    NAMED_DRAINED, /* the same, and no candidate any more */
    YIELDING,      /* and the kernel is at work */
    CONCEDING,     /* we lost to PEER, and the kernel is at work */
    OWNER,         /* so are we: priority 255; preempt = false */
    OWNER_DRAINED, /* the same, and no candidate */
    NEW_LINK,      /* with a link_delay of 5 s */
    OWNER_ON_NEW_LINK,
    VERSION_2,
    VERSION_2_STICKY,
};

struct row {
    const char *rule;
    enum vrrp_state from;
    enum twist twist;
    struct vrrp_event event;
    enum vrrp_state to;
    unsigned actions;
    int64_t wake_after_ns;
    enum vrrp_reason reason; /* if the state changes */
};

/* Every advert here is heard now, and offers an interval of 2 s. */
#define ADVERT_OF(sender_, priority_, greater)                                                     \
    {                                                                                              \
        .kind = VRRP_EVENT_ADVERT,                                                                 \
        .advert = {.sender = sender_,                                                              \
                   .priority = priority_,                                                          \
                   .advert_interval_ns = 2 * SECOND,                                               \
                   .sender_is_greater = greater,                                                   \
                   .received_at = {1000 * SECOND},                                                 \
                   .sender_is_listed = true},                                                      \
    }
#define ADVERT(priority_, greater) ADVERT_OF(PEER, priority_, greater)
#define TIMER                                                                                      \
    {                                                                                              \
        .kind = VRRP_EVENT_TIMER                                                                   \
    }
#define STARTUP(resume_)                                                                           \
    {                                                                                              \
        .kind = VRRP_EVENT_STARTUP, .resume = (resume_)                                            \
    }
#define SHUTDOWN(why)                                                                              \
    {                                                                                              \
        .kind = VRRP_EVENT_SHUTDOWN, .reason = (why)                                               \
    }
/* What changes is priority, candidacy, the kernel's side and the interval. */
#define CHANGE(priority_, candidate_, kernel, interval_ns)                                         \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS,                                                             \
        .conditions = {.advert_interval_ns = interval_ns,                                          \
                       .priority = priority_,                                                      \
                       .preempt = true,                                                            \
                       .candidate = candidate_,                                                    \
                       .kernel_ready = kernel},                                                    \
    }

#define YIELD                                                                                      \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS, .conditions = {                                             \
            .advert_interval_ns = SECOND,                                                          \
            .priority = 100,                                                                       \
            .preempt = true,                                                                       \
            .kernel_ready = true,                                                                  \
            .yield = true                                                                          \
        }                                                                                          \
    }
#define KERNEL_FAILS                                                                               \
    {                                                                                              \
        .kind = VRRP_EVENT_CONDITIONS, .conditions = {                                             \
            .advert_interval_ns = SECOND,                                                          \
            .priority = 100,                                                                       \
            .preempt = true,                                                                       \
            .candidate = true,                                                                     \
            .addresses_failed = true                                                               \
        }                                                                                          \
    }
#define RELEASED                                                                                   \
    {                                                                                              \
        .kind = VRRP_EVENT_RELEASED                                                                \
    }

static const struct row rows[] = {
    {"6.4.1 startup: listen, without addresses", VRRP_INITIALIZE, USUAL, STARTUP(false),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_STARTUP},
    {"restart within the rule: go on, advert first", VRRP_INITIALIZE, USUAL, STARTUP(true),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES, SECOND, VRRP_REASON_RESUMED},
    {"restart, no candidate any more: listen", VRRP_INITIALIZE, NOT_CANDIDATE, STARTUP(true),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_STARTUP},
    {"a link that may not forward yet: listen for longer", VRRP_INITIALIZE, NEW_LINK,
     STARTUP(false), VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, 5 * SECOND + DOWN, VRRP_REASON_STARTUP},
    {"restart on such a link: go on", VRRP_INITIALIZE, NEW_LINK, STARTUP(true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES, SECOND, VRRP_REASON_RESUMED},
    {"the owner, too, listens there", VRRP_INITIALIZE, OWNER_ON_NEW_LINK, STARTUP(false),
     VRRP_BACKUP, VRRP_REMOVE_ADDRESSES, 8 * SECOND + SECOND / 256, VRRP_REASON_STARTUP},
    {"an Active is heard there: it forwards", VRRP_BACKUP, NEW_LINK, ADVERT(200, false),
     VRRP_BACKUP, 0, 2 * DOWN, 0},
    {"6.4.1 advert: nothing", VRRP_INITIALIZE, USUAL, ADVERT(0, false), VRRP_INITIALIZE, 0,
     NO_CHANGE, 0},
    {"6.4.1 shutdown: nothing", VRRP_INITIALIZE, USUAL, SHUTDOWN(VRRP_REASON_SHUTDOWN),
     VRRP_INITIALIZE, 0, NO_CHANGE, 0},
    {"6.4.1 timer: nothing", VRRP_INITIALIZE, USUAL, TIMER, VRRP_INITIALIZE, 0, NO_CHANGE, 0},

    {"6.4.1 the owner: Active at once", VRRP_INITIALIZE, OWNER, STARTUP(false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, VRRP_REASON_STARTUP},
    {"an owner that must not: listen", VRRP_INITIALIZE, OWNER_DRAINED, STARTUP(false), VRRP_BACKUP,
     VRRP_REMOVE_ADDRESSES, 3 * SECOND + SECOND / 256, VRRP_REASON_STARTUP},
    {"6.1 the owner preempts whatever Preempt_Mode says", VRRP_BACKUP, OWNER, ADVERT(254, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"6.4.2 two owners: follow", VRRP_BACKUP, OWNER, ADVERT(255, false), VRRP_BACKUP, 0,
     6 * SECOND + 2 * SECOND / 256, 0},
    {"an owner that may again: at once", VRRP_BACKUP, OWNER_DRAINED,
     CHANGE(255, true, true, SECOND), VRRP_BACKUP, 0, 0, 0},
    {"6.4.3 the owner yields to nobody", VRRP_ACTIVE, OWNER, ADVERT(254, true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE, NO_CHANGE, 0},
    {"erratum 8298: but to another one with a greater address", VRRP_ACTIVE, OWNER,
     ADVERT(255, true), VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES,
     6 * SECOND + 2 * SECOND / 256, VRRP_REASON_PREEMPTED},
    {"an owner with a fault: resign, listen", VRRP_ACTIVE, OWNER, CHANGE(255, false, true, SECOND),
     VRRP_BACKUP, VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, 3 * SECOND + SECOND / 256,
     VRRP_REASON_NOT_CANDIDATE},

    {"RFC 3768 6.4.1: listen", VRRP_INITIALIZE, VERSION_2, STARTUP(false), VRRP_BACKUP,
     VRRP_REMOVE_ADDRESSES, 3 * SECOND + SKEW, VRRP_REASON_STARTUP},
    {"RFC 3768 6.4.2 timer: take over", VRRP_BACKUP, VERSION_2, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, VRRP_REASON_TIMEOUT},
    {"RFC 3768 6.4.2 priority 0: wait Skew_Time", VRRP_BACKUP, VERSION_2, ADVERT(0, false),
     VRRP_BACKUP, 0, SKEW, 0},
    {"RFC 3768 6.4.2 higher: follow, learn nothing", VRRP_BACKUP, VERSION_2, ADVERT(200, false),
     VRRP_BACKUP, 0, 3 * SECOND + SKEW, 0},
    {"RFC 3768 6.4.2 lower and preempt: discard", VRRP_BACKUP, VERSION_2, ADVERT(99, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"RFC 3768 6.4.2 lower, no preempt: follow", VRRP_BACKUP, VERSION_2_STICKY, ADVERT(99, false),
     VRRP_BACKUP, 0, 3 * SECOND + SKEW, 0},
    {"RFC 3768 6.4.3 higher: yield", VRRP_ACTIVE, VERSION_2, ADVERT(101, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 3 * SECOND + SKEW, VRRP_REASON_PREEMPTED},
    {"two of version 2 are Active: who stays says so", VRRP_ACTIVE, VERSION_2, ADVERT(99, true),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ANNOUNCE, NO_CHANGE, 0},

    {"6.4.2 timer: take over", VRRP_BACKUP, USUAL, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, VRRP_REASON_TIMEOUT},
    {"no candidate: never", VRRP_BACKUP, NOT_CANDIDATE, TIMER, VRRP_BACKUP, 0, NEVER, 0},
    {"nobody to move the addresses: never", VRRP_BACKUP, NO_KERNEL, TIMER, VRRP_BACKUP, 0, NEVER,
     0},
    {"degraded, but nobody else is there: take over", VRRP_BACKUP, DEGRADED, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, VRRP_REASON_TIMEOUT},
    {"6.4.2 shutdown: no advert", VRRP_BACKUP, USUAL, SHUTDOWN(VRRP_REASON_REMOVED),
     VRRP_INITIALIZE, VRRP_REMOVE_ADDRESSES, NEVER, VRRP_REASON_REMOVED},
    {"6.4.2 priority 0: wait Skew_Time", VRRP_BACKUP, USUAL, ADVERT(0, false), VRRP_BACKUP, 0, SKEW,
     0},
    {"priority 0 of a stranger: ignored", VRRP_BACKUP, USUAL, ADVERT_OF(STRANGER, 0, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"6.4.2 higher: follow, learn interval", VRRP_BACKUP, USUAL, ADVERT(200, false), VRRP_BACKUP, 0,
     2 * DOWN, 0},
    {"6.4.2 equal: follow, learn interval", VRRP_BACKUP, USUAL, ADVERT(100, false), VRRP_BACKUP, 0,
     2 * DOWN, 0},
    {"6.4.2 lower and preempt: discard", VRRP_BACKUP, USUAL, ADVERT(99, false), VRRP_BACKUP, 0,
     NO_CHANGE, 0},
    {"6.4.2 lower, no preempt: follow", VRRP_BACKUP, STICKY, ADVERT(99, false), VRRP_BACKUP, 0,
     2 * DOWN, 0},
    {"6.4.2 lower, but we are no candidate: follow", VRRP_BACKUP, NOT_CANDIDATE, ADVERT(99, false),
     VRRP_BACKUP, 0, 6 * SECOND + 2 * SKEW, 0},
    {"two degraded ones, no preempt of us: follow", VRRP_BACKUP, DEGRADED, ADVERT(6, false),
     VRRP_BACKUP, 0, 6 * SECOND + 2 * (251 * SECOND / 256), 0},

    {"6.4.3 timer: advertise", VRRP_ACTIVE, USUAL, TIMER, VRRP_ACTIVE, VRRP_SEND_ADVERT, SECOND, 0},
    {"6.4.3 timer, regha-net away: go on", VRRP_ACTIVE, NO_KERNEL, TIMER, VRRP_ACTIVE,
     VRRP_SEND_ADVERT, SECOND, 0},
    {"6.4.3 priority 0: advertise, restart timer", VRRP_ACTIVE, USUAL, ADVERT(0, false),
     VRRP_ACTIVE, VRRP_SEND_ADVERT | VRRP_ANNOUNCE, SECOND, 0},
    {"6.4.3 higher: yield, and say so", VRRP_ACTIVE, USUAL, ADVERT(101, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN, VRRP_REASON_PREEMPTED},
    {"6.4.3 Preempt_Mode is not considered", VRRP_ACTIVE, STICKY, ADVERT(101, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN, VRRP_REASON_PREEMPTED},
    {"6.4.3 equal, greater address: yield, and say so", VRRP_ACTIVE, USUAL, ADVERT(100, true),
     VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN, VRRP_REASON_PREEMPTED},
    {"6.4.3 equal, lesser address: assert", VRRP_ACTIVE, USUAL, ADVERT(100, false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE, NO_CHANGE, 0},
    {"6.4.3 lower, greater address: assert", VRRP_ACTIVE, USUAL, ADVERT(99, true), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ANNOUNCE, NO_CHANGE, 0},
    {"erratum 8298: an owner is heard: yield", VRRP_ACTIVE, USUAL, ADVERT(255, false), VRRP_BACKUP,
     VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN, VRRP_REASON_PREEMPTED},
    {"6.4.3 shutdown: resign", VRRP_ACTIVE, USUAL, SHUTDOWN(VRRP_REASON_SHUTDOWN), VRRP_INITIALIZE,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, NEVER, VRRP_REASON_SHUTDOWN},
    {"6.4.3 startup: nothing", VRRP_ACTIVE, USUAL, STARTUP(false), VRRP_ACTIVE, 0, NO_CHANGE, 0},

    {"candidacy taken back: resign, listen", VRRP_ACTIVE, USUAL, CHANGE(100, false, true, SECOND),
     VRRP_BACKUP, VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_NOT_CANDIDATE},
    {"degraded: say so at once, on the same grid", VRRP_ACTIVE, USUAL,
     CHANGE(1, true, true, SECOND), VRRP_ACTIVE, VRRP_SEND_ADVERT, NO_CHANGE, 0},
    {"regha-net lost: go on", VRRP_ACTIVE, USUAL, CHANGE(100, true, false, SECOND), VRRP_ACTIVE, 0,
     NO_CHANGE, 0},
    {"no addresses for too long: resign, listen", VRRP_ACTIVE, USUAL, KERNEL_FAILS, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_NO_KERNEL},
    {"it cannot have the addresses: never", VRRP_BACKUP, FAILED, TIMER, VRRP_BACKUP, 0, NEVER, 0},
    {"another interval: say so at once, on a new grid", VRRP_ACTIVE, USUAL,
     CHANGE(100, true, true, 3 * SECOND), VRRP_ACTIVE, VRRP_SEND_ADVERT, 3 * SECOND - SECOND / 4,
     0},

    {"hand-over: the addresses go first", VRRP_ACTIVE, USUAL, YIELD, VRRP_ACTIVE,
     VRRP_REMOVE_ADDRESSES, SECOND / 4, 0},
    {"hand-over: told again, no more time", VRRP_ACTIVE, YIELDING, YIELD, VRRP_ACTIVE,
     VRRP_REMOVE_ADDRESSES, NO_CHANGE, 0},
    {"hand-over: they are gone: resign", VRRP_ACTIVE, YIELDING, RELEASED, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_NOT_CANDIDATE},
    {"hand-over: the kernel does not answer: resign", VRRP_ACTIVE, YIELDING, TIMER, VRRP_BACKUP,
     VRRP_SEND_RESIGNATION | VRRP_REMOVE_ADDRESSES, DOWN, VRRP_REASON_NOT_CANDIDATE},
    {"hand-over: called off: take them back", VRRP_ACTIVE, YIELDING,
     CHANGE(100, true, true, SECOND), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, 0},
    {"hand-over: a better router meanwhile: leave it to him", VRRP_ACTIVE, YIELDING,
     ADVERT(200, false), VRRP_BACKUP, VRRP_SEND_ADVERT | VRRP_REMOVE_ADDRESSES, 2 * DOWN,
     VRRP_REASON_PREEMPTED},
    {"hand-over: priority 0 is no reason to wait longer", VRRP_ACTIVE, YIELDING, ADVERT(0, false),
     VRRP_ACTIVE, 0, NO_CHANGE, 0},
    {"hand-over: a lesser router: nothing is asserted any more", VRRP_ACTIVE, YIELDING,
     ADVERT(50, false), VRRP_ACTIVE, 0, NO_CHANGE, 0},
    {"lost, the addresses are gone: say so again", VRRP_BACKUP, CONCEDING, RELEASED, VRRP_BACKUP,
     VRRP_SEND_ADVERT, NO_CHANGE, 0},
    {"never lost: nothing to say", VRRP_BACKUP, USUAL, RELEASED, VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"nobody yields: what is gone is not asked for", VRRP_ACTIVE, USUAL, RELEASED, VRRP_ACTIVE, 0,
     NO_CHANGE, 0},
    {"named: the Active resigned: at once", VRRP_BACKUP, NAMED, ADVERT(0, false), VRRP_ACTIVE,
     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE, SECOND, VRRP_REASON_HANDED_OVER},
    {"named: somebody else resigned: nothing", VRRP_BACKUP, NAMED, ADVERT_OF(STRANGER, 0, false),
     VRRP_BACKUP, 0, NO_CHANGE, 0},
    {"named: the Active advertises: follow", VRRP_BACKUP, NAMED, ADVERT(50, false), VRRP_BACKUP, 0,
     2 * DOWN, 0},
    {"named, no candidate any more: listen", VRRP_BACKUP, NAMED_DRAINED, ADVERT(0, false),
     VRRP_BACKUP, 0, SKEW, 0},
};

static struct vrrp_fsm fsm_in(enum vrrp_state state, enum twist twist)
{
    struct vrrp_conditions conditions = usual;
    struct vrrp_fsm fsm;

    const bool is_owner = twist == OWNER || twist == OWNER_DRAINED || twist == OWNER_ON_NEW_LINK;

    conditions.preempt = twist != STICKY && twist != DEGRADED && twist != NAMED && !is_owner &&
                         twist != VERSION_2_STICKY;
    conditions.candidate = twist != NOT_CANDIDATE && twist != NAMED_DRAINED && twist != YIELDING &&
                           twist != OWNER_DRAINED;
    conditions.kernel_ready = twist != NO_KERNEL;
    conditions.addresses_failed = twist == FAILED;
    if (twist == NEW_LINK || twist == OWNER_ON_NEW_LINK)
        conditions.link_delay_ns = 5 * SECOND;
    conditions.successor = twist == NAMED || twist == NAMED_DRAINED;
    conditions.yield = twist == YIELDING;
    if (twist == DEGRADED)
        conditions.priority = 5;
    if (is_owner)
        conditions.priority = VRRP_PRIORITY_OWNER;
    if (twist == VERSION_2 || twist == VERSION_2_STICKY)
        conditions.version = 2;
    vrrp_fsm_init(&fsm, &conditions);
    fsm.state = state;
    if (state != VRRP_INITIALIZE)
        fsm.deadline = now;
    if (state == VRRP_BACKUP) {
        fsm.active = (struct address)PEER;
        fsm.active_priority = 200;
        fsm.wait_reason = VRRP_REASON_TIMEOUT;
        fsm.wait_since = monotime_add(now, -vrrp_fsm_active_down_ns(&fsm));
    }
    fsm.yielding = twist == YIELDING;
    fsm.conceding = twist == CONCEDING;
    fsm.last_sent = monotime_add(now, -SECOND);
    return fsm;
}

static void check_row(const struct row *row)
{
    struct vrrp_fsm fsm = fsm_in(row->from, row->twist);
    const struct monotime running = fsm.deadline;
    const unsigned actions = vrrp_fsm_handle(&fsm, &row->event, now);
    struct monotime want = {now.ns + row->wake_after_ns};

    if (row->wake_after_ns == NO_CHANGE)
        want = running;
    if (row->wake_after_ns == NEVER)
        want = MONOTIME_NEVER;
    if (actions != row->actions || fsm.state != row->to || fsm.deadline.ns != want.ns)
        fail_msg("%s: actions %#x, want %#x; state %s, want %s; wakes in %lld ns, want %lld",
                 row->rule, actions, row->actions, vrrp_message_state_name(fsm.state),
                 vrrp_message_state_name(row->to), (long long)(fsm.deadline.ns - now.ns),
                 (long long)(want.ns - now.ns));
    if (row->from != row->to && (fsm.reason != row->reason || fsm.changed_at.ns != now.ns))
        fail_msg("%s: reason %s, want %s", row->rule, vrrp_message_reason_name(fsm.reason),
                 vrrp_message_reason_name(row->reason));
}

static void test_rows(void **state)
{
    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        check_row(&rows[at]);
}

/* Actions are done in the order of their bits: peers hear of us before hosts do. */
static void test_order(void **state)
{
    (void)state;
    assert_true(VRRP_SEND_ADVERT < VRRP_ADD_ADDRESSES);
    assert_true(VRRP_SEND_RESIGNATION < VRRP_REMOVE_ADDRESSES);
    assert_true(VRRP_ADD_ADDRESSES < VRRP_ANNOUNCE);
}

static unsigned timer(struct vrrp_fsm *fsm, struct monotime at)
{
    const struct vrrp_event event = TIMER;

    return vrrp_fsm_handle(fsm, &event, at);
}

static unsigned advert(struct vrrp_fsm *fsm, struct address sender, uint8_t priority,
                       struct monotime at)
{
    const struct vrrp_event event = {
        .kind = VRRP_EVENT_ADVERT,
        .advert = {.sender = sender,
                   .priority = priority,
                   .advert_interval_ns = SECOND,
                   .received_at = at,
                   .sender_is_listed = true},
    };

    return vrrp_fsm_handle(fsm, &event, at);
}

static const struct address peer = PEER, stranger = STRANGER;

static struct monotime after(int64_t span_ns)
{
    return monotime_add(now, span_ns);
}

/* A timer that fires early, or late after a state change, must do nothing. */
static void test_early_timer(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    assert_int_equal(timer(&fsm, after(-1)), 0);
    assert_int_equal(fsm.state, VRRP_BACKUP);
}

/* RFC 9568 section 6.1 with the numbers of a table computed by hand: prio, interval, skew, down. */
static void test_timers(void **state)
{
    static const struct {
        uint8_t priority;
        int64_t interval_ns, skew_ns, down_ns;
    } timers[] = {
        {254, 100 * NS_PER_CS, 7812500, 3007812500},
        {200, 100 * NS_PER_CS, 218750000, 3218750000},
        {1, 100 * NS_PER_CS, 996093750, 3996093750},
        {254, 1 * NS_PER_CS, 78125, 30078125},
        {150, 1 * NS_PER_CS, 4140625, 34140625},
        {1, 4095 * NS_PER_CS, 40790039062, 163640039062},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(timers); at++) {
        struct vrrp_conditions conditions = usual;
        struct vrrp_fsm fsm;

        conditions.priority = timers[at].priority;
        conditions.advert_interval_ns = timers[at].interval_ns;
        vrrp_fsm_init(&fsm, &conditions);
        assert_int_equal(vrrp_fsm_skew_ns(&fsm), timers[at].skew_ns);
        assert_int_equal(vrrp_fsm_active_down_ns(&fsm), timers[at].down_ns);
    }
}

/* RFC 3768 section 6.1: of a second, whatever the interval. */
static void test_timers_of_version_2(void **state)
{
    struct vrrp_conditions conditions = usual;
    struct vrrp_fsm fsm;

    (void)state;
    conditions.version = 2;
    conditions.advert_interval_ns = 4 * SECOND;
    vrrp_fsm_init(&fsm, &conditions);
    assert_int_equal(vrrp_fsm_skew_ns(&fsm), 609375000);
    assert_int_equal(vrrp_fsm_active_down_ns(&fsm), 12609375000);
    conditions.priority = 255;
    vrrp_fsm_init(&fsm, &conditions);
    assert_int_equal(vrrp_fsm_skew_ns(&fsm), 3906250);
}

/* Adverts keep to their grid though each is sent a little late; a long pause starts a new one. */
static void test_grid(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);

    (void)state;
    assert_int_equal(timer(&fsm, after(SECOND / 4)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND);
    assert_int_equal(timer(&fsm, after(SECOND + SECOND / 3)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND);
    assert_int_equal(timer(&fsm, after(3 * SECOND + SECOND / 3)), VRRP_SEND_ADVERT);
    assert_int_equal(fsm.deadline.ns, now.ns + 4 * SECOND + SECOND / 3);
}

/* An advert that lay in the queue counts from when it arrived. */
static void test_follow_from_arrival(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);
    struct vrrp_event event = ADVERT(200, false);

    (void)state;
    event.advert.received_at = after(-SECOND / 2);
    vrrp_fsm_handle(&fsm, &event, now);
    assert_int_equal(fsm.deadline.ns, now.ns - SECOND / 2 + 2 * DOWN);
}

/* Nobody whom we do not know puts us to sleep with one advert of 40 s. */
static void test_learnt_interval_is_capped(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);
    struct vrrp_event event = ADVERT(200, false);

    (void)state;
    event.advert.advert_interval_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    event.advert.sender_is_listed = false;
    vrrp_fsm_handle(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, 10 * SECOND);
    event.advert.sender_is_listed = true; /* a node that was reloaded first */
    vrrp_fsm_handle(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS);
    event.advert.advert_interval_ns = 2 * VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    vrrp_fsm_handle(&fsm, &event, now);
    assert_int_equal(fsm.active_advert_interval_ns, VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS);
}

/* Health outranks stickiness: a degraded Active is relieved after Skew_Time, and its further
 * adverts do not put that off. */
static void check_relief(enum twist twist)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, twist);

    advert(&fsm, peer, 200, now);
    advert(&fsm, peer, VRRP_PRIORITY_DEGRADED_MAX, after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW);
    advert(&fsm, peer, VRRP_PRIORITY_ORPHANED, after(SECOND + SKEW / 2));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW);
    assert_int_equal(timer(&fsm, after(SECOND + SKEW)),
                     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE);
    assert_int_equal(fsm.reason, VRRP_REASON_PEER_DEGRADED);
}

/* In both versions alike: health outranks stickiness. */
static void test_degraded_active_is_relieved(void **state)
{
    (void)state;
    check_relief(STICKY);
    check_relief(VERSION_2_STICKY);
}

static void test_above_the_band_is_not_degraded(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, STICKY);

    (void)state;
    advert(&fsm, peer, VRRP_PRIORITY_MIN, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN);
}

/* A second Backup has heard the new Active; the old one's last words must not start it. */
static void test_last_words_of_a_relieved_one(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, STICKY);

    (void)state;
    advert(&fsm, stranger, 150, now);
    advert(&fsm, peer, 1, after(SECOND / 10));
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN);
    assert_true(address_is_same(&fsm.active, &stranger));
}

/* Who may not take over follows a degraded one like any other. */
static void test_degraded_active_without_candidate(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, NOT_CANDIDATE);

    (void)state;
    advert(&fsm, peer, 1, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN);
}

/* All reghad of a cluster died, the Active's a moment earlier than ours: it keeps the addresses. */
static void test_degraded_active_of_the_unattended(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL); /* with preempt, too */

    (void)state;
    fsm.conditions.unsupervised = true;
    advert(&fsm, peer, VRRP_PRIORITY_ORPHANED, now);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN);
    fsm.conditions.unsupervised = false;
    advert(&fsm, peer, VRRP_PRIORITY_ORPHANED, after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW);
}

/* An Active that is silent is no question of health: who is left takes over. */
static void test_silent_active_of_the_unattended(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, STICKY);

    (void)state;
    fsm.conditions.unsupervised = true;
    advert(&fsm, peer, 200, now);
    assert_int_equal(timer(&fsm, after(DOWN)),
                     VRRP_SEND_ADVERT | VRRP_ADD_ADDRESSES | VRRP_ANNOUNCE);
}

/* While we hold back, we follow; then the timer runs out under the lesser one's adverts. */
static void test_preempt_delay(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    fsm.conditions.preempt_delay_ns = 5 * SECOND;
    for (int at = 0; at < 5; at++) {
        advert(&fsm, peer, 50, after(at * SECOND));
        assert_int_equal(fsm.deadline.ns, now.ns + at * SECOND + DOWN);
    }
    advert(&fsm, peer, 50, after(5 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 4 * SECOND + DOWN);
    assert_true(timer(&fsm, fsm.deadline) & VRRP_ADD_ADDRESSES);
    assert_int_equal(fsm.reason, VRRP_REASON_PREEMPT);
}

/* A better router in between starts the delay anew. */
static void test_preempt_delay_starts_anew(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    fsm.conditions.preempt_delay_ns = 5 * SECOND;
    advert(&fsm, peer, 50, now);
    advert(&fsm, stranger, 200, after(4 * SECOND));
    advert(&fsm, peer, 50, after(6 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 6 * SECOND + DOWN);
}

/* Whoever is on the wire cannot make us send as much as he does. */
static void test_answers_are_limited(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);
    int answers = 0;

    (void)state;
    fsm.deadline = after(SECOND);
    for (int at = 0; at < 999; at++)
        answers += advert(&fsm, peer, at % 2 ? 0 : 50, after(at * NS_PER_MS)) != 0;
    assert_in_range(answers, 2, 2 + 8 + 3); /* in a row, and one of both each half interval */

    fsm = fsm_in(VRRP_ACTIVE, USUAL);
    fsm.conditions.advert_interval_ns = NS_PER_CS;
    fsm.last_sent = now;
    answers = 0;
    for (int at = 0; at < 30; at++)
        answers += advert(&fsm, peer, 50, after(at * NS_PER_MS)) != 0;
    assert_int_equal(answers, 4);
    assert_int_equal(fsm.asserted, 4);
}

/* Whatever was answered a moment before: a Backup that hears no answer becomes Active beside this one. */
static void test_resignation_is_answered_at_once(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);

    (void)state;
    advert(&fsm, peer, 50, now);
    advert(&fsm, peer, 50, after(1));
    assert_true(advert(&fsm, peer, 0, after(2)) & VRRP_SEND_ADVERT);
}

/* The loser of an election sends two adverts; a third router must hear the winner last. */
static void test_both_last_words_are_answered(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);

    (void)state;
    assert_true(advert(&fsm, peer, 50, now) & VRRP_SEND_ADVERT);
    assert_true(advert(&fsm, peer, 50, after(3 * NS_PER_MS)) & VRRP_SEND_ADVERT);
}

/* Its firewall drops our adverts: for some seconds hosts are told often, then seldom. */
static void test_rival_that_hears_nothing(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);
    int told[2] = {0}, answered = 0;

    (void)state;
    for (int at = 0; at < 600; at++) {
        unsigned actions = timer(&fsm, after(at * SECOND));
        answered +=
            (advert(&fsm, peer, 50, after(at * SECOND + SECOND / 2)) & VRRP_SEND_ADVERT) != 0;
        actions |= fsm.replies.last_announcement.ns == now.ns + at * SECOND + SECOND / 2
                       ? VRRP_ANNOUNCE
                       : 0;
        told[at >= 10] += (actions & VRRP_ANNOUNCE) != 0;
    }
    assert_int_equal(answered, 600); /* it may hear one of them */
    assert_in_range(told[0], 4, 10);
    assert_in_range(told[1], 8, 20);
    /* It has heard us: it says so at once, and hosts are told, then and when it is silent. */
    assert_true(advert(&fsm, peer, 50, after(599 * SECOND + SECOND / 2 + NS_PER_MS)) &
                (VRRP_ANNOUNCE | VRRP_SEND_ADVERT));
    bool is_last = false;
    for (int at = 600; at < 604; at++)
        is_last |= (timer(&fsm, after(at * SECOND)) & VRRP_ANNOUNCE) != 0;
    assert_true(is_last);
}

/* Its interval may be long, and nobody else is there. */
static void test_resignation_of_an_active_not_heard_yet(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = fsm_in(VRRP_INITIALIZE, USUAL);

    (void)state;
    vrrp_fsm_handle(&fsm, &startup, now);
    advert(&fsm, peer, 0, after(NS_PER_MS));
    assert_int_equal(fsm.deadline.ns, now.ns + NS_PER_MS + SKEW);
    assert_int_equal(fsm.resignations_ignored, 0);
}

/* We stood still for as long as the keenest peer waits: it may be Active now. */
static void test_overslept(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);

    (void)state;
    fsm.last_sent = after(-3 * SECOND + 1);
    assert_int_equal(timer(&fsm, now), VRRP_SEND_ADVERT);
    fsm = fsm_in(VRRP_ACTIVE, USUAL);
    fsm.last_sent = after(-3 * SECOND);
    assert_int_equal(timer(&fsm, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.reason, VRRP_REASON_STALLED);
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + SKEW);
    assert_true(timer(&fsm, after(SECOND + SKEW)) & VRRP_SEND_ADVERT);
    assert_int_equal(fsm.state, VRRP_ACTIVE);
}

/* Our clock stood still, too, and a peer's frame says that it is Active. */
static void test_replaced(void **state)
{
    static const struct {
        const char *rule;
        int64_t followed_ns;
        bool preempts, answered, leaves;
    } cases[] = {
        {"it had heard our last advert", -SECOND / 100, false, false, true},
        {"we have advertised since", -SECOND, false, false, false},
        {"we have answered its advert", 0, false, true, false},
        {"we would preempt it", 0, true, false, false},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(cases); at++) {
        struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, cases[at].preempts ? USUAL : STICKY);
        const struct vrrp_event event = {.kind = VRRP_EVENT_REPLACED,
                                         .last_advert_seen = after(cases[at].followed_ns)};

        print_message("%s\n", cases[at].rule);
        assert_int_equal(timer(&fsm, now), VRRP_SEND_ADVERT);
        if (cases[at].answered)
            assert_true(advert(&fsm, peer, 50, after(1)) & VRRP_SEND_ADVERT);
        assert_int_equal(vrrp_fsm_handle(&fsm, &event, after(2)),
                         cases[at].leaves ? VRRP_REMOVE_ADDRESSES : 0);
        /* If the peer is not heard after all, we hold the addresses. */
        (void)timer(&fsm, after(2 + SECOND + SKEW));
        assert_int_equal(fsm.state, VRRP_ACTIVE);
    }
}

/* Its advert is in the queue that is read before any timer: no quarrel with it. */
static void test_overslept_and_relieved(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, STICKY);

    (void)state;
    fsm.last_sent = after(-4 * SECOND);
    assert_int_equal(advert(&fsm, peer, 50, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.deadline.ns, now.ns + DOWN);
    assert_true(address_is_same(&fsm.active, &peer));
}

static void test_overslept_and_changed(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, STICKY);
    const struct vrrp_event change = CHANGE(1, true, true, SECOND);

    (void)state;
    fsm.last_sent = after(-4 * SECOND);
    assert_int_equal(vrrp_fsm_handle(&fsm, &change, now), VRRP_REMOVE_ADDRESSES);
    assert_int_equal(fsm.state, VRRP_BACKUP);
    assert_int_equal(fsm.conditions.priority, 1);
}

/* What a Backup that stood still did not read may have been lost: one interval of the Active more. */
static void test_backup_that_stood_still(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, STICKY);

    (void)state;
    assert_int_equal(timer(&fsm, after(SECOND + 1)), 0);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND + 1 + SKEW);
    advert(&fsm, peer, 50, after(3 * SECOND / 2));
    assert_int_equal(fsm.deadline.ns, now.ns + 3 * SECOND / 2 + DOWN);

    fsm = fsm_in(VRRP_BACKUP, STICKY);
    assert_int_equal(timer(&fsm, after(2 * SECOND)), 0);
    assert_true(timer(&fsm, after(3 * SECOND + SKEW)) & VRRP_ADD_ADDRESSES);
    assert_int_equal(fsm.reason, VRRP_REASON_TIMEOUT);

    fsm = fsm_in(VRRP_BACKUP, STICKY);
    fsm.conditions.advert_interval_ns = SECOND / 10;
    assert_int_equal(timer(&fsm, after(SECOND)), 0);
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND + SKEW);
}

/* Adverts that waited in the queue are one quarrel: an answer, an announcement, and one after. */
static void test_queued_adverts_are_one_quarrel(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);
    int announced = 0;

    (void)state;
    fsm.deadline = after(SECOND / 20);
    for (int at = 0; at < 500; at++)
        announced += (advert(&fsm, peer, at % 2 ? 0 : 50, now) & VRRP_ANNOUNCE) != 0;
    assert_int_equal(announced, 1);
    for (int at = 0; at < 100; at++)
        announced += (timer(&fsm, after(at * SECOND / 20)) & VRRP_ANNOUNCE) != 0;
    assert_int_equal(announced, 2);
}

/* Not with the advert that follows at once: the other kernel has hardly begun. */
static void test_last_announcement(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_ACTIVE, USUAL);

    (void)state;
    fsm.deadline = after(NS_PER_MS);
    advert(&fsm, peer, 50, now);
    assert_int_equal(timer(&fsm, after(NS_PER_MS)), VRRP_SEND_ADVERT);
    assert_int_equal(timer(&fsm, after(NS_PER_MS + SECOND)), VRRP_SEND_ADVERT | VRRP_ANNOUNCE);
    assert_int_equal(timer(&fsm, after(NS_PER_MS + 2 * SECOND)), VRRP_SEND_ADVERT);
}

/* Last words must never depose: our priority has risen, or nobody is Active any more. */
static void test_last_words_that_would_win(void **state)
{
    static const struct vrrp_event released = RELEASED;
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, CONCEDING);

    (void)state;
    fsm.conditions.priority = 201;
    assert_int_equal(vrrp_fsm_handle(&fsm, &released, now), 0);
    fsm.conditions.priority = 100;
    assert_int_equal(vrrp_fsm_handle(&fsm, &released, now), 0); /* said or not, it is over */

    fsm = fsm_in(VRRP_BACKUP, CONCEDING);
    assert_true(timer(&fsm, now) & VRRP_ADD_ADDRESSES);
    assert_int_equal(vrrp_fsm_handle(&fsm, &released, now), 0);
}

/* Whoever is heard has come through: from then on silence counts, of one that we preempt, too. */
static void test_link_delay_of_whom_we_preempt(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = fsm_in(VRRP_INITIALIZE, NEW_LINK);

    (void)state;
    vrrp_fsm_handle(&fsm, &startup, now);
    advert(&fsm, peer, 50, after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + DOWN);
    advert(&fsm, peer, 50, after(2 * SECOND)); /* "discard" */
    assert_int_equal(fsm.deadline.ns, now.ns + SECOND + DOWN);
}

/* What makes an owner healthy says nothing of the link. */
static void test_link_delay_of_an_owner_that_may_again(void **state)
{
    static const struct vrrp_event startup = STARTUP(false);
    struct vrrp_fsm fsm = fsm_in(VRRP_INITIALIZE, OWNER_ON_NEW_LINK);
    struct vrrp_event change = {.kind = VRRP_EVENT_CONDITIONS, .conditions = fsm.conditions};

    (void)state;
    fsm.conditions.candidate = false;
    vrrp_fsm_handle(&fsm, &startup, now);
    vrrp_fsm_handle(&fsm, &change, after(SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 8 * SECOND + SECOND / 256);
}

/* Who has just taken over is not surprised that the former Active has a word to say. */
static void test_last_words_are_no_rivalry(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    timer(&fsm, now);
    assert_int_equal(advert(&fsm, peer, 50, after(NS_PER_MS)), VRRP_SEND_ADVERT | VRRP_ANNOUNCE);
    assert_int_equal(fsm.asserted, 0);
    timer(&fsm, after(SECOND));
    advert(&fsm, peer, 50, after(SECOND + NS_PER_MS));
    assert_int_equal(fsm.asserted, 1);
}

/* Nobody was heard while we could not; now we can, and the best of us is first. */
static void test_take_over_when_it_becomes_possible(void **state)
{
    static const struct vrrp_event changes[] = {
        CHANGE(100, true, false, SECOND), /* a candidate, but no regha-net */
        CHANGE(100, false, true, SECOND), /* and the other way round */
        CHANGE(100, true, true, SECOND),
    };
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, NOT_CANDIDATE);

    (void)state;
    assert_int_equal(timer(&fsm, now), 0);
    assert_int_equal(fsm.active.family, 0);
    for (int at = 0; at < 3; at++) {
        assert_int_equal(fsm.deadline.ns, MONOTIME_NEVER.ns);
        vrrp_fsm_handle(&fsm, &changes[at], after(at * SECOND));
    }
    assert_int_equal(fsm.deadline.ns, now.ns + 2 * SECOND + SKEW);
    assert_true(timer(&fsm, fsm.deadline) & VRRP_ADD_ADDRESSES);
}

/* A running timer is as if it had been started with the new priority. */
static void test_priority_of_a_waiting_backup(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);
    const struct vrrp_event degraded = CHANGE(1, true, true, SECOND);

    (void)state;
    advert(&fsm, peer, 200, now);
    vrrp_fsm_handle(&fsm, &degraded, after(2 * SECOND));
    assert_int_equal(fsm.deadline.ns, now.ns + 3 * SECOND + 255 * SECOND / 256);
}

static void test_reasons_of_a_takeover(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    advert(&fsm, peer, 200, now);
    advert(&fsm, peer, 0, after(SECOND));
    assert_true(timer(&fsm, after(SECOND + SKEW)) & VRRP_SEND_ADVERT);
    assert_int_equal(fsm.reason, VRRP_REASON_PEER_RESIGNED);
    assert_int_equal(fsm.last_received.ns, now.ns + SECOND);
}

static void test_ignored_resignations_are_counted(void **state)
{
    struct vrrp_fsm fsm = fsm_in(VRRP_BACKUP, USUAL);

    (void)state;
    advert(&fsm, stranger, 0, now);
    assert_int_equal(fsm.resignations_ignored, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rows),
        cmocka_unit_test(test_order),
        cmocka_unit_test(test_early_timer),
        cmocka_unit_test(test_timers),
        cmocka_unit_test(test_timers_of_version_2),
        cmocka_unit_test(test_grid),
        cmocka_unit_test(test_follow_from_arrival),
        cmocka_unit_test(test_learnt_interval_is_capped),
        cmocka_unit_test(test_degraded_active_is_relieved),
        cmocka_unit_test(test_above_the_band_is_not_degraded),
        cmocka_unit_test(test_last_words_of_a_relieved_one),
        cmocka_unit_test(test_degraded_active_without_candidate),
        cmocka_unit_test(test_degraded_active_of_the_unattended),
        cmocka_unit_test(test_silent_active_of_the_unattended),
        cmocka_unit_test(test_preempt_delay),
        cmocka_unit_test(test_preempt_delay_starts_anew),
        cmocka_unit_test(test_answers_are_limited),
        cmocka_unit_test(test_resignation_is_answered_at_once),
        cmocka_unit_test(test_both_last_words_are_answered),
        cmocka_unit_test(test_rival_that_hears_nothing),
        cmocka_unit_test(test_resignation_of_an_active_not_heard_yet),
        cmocka_unit_test(test_overslept),
        cmocka_unit_test(test_replaced),
        cmocka_unit_test(test_overslept_and_relieved),
        cmocka_unit_test(test_overslept_and_changed),
        cmocka_unit_test(test_backup_that_stood_still),
        cmocka_unit_test(test_queued_adverts_are_one_quarrel),
        cmocka_unit_test(test_last_announcement),
        cmocka_unit_test(test_last_words_that_would_win),
        cmocka_unit_test(test_link_delay_of_whom_we_preempt),
        cmocka_unit_test(test_link_delay_of_an_owner_that_may_again),
        cmocka_unit_test(test_last_words_are_no_rivalry),
        cmocka_unit_test(test_take_over_when_it_becomes_possible),
        cmocka_unit_test(test_priority_of_a_waiting_backup),
        cmocka_unit_test(test_reasons_of_a_takeover),
        cmocka_unit_test(test_ignored_resignations_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
