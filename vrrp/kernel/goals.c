/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/goals.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/ipc/channel.h"
#include "base/log.h"
#include "base/os/process.h"
#include "vrrp/kernel/addresses.h"
#include "vrrp/kernel/breaker.h"
#include "vrrp/kernel/hold.h"
#include "vrrp/kernel/netlink.h"
#include "vrrp/kernel/nft_query.h"
#include "vrrp/kernel/reconcile.h"
#include "vrrp/kernel/share.h"

#define TICK_NS NS_PER_S
/* By then the elements that a killed regha-net left have ended, and goals have come. */
#define CLEAN_NS  (3 * NS_PER_S)
#define GOALS_MAX 1024 /* in one set, as in the channel */

static const struct wire_layout *const layouts[] = {
    &kernel_message_goal, &kernel_message_breaker_goal, &kernel_message_hold_goal,
    &kernel_message_share_goal, NULL};

struct kernel_goals {
    struct kernel_goals_params params;
    struct loop *loop;
    struct channel_server *server;
    struct kernel_addresses *addresses;
    struct kernel_breaker *breaker;
    struct kernel_hold *hold;
    struct kernel_share *share;
    const struct channel_peer *wanting; /* whose goals are in force; NULL: it has disconnected */
    struct channel_peer *reghad;        /* gets states that are for it alone; NULL: not connected */
    bool is_silent;                     /* `wanting` is connected, and gives no sign of life */
    struct loop_timer tick;
    struct loop_timer clean;
    struct log_limit refused_limit;
};

static void tell_all(void *owner, const struct wire_layout *layout, const void *state)
{
    const struct kernel_goals *goals = owner;

    if (goals->server != NULL) /* it opens after the first look at the kernel */
        channel_broadcast(goals->server, layout, state);
}

/* A peer that cannot be sent to is cut by the channel. */
static void tell_one(void *owner, const struct wire_layout *layout, const void *state)
{
    (void)channel_send(owner, layout, state, -1);
}

static void tell_breaker(void *owner, const struct kernel_breaker_status *status)
{
    const struct kernel_goals *goals = owner;

    if (goals->reghad != NULL)
        (void)channel_send(goals->reghad, &kernel_message_breaker_status, status, -1);
}

static void tell_share(void *owner, const struct kernel_share_status *status)
{
    const struct kernel_goals *goals = owner;

    if (goals->reghad != NULL)
        (void)channel_send(goals->reghad, &kernel_message_share_status, status, -1);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct kernel_goals *goals = owner;
    const struct kernel_listener listener = {peer, tell_one};
    struct process_state state;

    process_state_read(goals->loop, &state);
    (void)channel_send(peer, &process_state_layout, &state, -1);
    kernel_addresses_snapshot(goals->addresses, &listener);
    if (channel_peer_user(peer) == goals->params.reghad_user) {
        goals->reghad = peer;
        tell_breaker(goals, kernel_breaker_status(goals->breaker));
    }
}

static bool may_want(const struct kernel_goals *goals, uid_t user)
{
    return user == goals->params.vrrp_user || user == 0 || user == geteuid();
}

static bool may_break(const struct kernel_goals *goals, uid_t user)
{
    return user == goals->params.reghad_user || user == 0 || user == geteuid();
}

/* The channel has no answers to goals: the states are the answer. */
static void refuse(struct kernel_goals *goals, const struct channel_peer *peer, const char *why,
                   struct monotime now)
{
    char quoted[ERR_TEXT_BYTES];
    uint64_t suppressed;

    if (log_limit_pass(&goals->refused_limit, NS_PER_S, now, &suppressed))
        log_err("goals were refused, the former ones stay", "user=%u reason=\"%s\" suppressed=%llu",
                (unsigned)channel_peer_user(peer), log_quote(why, quoted, sizeof(quoted)),
                (unsigned long long)suppressed);
}

/* reghad sends a set of its own for the breaker: one goal, or none. */
static bool is_for_breaker(const struct kernel_goals *goals, const struct channel_peer *peer,
                           const struct channel_goals *sent)
{
    if (sent->count == 0)
        return channel_peer_user(peer) == goals->params.reghad_user;
    return sent->messages[0].layout == &kernel_message_breaker_goal;
}

