/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/voting.h"

#include <assert.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/bundle/server.h"
#include "supervisord/bundle/shared.h"
#include "tests/supervisord/simulation/ledger.h"
#include "tests/supervisord/simulation/trace.h"

/* What a peer's replies have proved to a reghad. */
struct evidence {
    unsigned nodes; /* The node list and the epoch that the two have shared. */
    char epoch[DIGEST_TEXT_BYTES];
    struct monotime polled_at; /* Of the last poll that the peer has answered as a voter. */
    uint64_t confirmed_record_id;
    uint64_t highest_generation;
    struct bundle_consensus_version settled_version;
};

/* One agreement in one process of reghad. */
static struct view {
    const struct sim_daemon *daemon;
    struct evidence peers[SIM_MACHINE_COUNT];
    /* At the last check. */
    uint64_t record_id;
    bool may_vote;
    struct bundle_consensus_version vote, stable_version;
} views[SIM_MACHINE_COUNT][SIM_AGREEMENT_COUNT];

/* By client and server. */
static struct monotime last_polls[SIM_MACHINE_COUNT][SIM_MACHINE_COUNT];

/* Includes the changes that reghad has not saved yet. */
static const struct bundle_consensus_node_report *get_own_report(const struct sim_daemon *daemon,
                                                                 enum sim_agreement agreement)
{
    return &bundle_agreement_get(daemon->core.bundles, agreement)->state.own_report;
}

static struct view *get_view(const struct sim_daemon *daemon, enum sim_agreement agreement)
{
    struct view *view = &views[daemon->machine->index][agreement];
    const uint64_t record_id = get_own_report(daemon, agreement)->vote_record_id;

    if (view->daemon == daemon && view->record_id == record_id)
        return view;
    const struct bundle_consensus_node_report *record =
        sim_ledger_get_record(daemon->machine, agreement);
    *view = (struct view){.daemon = daemon, .record_id = record_id};
    if (!sim_ledger_has_record_file(daemon->machine, agreement))
        return view;
    if (record->vote_record_id != record_id)
        sim_fail("unsaved claim", "%s starts with another record than its durable one",
                 daemon->machine->name);
    view->may_vote = !record->lacks_vote_record;
    view->vote = record->last_voted_version;
    return view;
}

static enum sim_agreement find_agreement(const char *name)
{
    for (enum sim_agreement agreement = 0; agreement < SIM_AGREEMENT_COUNT; agreement++)
        if (strcmp(name, sim_daemon_agreement_names[agreement]) == 0)
            return agreement;
    sim_fail("simulator", "the agreement \"%s\" is not simulated", name);
}

/* An unknown epoch matches any other. */
static bool has_epoch(const struct sim_daemon *daemon, const char *epoch)
{
    const char *own_epoch = daemon->core.bundles->epoch;

    return own_epoch[0] == '\0' || epoch[0] == '\0' || strcmp(own_epoch, epoch) == 0;
}

static bool is_same_cluster(const struct sim_daemon *daemon, const char *node_list_digest,
                            const char *epoch)
{
    return strcmp(daemon->core.bundles->node_list_digest, node_list_digest) == 0 &&
           has_epoch(daemon, epoch);
}

static unsigned get_peers(const struct sim_daemon *daemon)
{
    return daemon->nodes & ~sim_machine_bit(daemon->machine);
}

/* Conclusions. */

/* Only the first node must count the votes. The others may have another node list by now. */
static void check_committed(const struct sim_daemon *daemon, enum sim_agreement agreement,
                            const struct bundle_consensus_version *version)
{
    if (version->generation == 0)
        return;
    struct sim_version *entry = sim_ledger_get_version(agreement, version);
    if (!entry->is_committed && !sim_machine_is_majority(entry->voters, daemon->nodes))
        sim_fail("minority commit",
                 "%s commits generation %" PRIu64 " of %s with the votes of {%s}",
                 daemon->machine->name, version->generation, sim_daemon_agreement_names[agreement],
                 sim_machine_format_set(entry->voters));
    entry->is_committed = true;
}

static void check_resumed_voting(const struct view *view,
                                 const struct bundle_consensus_node_report *own)
{
    const char *name = view->daemon->machine->name;

    SIM_FOR_EACH_MACHINE (peer, get_peers(view->daemon)) {
        const struct evidence *evidence = &view->peers[peer->index];

        if (evidence->confirmed_record_id != own->vote_record_id)
            sim_fail("early vote", "%s may vote before %s has confirmed its new record", name,
                     peer->name);
        if (evidence->highest_generation > own->highest_unvotable_generation)
            sim_fail("early vote", "%s may vote again in generation %" PRIu64 ", which %s has seen",
                     name, evidence->highest_generation, peer->name);
    }
}

