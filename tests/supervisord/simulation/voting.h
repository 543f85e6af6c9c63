/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * voting - checks each message and conclusion of reghad against the disks, and against the replies
 * that it has received. A broken rule thus shows without the faults that would make it harmful.
 *
 *     unsaved claim    Whatever a node acknowledges, offers or reports is already durable.
 *     withdrawn vote   reghad is never behind its durable record.
 *     forbidden vote   A vote is newer than the last one, and the offer is based on no older version
 *                      than the voter's.
 *     early vote       A node without a record votes only after all others have confirmed its new
 *                      ID, and only above the generations that they have reported.
 *     foreign vote     Offers and reports count only with the same node list and epoch.
 *     minority commit  A version becomes current only with the durable votes of a majority.
 *     false stability  A version is stable only after a majority has reported it as current with no
 *                      newer vote. A new generation is based on a stable one.
 *
 * The rules do not call policy/bundle_consensus, whose bugs they would share.
 */
#ifndef TESTS_SIMULATION_VOTING_H
#define TESTS_SIMULATION_VOTING_H

#include "supervisord/bundle/message.h"
#include "tests/supervisord/simulation/daemon.h"

/* A request and its reply. */
struct sim_exchange {
    const struct sim_machine *client, *server;
    unsigned type;
    /* sim_voting_check_request() sets these, unless the request is a poll. */
    enum sim_agreement agreement;
    struct bundle_version_message message;
};

/* Call after each evaluation. */
void sim_voting_check(const struct sim_daemon *daemon);

/* Call when the client sends the request. */
void sim_voting_check_request(struct sim_exchange *exchange, const uint8_t *body,
                              size_t body_bytes);

/* Passes the request to the server's reghad, and checks any vote that it casts. */
void sim_voting_handle_request(const struct sim_exchange *exchange,
                               const struct incoming_request *request);

/* Call when the server sends the reply, and before the client's reghad receives it. */
void sim_voting_check_reply(const struct sim_exchange *exchange, const struct request_reply *reply);
void sim_voting_note_reply(const struct sim_exchange *exchange, const struct request_reply *reply);

/* Returns `machine`, and the voters that have answered a poll that it has sent since that time. */
unsigned sim_voting_find_responders(const struct sim_machine *machine, struct monotime since);

#endif