static void take_breaker(struct kernel_goals *goals, struct channel_peer *peer,
                         const struct channel_goals *sent, struct monotime now)
{
    static const struct kernel_breaker_goal nothing;

    if (!may_break(goals, channel_peer_user(peer)) || sent->count > 1) {
        refuse(goals, peer, "one goal of the circuit breaker, from reghad", now);
        return;
    }
    goals->reghad = peer;
    kernel_breaker_want(goals->breaker, sent->count == 1 ? sent->messages[0].value : &nothing, now);
}

static bool is_for_hold(const struct channel_goals *sent)
{
    return sent->count > 0 && sent->messages[0].layout == &kernel_message_hold_goal;
}

static void take_hold(struct kernel_goals *goals, struct channel_peer *peer,
                      const struct channel_goals *sent, struct monotime now)
{
    struct kernel_hold_status status;

    if (!may_break(goals, channel_peer_user(peer)) || sent->count > 1) {
        refuse(goals, peer, "one goal of a hand-over, from reghad", now);
        return;
    }
    kernel_hold_want(goals->hold, sent->messages[0].value, now, &status);
    (void)channel_send(peer, &kernel_message_hold_status, &status, -1);
}

static void take_shares(struct kernel_goals *goals, struct channel_peer *peer,
                        const struct kernel_share_goals *shares, struct monotime now)
{
    if (!may_break(goals, channel_peer_user(peer))) {
        refuse(goals, peer, "goals of shared ports come from reghad", now);
        return;
    }
    goals->reghad = peer;
    kernel_share_want(goals->share, shares, now);
}

static bool are_all_goals(const struct channel_goals *sent)
{
    for (size_t at = 0; at < sent->count; at++)
        if (sent->messages[at].layout != &kernel_message_goal)
            return false;
    return sent->count <= GOALS_MAX;
}

static void handle_wanted(void *owner, struct channel_peer *peer, const struct channel_goals *sent,
                          struct monotime now)
{
    struct kernel_goals *goals = owner;
    const struct kernel_goal *wanted[GOALS_MAX];
    const struct kernel_wanted_set set = {wanted, sent->count, sent->partial};
    struct kernel_share_goals shares;
    struct err err;

    if (kernel_message_shares(sent, &shares)) {
        take_shares(goals, peer, &shares, now);
        return;
    }
    if (is_for_breaker(goals, peer, sent)) {
        take_breaker(goals, peer, sent, now);
        return;
    }
    if (is_for_hold(sent)) {
        take_hold(goals, peer, sent, now);
        return;
    }
    if (!may_want(goals, channel_peer_user(peer))) {
        refuse(goals, peer, "this user only listens", now);
        return;
    }
    if (sent->count == 0 && sent->partial) {
        kernel_addresses_note_life(goals->addresses, now);
        return;
    }
    if (!are_all_goals(sent)) {
        refuse(goals, peer, "too many goals, or of two kinds", now);
        return;
    }
    for (size_t at = 0; at < sent->count; at++)
        wanted[at] = sent->messages[at].value;
    if (kernel_addresses_want(goals->addresses, &set, now, &err) < 0) {
        refuse(goals, peer, err.text, now);
        return;
    }
    goals->wanting = peer;
}

static void handle_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct kernel_goals *goals = owner;

    if (goals->reghad == peer)
        goals->reghad = NULL; /* peers that it had cut open again by themselves */
    if (goals->wanting != peer)
        return;
    goals->wanting = NULL;
    const uint32_t stretch =
        kernel_reconcile_stretch(kernel_addresses_state(goals->addresses)->wanted.want_count);
    log_warning("regha-vrrp is gone, the addresses stay for a while", "at_most_seconds=%lld",
                (long long)(KERNEL_RECONCILE_ORPHAN_NS / NS_PER_S +
                            KERNEL_RECONCILE_GUARDED_VALID_S * stretch));
    kernel_addresses_orphaned(goals->addresses, now);
}

static void handle_tick(struct loop_timer *timer, struct monotime now)
{
    struct kernel_goals *goals = timer->owner;
    const struct kernel_addresses_summary summary = kernel_addresses_summary(goals->addresses, now);
    const bool is_silent = summary.is_orphan && goals->wanting != NULL;
    struct process_state state;

    if (is_silent && !goals->is_silent)
        log_warning("regha-vrrp gives no sign of life, the addresses are no longer renewed" LOG_ID(
                        "regha-vrrp stands still, the addresses end"),
                    "");
    goals->is_silent = is_silent;
    process_state_read(goals->loop, &state);
    channel_broadcast(goals->server, &process_state_layout, &state);
    kernel_addresses_report_counters(goals->addresses, now);
    service_status(goals->params.service,
                   "%zu addresses of %zu out of %zu virtual routers are here%s%s",
                   summary.addresses, summary.held, summary.goals,
                   summary.unsettled > 0 ? ", not all as wanted" : "",
                   summary.is_orphan ? ", regha-vrrp is away" : "");
    /* -ENOMEM: the state of the process is no longer sent, all else is. */
    (void)loop_timer_set(goals->loop, timer, monotime_add(now, TICK_NS));
}