static void check_right_to_vote(struct view *view, const struct bundle_consensus_node_report *own)
{
    const uint64_t generation = own->last_voted_version.generation;
    /* A node also records a version as its vote when it learns of the commit. */
    const bool has_voted = generation > MAX(view->vote.generation, own->current_version.generation);

    if (!view->may_vote && !own->lacks_vote_record)
        check_resumed_voting(view, own);
    if (has_voted && (own->lacks_vote_record || generation <= own->highest_unvotable_generation))
        sim_fail("early vote", "%s votes in generation %" PRIu64 ", for which it has no record",
                 view->daemon->machine->name, generation);
    view->may_vote = !own->lacks_vote_record;
    view->vote = own->last_voted_version;
}

static void check_counted_peers(const struct view *view, const struct bundle_consensus *consensus)
{
    const struct sim_daemon *daemon = view->daemon;

    for (size_t node = 0; node < consensus->node_count; node++) {
        const struct evidence *evidence = &view->peers[daemon->machines[node]->index];

        if (node == consensus->self_index || !consensus->reports[node].is_reachable)
            continue;
        if (evidence->nodes != daemon->nodes || !has_epoch(daemon, evidence->epoch))
            sim_fail("foreign vote", "%s counts %s, which has not reported its node list and epoch",
                     daemon->machine->name, daemon->machines[node]->name);
    }
}

static void check_stability(struct view *view, const struct bundle_consensus_version *current)
{
    const struct sim_daemon *daemon = view->daemon;

    if (sim_ledger_is_same(current, &view->stable_version) ||
        !bundle_shared_is_stable(daemon->core.bundles))
        return;
    struct sim_version *entry = sim_ledger_get_version(SIM_AGREEMENT_SHARED, current);
    unsigned confirmed_by = entry->settled_holders & sim_machine_bit(daemon->machine);
    SIM_FOR_EACH_MACHINE (peer, get_peers(daemon))
        if (sim_ledger_is_same(&view->peers[peer->index].settled_version, current))
            confirmed_by |= sim_machine_bit(peer);
    if (!sim_machine_is_majority(confirmed_by, daemon->nodes))
        sim_fail("false stability",
                 "generation %" PRIu64 " is stable on %s, confirmed only by {%s}",
                 current->generation, daemon->machine->name, sim_machine_format_set(confirmed_by));
    entry->stable_on |= sim_machine_bit(daemon->machine);
    view->stable_version = *current;
}

static void check_agreement(const struct sim_daemon *daemon, enum sim_agreement agreement,
                            const struct bundle_step_state *state)
{
    const struct bundle_consensus_node_report *record =
        sim_ledger_get_record(daemon->machine, agreement);
    const struct bundle_consensus_node_report *own = &state->own_report;
    struct view *view = get_view(daemon, agreement);

    if (record->vote_record_id == own->vote_record_id)
        sim_ledger_check_advance(daemon->machine, record, own);
    check_right_to_vote(view, own);
    check_counted_peers(view, &state->consensus);
    check_committed(daemon, agreement, &own->current_version);
    if (agreement == SIM_AGREEMENT_SHARED)
        check_stability(view, &own->current_version);
    else
        check_committed(daemon, agreement, &state->active_version);
}

void sim_voting_check(const struct sim_daemon *daemon)
{
    /* A removed node exchanges no messages, and root ignores what it concludes. */
    if (!(daemon->nodes & sim_machine_bit(daemon->machine)))
        return;
    for (enum sim_agreement i = 0; i < SIM_AGREEMENT_COUNT; i++) {
        const struct agreement *agreement = bundle_agreement_get(daemon->core.bundles, i);

        if (agreement)
            check_agreement(daemon, i, &agreement->state);
    }
}

/* Requests. */

static void check_vote_is_durable(const struct sim_machine *machine, enum sim_agreement agreement,
                                  const struct bundle_consensus_version *vote, const char *verb)
{
    sim_ledger_update(machine);
    if (vote->generation > 0 &&
        !(sim_ledger_get_version(agreement, vote)->voters & sim_machine_bit(machine)))
        sim_fail("unsaved claim", "%s %s generation %" PRIu64 " of %s before its vote is durable",
                 machine->name, verb, vote->generation, sim_daemon_agreement_names[agreement]);
}

