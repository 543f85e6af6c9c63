/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/breaker.h"

#include <errno.h>
#include <linux/netfilter.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/macro.h"
#include "vrrp/kernel/breaker_rules.h"
#include "vrrp/kernel/challenge.h"
#include "vrrp/kernel/netlink.h"
#include "vrrp/kernel/nft.h"
#include "vrrp/kernel/nft_query.h"
#include "vrrp/kernel/sockets.h"
#include "vrrp/kernel/text.h"

#define SURVEY_NS     (10 * NS_PER_S)
#define AFTER_CUT_NS  (1 * NS_PER_S) /* readers that waited for the cut need the processor first */
#define CHALLENGE_MAX 256            /* forwarded connections, when a peer is cut */

struct kernel_breaker {
    struct kernel_breaker_params params;
    struct loop *loop;
    struct kernel_nft *nft;
    struct nl_sock *queries; /* for elements alone */
    struct raw raw;
    struct kernel_breaker_goal goal;
    struct monotime until[KERNEL_BREAKER_PEERS]; /* when the element that cuts the peer ends */
    bool fresh[KERNEL_BREAKER_PEERS];            /* cut now: its sockets are to be destroyed */
    bool counting[KERNEL_BREAKER_PEERS];         /* its sockets are being counted */
    bool is_table;                               /* the kernel has the table for these peers */
    bool is_told;                                /* that it cannot destroy sockets */
    struct kernel_breaker_status status;
    struct kernel_breaker_status last_sent;
    struct loop_timer lapse; /* the first element ends */
    struct loop_timer survey;
};

const struct kernel_breaker_status *kernel_breaker_status(const struct kernel_breaker *breaker)
{
    return &breaker->last_sent;
}

static void report(struct kernel_breaker *breaker, struct monotime now)
{
    for (size_t at = 0; at < breaker->goal.peer_count; at++)
        breaker->status.peers[at].open = !monotime_reached(breaker->until[at], now);
    if (memcmp(&breaker->status, &breaker->last_sent, sizeof(breaker->status)) == 0)
        return;
    breaker->last_sent = breaker->status;
    breaker->params.changed(breaker->params.owner, &breaker->last_sent);
}

/* A connection of this host to the peer, or of the peer to the same port here. */
static bool is_between(const struct kernel_socket *socket, const struct kernel_breaker_peer *peer)
{
    return (socket->remote_port == peer->port || socket->local_port == peer->port) &&
           address_is_same(&socket->remote, &peer->address);
}

static void handle_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_breaker *breaker = owner;

    if (socket->user == breaker->params.exempt)
        return;
    for (size_t at = 0; at < breaker->goal.peer_count; at++) {
        struct kernel_breaker_seen *seen = &breaker->status.peers[at];

        if (!is_between(socket, &breaker->goal.peers[at]))
            continue;
        /* Between two servers of one store a connection carries requests both ways. */
        if (breaker->counting[at] && seen->sockets < UINT16_MAX)
            seen->sockets++;
        if (breaker->fresh[at])
            seen->destroyed += kernel_sockets_destroy(socket) == 0;
    }
}

static void log_end(const struct kernel_breaker_peer *peer)
{
    char text[ADDRESS_TEXT_BYTES];

    log_warning("a storage peer is no longer cut" LOG_ID("a storage peer is cut no longer"),
                "address=%s port=%u", address_format_host(&peer->address, text), peer->port);
}

/* Readers wait for the cut, so the log says how long it took since the goal came: 1 to 9 ms. */
static void log_cut(const struct kernel_breaker *breaker, struct monotime begun)
{
    const int64_t span_ns = monotime_since(begun, monotime_now());
    char text[ADDRESS_TEXT_BYTES];

    for (size_t at = 0; at < breaker->goal.peer_count; at++)
        if (breaker->fresh[at])
            log_warning("connections to a storage peer are cut",
                        "address=%s port=%u sockets=%u us=%lld",
                        address_format_host(&breaker->goal.peers[at].address, text),
                        breaker->goal.peers[at].port, breaker->status.peers[at].sockets,
                        (long long)(span_ns / NS_PER_US));
}

/* A kernel that cannot destroy sockets has the rules all the same. */
static int probe_sockets(struct kernel_breaker *breaker)
{
    const int failed = kernel_sockets_probe();

    if (failed != -EOPNOTSUPP)
        return failed;
    if (!breaker->is_told)
        log_warning(
            "this kernel cannot end connections of its own: one to a cut peer is reset when "
            "it next sends something",
            "missing=CONFIG_INET_DIAG_DESTROY");
    breaker->is_told = true;
    return 0;
}