static void handle_clean(struct loop_timer *timer, struct monotime now)
{
    struct kernel_goals *goals = timer->owner;
    struct err err;
    struct nl_sock *queries = kernel_nft_query_open(&err);

    if (queries == NULL) {
        log_warning("rules that a killed regha-net may have left are not removed" LOG_ID(
                        "nobody looks for what a former regha-net has left"),
                    "reason=\"%s\"", err.text);
        return;
    }
    kernel_hold_clean(goals->hold, queries, now);
    kernel_breaker_clean(goals->breaker, queries, now);
    kernel_netlink_close(queries);
}

static int open_server(struct kernel_goals *goals, struct err *err)
{
    const struct channel_server_params server = {
        .path = goals->params.socket_path,
        .users = {goals->params.vrrp_user, goals->params.reghad_user},
        .user_count = 2,
        .group = goals->params.group,
        .goals = layouts,
        .owner = goals,
        .connected = handle_connected,
        .goals_received = handle_wanted,
        .closed = handle_closed,
    };

    return channel_server_open(goals->loop, &server, &goals->server, err);
}

static int open_share(struct kernel_goals *goals, struct err *err)
{
    const struct kernel_share_params params = {
        .state = kernel_addresses_state(goals->addresses),
        .prober = goals->params.reghad_user,
        .owner = goals,
        .tell = tell_share,
    };

    return kernel_share_open(goals->loop, &params, &goals->share, err);
}

int kernel_goals_open(struct loop *loop, const struct kernel_goals_params *params,
                      struct monotime now, struct kernel_goals **ret_goals, struct err *err)
{
    struct kernel_goals *goals = calloc(1, sizeof(*goals));

    if (goals == NULL)
        return err_set(err, ENOMEM, "no memory for goals");
    const struct kernel_listener everyone = {goals, tell_all};
    const struct kernel_breaker_params breaker = {
        .exempt = params->reghad_user,
        .owner = goals,
        .changed = tell_breaker,
    };
    goals->params = *params;
    goals->loop = loop;
    loop_timer_init(&goals->tick, "tick", handle_tick, goals);
    loop_timer_init(&goals->clean, "leftovers", handle_clean, goals);
    int failed = kernel_addresses_new(loop, &everyone, now, &goals->addresses, err);
    if (failed == 0)
        failed = kernel_breaker_open(loop, &breaker, &goals->breaker, err);
    if (failed == 0)
        failed = kernel_hold_open(loop, &goals->hold, err);
    if (failed == 0)
        failed = open_share(goals, err);
    if (failed == 0)
        failed = open_server(goals, err);
    if (failed < 0) {
        kernel_goals_close(goals);
        return failed;
    }
    handle_tick(&goals->tick, now);
    /* -ENOMEM: such rules stay, and do nothing. */
    (void)loop_timer_set(loop, &goals->clean, monotime_add(now, CLEAN_NS));
    *ret_goals = goals;
    return 0;
}

void kernel_goals_stop(struct kernel_goals *goals, struct monotime now)
{
    const size_t left = kernel_addresses_release(goals->addresses, now);

    kernel_breaker_remove(goals->breaker, now);
    kernel_hold_remove(goals->hold, now);
    kernel_share_want(goals->share, &(struct kernel_share_goals){0}, now);
    if (left > 0)
        log_err("addresses could not be removed, they end with their lifetime", "addresses=%zu",
                left);
}

void kernel_goals_close(struct kernel_goals *goals)
{
    if (goals == NULL)
        return;
    loop_timer_cancel(goals->loop, &goals->tick);
    loop_timer_cancel(goals->loop, &goals->clean);
    goals->wanting = NULL; /* its end now is no loss to report */
    channel_server_close(goals->server);
    kernel_breaker_close(goals->breaker);
    kernel_hold_close(goals->hold);
    kernel_share_close(goals->share);
    kernel_addresses_free(goals->addresses);
    free(goals);
}