static void check_offer(const struct sim_exchange *offer)
{
    const struct bundle_consensus_version *base = &offer->message.base;
    const bool is_new_content = strcmp(base->digest, offer->message.version.digest) != 0;

    check_vote_is_durable(offer->client, offer->agreement, &offer->message.version, "offers");
    if (offer->agreement == SIM_AGREEMENT_SHARED && base->generation > 0 && is_new_content &&
        !(sim_ledger_get_version(offer->agreement, base)->stable_on &
          sim_machine_bit(offer->client)))
        sim_fail("false stability", "%s offers a successor of the unstable generation %" PRIu64,
                 offer->client->name, base->generation);
}

void sim_voting_check_request(struct sim_exchange *exchange, const uint8_t *body, size_t body_bytes)
{
    if (exchange->type == REQUEST_TYPE_BUNDLE_STATE) {
        last_polls[exchange->client->index][exchange->server->index] = monotime_now();
        return;
    }
    if (bundle_message_decode_version(body, body_bytes, &exchange->message) < 0)
        sim_fail("malformed message", "%s sends an invalid request", exchange->client->name);
    exchange->agreement = find_agreement(exchange->message.name);
    sim_ledger_update(exchange->client);
    if (exchange->type == REQUEST_TYPE_BUNDLE_OFFER)
        check_offer(exchange);
    else /* A commit or a fetch. */
        check_committed(exchange->client->daemon, exchange->agreement, &exchange->message.version);
}

static bool bypasses(const struct bundle_version_message *offer,
                     const struct bundle_consensus_version *current)
{
    if (offer->base.generation != current->generation)
        return offer->base.generation < current->generation;
    /* Restored disks can leave two versions with one number. Either may be offered again. */
    return !sim_ledger_is_same(&offer->base, current) &&
           strcmp(offer->base.digest, offer->version.digest) != 0;
}

static void check_new_vote(const struct sim_exchange *offer,
                           const struct bundle_consensus_node_report *before)
{
    const struct sim_daemon *daemon = offer->server->daemon;
    const struct bundle_version_message *message = &offer->message;
    const struct bundle_consensus *consensus =
        &bundle_agreement_get(daemon->core.bundles, offer->agreement)->state.consensus;
    const uint64_t known_id =
        consensus->reports[sim_daemon_get_node_index(daemon, offer->client)].vote_record_id;
    const uint64_t last_generation =
        MAX(before->last_voted_version.generation, before->current_version.generation);
    const char *name = offer->server->name;

    if (!is_same_cluster(daemon, message->node_list_digest, message->epoch))
        sim_fail("foreign vote", "%s votes for an offer with another node list or epoch", name);
    if (message->version.generation <= last_generation)
        sim_fail("forbidden vote", "%s votes in generation %" PRIu64 " after %" PRIu64, name,
                 message->version.generation, last_generation);
    if (known_id != 0 && known_id != message->vote_record_id)
        sim_fail("forbidden vote", "%s votes for an offer from another record of %s", name,
                 offer->client->name);
    if (offer->agreement == SIM_AGREEMENT_SHARED && bypasses(message, &before->current_version))
        sim_fail("forbidden vote", "%s votes for an offer that bypasses its generation %" PRIu64,
                 name, before->current_version.generation);
}

void sim_voting_handle_request(const struct sim_exchange *exchange,
                               const struct incoming_request *request)
{
    const struct sim_daemon *daemon = exchange->server->daemon;

    if (exchange->type != REQUEST_TYPE_BUNDLE_OFFER ||
        !bundle_agreement_get(daemon->core.bundles, exchange->agreement)) {
        bundle_server_handle_request(daemon->core.bundles, request, monotime_now());
        return;
    }
    const struct sim_exchange offer = *exchange; /* A reply may free the original. */
    const struct bundle_consensus_node_report *own = get_own_report(daemon, offer.agreement);
    const struct bundle_consensus_node_report before = *own;
    bundle_server_handle_request(daemon->core.bundles, request, monotime_now());
    if (!sim_ledger_is_same(&own->last_voted_version, &before.last_voted_version))
        check_new_vote(&offer, &before);
}

/* Replies. */