/* A peer that is cut keeps the number of sockets that it had when that began. */
static void visit_sockets(struct kernel_breaker *breaker, struct monotime now)
{
    int failed = probe_sockets(breaker);

    for (size_t at = 0; at < breaker->goal.peer_count; at++) {
        breaker->counting[at] = breaker->fresh[at] || monotime_reached(breaker->until[at], now);
        if (breaker->counting[at])
            breaker->status.peers[at].sockets = 0;
    }
    if (failed == 0)
        failed = kernel_sockets_visit(KERNEL_SOCKETS_OPEN, handle_socket, breaker);
    log_cut(breaker, now);
    breaker->status.supported = failed == 0 && breaker->is_table;
    if (failed != 0 && breaker->status.error == 0)
        breaker->status.error = -failed;
}

/* A client behind this host that waits for the peer's answer sends nothing that would meet a rule. */
static void challenge(struct kernel_breaker *breaker, const struct kernel_breaker_peer *peer,
                      struct monotime now)
{
    const char *const command = kernel_breaker_rules_list_forwarded(peer->address.family);
    struct kernel_challenge_path paths[CHALLENGE_MAX];
    char text[ADDRESS_TEXT_BYTES];
    int error;

    if (!breaker->is_table || kernel_nft_run(breaker->nft, command, now) < 0)
        return;
    const size_t count =
        kernel_breaker_rules_forwarded(kernel_nft_output(breaker->nft), peer, paths, CHALLENGE_MAX);
    const size_t sent = kernel_challenge_send(&breaker->raw, paths, count, &error);
    if (error != 0)
        log_warning("some forwarded connections wait for their own keepalive",
                    "address=%s connections=%zu sent=%zu error=\"%s\"",
                    address_format_host(&peer->address, text), count, sent, strerror(error));
    else if (count > 0)
        log_info("forwarded connections to a cut peer are being reset" LOG_ID(
                     "forwarded connections are made to speak"),
                 "address=%s connections=%zu", address_format_host(&peer->address, text), count);
}

static void challenge_fresh(struct kernel_breaker *breaker, struct monotime now)
{
    for (size_t at = 0; at < breaker->goal.peer_count; at++)
        if (breaker->fresh[at])
            challenge(breaker, &breaker->goal.peers[at], now);
    memset(breaker->fresh, 0, sizeof(breaker->fresh));
}

/* nft lists the peers of a family once for all of them, for its output can be read only once. */
static void find_forwarded(struct kernel_breaker *breaker, uint8_t family, struct monotime now)
{
    const char *answer = NULL;

    for (size_t at = 0; at < breaker->goal.peer_count && breaker->is_table; at++) {
        if (breaker->goal.peers[at].address.family != family)
            continue;
        if (answer == NULL &&
            kernel_nft_run(breaker->nft, kernel_breaker_rules_list_peers(family), now) < 0)
            return;
        if (answer == NULL)
            answer = kernel_nft_output(breaker->nft);
        breaker->status.peers[at].forwarded =
            kernel_breaker_rules_names(answer, &breaker->goal.peers[at]);
    }
}

/* Without libnftables, for readers wait. If this is refused, put_once() tries again with it. */
static bool put_elements(struct kernel_breaker *breaker, struct monotime now)
{
    struct kernel_nft_element elements[KERNEL_BREAKER_PEERS];
    const struct kernel_nft_elements change = {
        .family = NFPROTO_INET,
        .table = KERNEL_BREAKER_RULES_TABLE,
        .sets = kernel_breaker_rules_sets,
        .set_count = ARRAY_SIZE(kernel_breaker_rules_sets),
        .elements = elements,
        .element_count = kernel_breaker_rules_cut(&breaker->goal, breaker->until, now, elements),
    };

    return breaker->is_table && kernel_nft_elements_put(breaker->queries, &change) == 0;
}

/* All that is cut, behind the table if that is not there, in one transaction. */
static int put_once(struct kernel_breaker *breaker, struct monotime now)
{
    char *commands = kernel_breaker_rules_elements(&breaker->goal, breaker->until, now);

    if (!breaker->is_table) {
        char *table = kernel_breaker_rules_table(&breaker->goal, breaker->params.exempt);
        char *both = kernel_text_join(table, commands);

        free(table);
        free(commands);
        commands = both;
    }
    const int failed = commands == NULL ? -ENOMEM : kernel_nft_run(breaker->nft, commands, now);
    free(commands);
    breaker->is_table = failed == 0;
    return failed;
}

/* A refusal may mean that the table was removed just now. */
static void put(struct kernel_breaker *breaker, struct monotime now)
{
    const bool was_table = breaker->is_table;
    int failed = put_elements(breaker, now) ? 0 : put_once(breaker, now);

    if (failed < 0 && was_table)
        failed = put_once(breaker, now);
    breaker->status.error = -failed;
    if (failed == 0) {
        kernel_nft_note_accepted(breaker->nft);
        return;
    }
    /* Elements that the kernel still has end by themselves; the status shows no peer as cut. */
    memset(breaker->until, 0, sizeof(breaker->until));
    memset(breaker->fresh, 0, sizeof(breaker->fresh));
    breaker->status.supported = false;
}

static void schedule_lapse(struct kernel_breaker *breaker, struct monotime now)
{
    struct monotime first = MONOTIME_NEVER;

    for (size_t at = 0; at < breaker->goal.peer_count; at++)
        if (!monotime_reached(breaker->until[at], now))
            first = monotime_earlier(first, breaker->until[at]);
    /* -ENOMEM: the status changes later. */
    (void)loop_timer_set(breaker->loop, &breaker->lapse, first);
}

static void survey(struct kernel_breaker *breaker, struct monotime now)
{
    visit_sockets(breaker, now);
    challenge_fresh(breaker, now);
    find_forwarded(breaker, AF_INET, now);
    find_forwarded(breaker, AF_INET6, now);
    /* -ENOMEM: the next new goal does it. */
    (void)loop_timer_set(breaker->loop, &breaker->survey, monotime_add(now, SURVEY_NS));
}

/* Peers that are cut since this goal; the rest of the survey can wait, and readers cannot. */
static void survey_fresh(struct kernel_breaker *breaker, struct monotime now)
{
    visit_sockets(breaker, now);
    challenge_fresh(breaker, now);
    (void)loop_timer_set(breaker->loop, &breaker->survey, monotime_add(now, AFTER_CUT_NS));
}

static bool are_same_peers(const struct kernel_breaker_goal *one,
                           const struct kernel_breaker_goal *other)
{
    if (one->peer_count != other->peer_count)
        return false;
    for (size_t at = 0; at < one->peer_count; at++)
        if (one->peers[at].port != other->peers[at].port ||
            !address_is_same(&one->peers[at].address, &other->peers[at].address))
            return false;
    return true;
}

/* A peer keeps its status, wherever it is in the new goal. */
static void take_peers(struct kernel_breaker *breaker, const struct kernel_breaker_goal *goal)
{
    const struct kernel_breaker_goal old = breaker->goal;
    const struct kernel_breaker_status before = breaker->status;
    struct monotime until[KERNEL_BREAKER_PEERS] = {{0}};

    memset(breaker->status.peers, 0, sizeof(breaker->status.peers)); /* padding, too: compared */
    breaker->status.peer_count = goal->peer_count;
    for (size_t at = 0; at < goal->peer_count; at++) {
        struct kernel_breaker_seen *seen = &breaker->status.peers[at];

        seen->address = goal->peers[at].address;
        seen->port = goal->peers[at].port;
        for (size_t was = 0; was < old.peer_count; was++) {
            if (seen->port != old.peers[was].port ||
                !address_is_same(&seen->address, &old.peers[was].address))
                continue;
            seen->destroyed = before.peers[was].destroyed;
            seen->forwarded = before.peers[was].forwarded;
            until[at] = breaker->until[was];
        }
    }
    memcpy(breaker->until, until, sizeof(until));
    breaker->is_table = false;
}

/* Returns whether anything is, or was, cut. */
static bool take_open(struct kernel_breaker *breaker, struct monotime now)
{
    bool any = false;

    for (size_t at = 0; at < breaker->goal.peer_count; at++) {
        const bool was = !monotime_reached(breaker->until[at], now);
        const bool open =
            breaker->goal.peers[at].open && kernel_breaker_rules_may_cut(&breaker->goal.peers[at]);

        any |= was || open;
        breaker->fresh[at] = open && !was;
        breaker->until[at] =
            open ? monotime_add(now, KERNEL_BREAKER_LIFE_NS) : (struct monotime){0};
        if (was && !open)
            log_end(&breaker->goal.peers[at]);
    }
    return any;
}

static void end(struct kernel_breaker *breaker, struct monotime now)
{
    if (breaker->nft != NULL)
        (void)kernel_nft_run(breaker->nft, kernel_breaker_rules_removal(), now); /* logged there */
    breaker->is_table = false;
    kernel_nft_close(breaker->nft);
    breaker->nft = NULL;
    loop_timer_cancel(breaker->loop, &breaker->lapse);
    loop_timer_cancel(breaker->loop, &breaker->survey);
}