/* Most replies repeat the previous one, and decoding each would take much of the run's time. */
static const struct bundle_state_message *decode_state(const struct sim_exchange *poll,
                                                       const struct request_reply *reply)
{
    static struct cache {
        size_t length;
        uint8_t bytes[BUNDLE_STATE_MESSAGE_BYTES_MAX];
        struct bundle_state_message state;
    } caches[SIM_MACHINE_COUNT][SIM_MACHINE_COUNT];
    struct cache *cache = &caches[poll->client->index][poll->server->index];

    if (cache->length == reply->body_bytes && memcmp(cache->bytes, reply->body, cache->length) == 0)
        return &cache->state;
    if (bundle_message_decode_state(reply->body, reply->body_bytes, &cache->state) < 0)
        sim_fail("malformed message", "%s sends an invalid report", poll->server->name);
    assert(reply->body_bytes <= sizeof(cache->bytes));
    memcpy(cache->bytes, reply->body, reply->body_bytes);
    cache->length = reply->body_bytes;
    return &cache->state;
}

static void check_report(const struct sim_machine *machine,
                         const struct bundle_state_message_entry *entry)
{
    const enum sim_agreement agreement = find_agreement(entry->name);
    const struct bundle_consensus_version *current = &entry->report.current_version;

    check_vote_is_durable(machine, agreement, &entry->report.last_voted_version, "reports");
    if (current->generation == 0)
        return;
    const struct sim_version *version = sim_ledger_get_version(agreement, current);
    const unsigned holders =
        sim_ledger_is_settled(&entry->report) ? version->settled_holders : version->holders;
    if (!(holders & sim_machine_bit(machine)))
        sim_fail("unsaved claim",
                 "%s reports generation %" PRIu64 " of %s as current before that is durable",
                 machine->name, current->generation, entry->name);
}

void sim_voting_check_reply(const struct sim_exchange *exchange, const struct request_reply *reply)
{
    if (exchange->type == REQUEST_TYPE_BUNDLE_OFFER &&
        (reply->result == BUNDLE_CONSENSUS_VOTE_YES ||
         reply->result == BUNDLE_CONSENSUS_VOTE_DUPLICATE))
        check_vote_is_durable(exchange->server, exchange->agreement, &exchange->message.version,
                              "acknowledges");
    if (exchange->type != REQUEST_TYPE_BUNDLE_STATE || reply->result < 0)
        return;
    const struct bundle_state_message *state = decode_state(exchange, reply);
    for (size_t i = 0; i < state->count; i++)
        check_report(exchange->server, &state->registries[i]);
}

static void note_report(const struct sim_exchange *poll,
                        const struct bundle_state_message_entry *entry)
{
    const struct sim_daemon *daemon = poll->client->daemon;
    const enum sim_agreement agreement = find_agreement(entry->name);
    const struct bundle_consensus_node_report *report = &entry->report;

    if (!bundle_agreement_get(daemon->core.bundles, agreement))
        return;
    struct evidence *evidence = &get_view(daemon, agreement)->peers[poll->server->index];
    evidence->nodes = daemon->nodes;
    memcpy(evidence->epoch, daemon->core.bundles->epoch, sizeof(evidence->epoch));
    evidence->confirmed_record_id = entry->requester_vote_record_id;
    evidence->highest_generation =
        MAX(report->highest_seen_generation, report->last_voted_version.generation);
    if (!report->lacks_vote_record)
        evidence->polled_at = last_polls[poll->client->index][poll->server->index];
    if (sim_ledger_is_settled(report))
        evidence->settled_version = report->current_version;
}

void sim_voting_note_reply(const struct sim_exchange *exchange, const struct request_reply *reply)
{
    if (exchange->type != REQUEST_TYPE_BUNDLE_STATE || reply->result < 0)
        return;
    const struct bundle_state_message *state = decode_state(exchange, reply);
    if (!is_same_cluster(exchange->client->daemon, state->node_list_digest, state->epoch))
        return;
    for (size_t i = 0; i < state->count; i++)
        note_report(exchange, &state->registries[i]);
}

unsigned sim_voting_find_responders(const struct sim_machine *machine, struct monotime since)
{
    const struct view *view = get_view(machine->daemon, SIM_AGREEMENT_SHARED);
    unsigned responders = sim_machine_bit(machine);

    SIM_FOR_EACH_MACHINE (peer, get_peers(machine->daemon))
        if (view->peers[peer->index].polled_at.ns >= since.ns)
            responders |= sim_machine_bit(peer);
    return responders;
}