static void handle_lost(void *owner, struct monotime now)
{
    struct kernel_breaker *breaker = owner;

    bool removed;

    (void)kernel_nft_take_lost(breaker->nft, &removed); /* or this would not have been called */
    if (removed)
        log_warning(
            "another program removed the rules of the circuit breaker, they are restored" LOG_ID(
                "somebody removed the circuit breaker's rules, they are put back"),
            "");
    breaker->is_table = false;
    put(breaker, now);
    report(breaker, now);
}

static int begin(struct kernel_breaker *breaker)
{
    const struct kernel_nft_params params = {
        .family = NFPROTO_INET,
        .table = KERNEL_BREAKER_RULES_TABLE,
        .refused = "the circuit breaker's rules were refused, nothing is cut",
        .owner = breaker,
        .lost = handle_lost,
    };
    struct err err;

    if (breaker->nft != NULL)
        return 0;
    const int failed = kernel_nft_open(breaker->loop, &params, &breaker->nft, &err);
    if (failed < 0)
        log_err("the circuit breaker does not work", "reason=\"%s\"", err.text);
    return failed;
}

void kernel_breaker_want(struct kernel_breaker *breaker, const struct kernel_breaker_goal *goal,
                         struct monotime now)
{
    const bool is_new = !are_same_peers(&breaker->goal, goal);

    if (is_new)
        take_peers(breaker, goal);
    breaker->goal = *goal;
    if (goal->peer_count == 0) {
        end(breaker, now);
        report(breaker, now);
        return;
    }
    const int failed = begin(breaker);
    if (failed < 0) {
        breaker->status.error = -failed;
        breaker->status.supported = false;
        report(breaker, now);
        return;
    }
    if (take_open(breaker, now) || !breaker->is_table)
        put(breaker, now);
    bool is_fresh = false;
    for (size_t at = 0; at < goal->peer_count; at++)
        is_fresh |= breaker->fresh[at];
    if (is_new)
        survey(breaker, now);
    else if (is_fresh)
        survey_fresh(breaker, now);
    schedule_lapse(breaker, now);
    report(breaker, now);
}

static void handle_lapse(struct loop_timer *timer, struct monotime now)
{
    struct kernel_breaker *breaker = timer->owner;

    for (size_t at = 0; at < breaker->goal.peer_count; at++)
        if (breaker->until[at].ns != 0 && monotime_reached(breaker->until[at], now)) {
            breaker->until[at] = (struct monotime){0};
            log_end(&breaker->goal.peers[at]);
        }
    schedule_lapse(breaker, now);
    report(breaker, now);
}

static void handle_survey(struct loop_timer *timer, struct monotime now)
{
    struct kernel_breaker *breaker = timer->owner;

    survey(breaker, now);
    report(breaker, now);
}

int kernel_breaker_open(struct loop *loop, const struct kernel_breaker_params *params,
                        struct kernel_breaker **ret_breaker, struct err *err)
{
    struct kernel_breaker *breaker = calloc(1, sizeof(*breaker));

    if (breaker == NULL)
        return err_set(err, ENOMEM, "no memory for the circuit breaker");
    breaker->params = *params;
    breaker->loop = loop;
    loop_timer_init(&breaker->lapse, "breaker lapse", handle_lapse, breaker);
    loop_timer_init(&breaker->survey, "breaker sockets", handle_survey, breaker);
    raw_open(&breaker->raw);
    breaker->queries = kernel_nft_query_open(err);
    if (breaker->queries == NULL) {
        kernel_breaker_close(breaker);
        return -EIO;
    }
    *ret_breaker = breaker;
    return 0;
}

void kernel_breaker_close(struct kernel_breaker *breaker)
{
    if (breaker == NULL)
        return;
    loop_timer_cancel(breaker->loop, &breaker->lapse);
    loop_timer_cancel(breaker->loop, &breaker->survey);
    kernel_nft_close(breaker->nft);
    kernel_netlink_close(breaker->queries);
    raw_close(&breaker->raw);
    free(breaker);
}

void kernel_breaker_remove(struct kernel_breaker *breaker, struct monotime now)
{
    end(breaker, now);
}

void kernel_breaker_clean(struct kernel_breaker *breaker, struct nl_sock *queries,
                          struct monotime now)
{
    if (breaker->nft != NULL ||
        kernel_nft_query_is_table(queries, NFPROTO_INET, KERNEL_BREAKER_RULES_TABLE) != 1)
        return;
    log_info("rules that a killed regha-net left of the circuit breaker are removed" LOG_ID(
                 "rules of the circuit breaker that a former regha-net has left are removed"),
             "");
    if (begin(breaker) == 0)
        end(breaker, now);
}
