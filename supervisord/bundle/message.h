/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_message - what nodes say to each other of bundles, as bytes of requests.
 *
 * A state is the report of a node on each of its registries. A version names the bundle that is
 * fetched, committed or offered; an offer has the bundle itself behind it. Between versions both
 * grow as base/wire says. Behind a state come the trials of the same registries, as a message of
 * their own: only for a node that has asked with a body, for others know no trials.
 */
#ifndef SUPERVISORD_BUNDLE_MESSAGE_H
#define SUPERVISORD_BUNDLE_MESSAGE_H

#include "base/ipc/wire.h"
#include "supervisord/policy/bundle_order.h"

#define BUNDLE_MESSAGE_NAME_BYTES    32
#define BUNDLE_MESSAGE_REGISTRIES    16
#define BUNDLE_MESSAGE_STATE_BYTES   8192
#define BUNDLE_MESSAGE_TRIALS_BYTES  8192
#define BUNDLE_MESSAGE_VERSION_BYTES 256 /* at most, of a version */

struct bundle_message_registry {
    char name[BUNDLE_MESSAGE_NAME_BYTES];
    struct bundle_order_report report; /* of what the sender knows of itself */
    uint64_t
        requester_store_id; /* store_id of the node that asked, as far as the sender knows; 0: it does not */
};

struct bundle_message_state {
    char node_list_digest[DIGEST_TEXT_BYTES]; /* of its list of nodes */
    uint8_t count;
    struct bundle_message_registry registries[BUNDLE_MESSAGE_REGISTRIES];
};

/* Return the length or a negative errno; -EPROTONOSUPPORT: of a version that is not understood. */
int bundle_message_encode_state(const struct bundle_message_state *state,
                                uint8_t bytes[BUNDLE_MESSAGE_STATE_BYTES]);
int bundle_message_encode_trials(const struct bundle_message_state *state,
                                 uint8_t bytes[BUNDLE_MESSAGE_TRIALS_BYTES]);

/* With the trials, if they are behind it. */
int bundle_message_decode_state(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_message_state *ret_state);

struct bundle_message_version {
    char name[BUNDLE_MESSAGE_NAME_BYTES];
    struct bundle_order_version version;
    uint64_t store_id;                        /* of the sender */
    char node_list_digest[DIGEST_TEXT_BYTES]; /* of its list of nodes */
};

int bundle_message_encode_version(const struct bundle_message_version *version,
                                  uint8_t bytes[BUNDLE_MESSAGE_VERSION_BYTES]);

/* Returns how many bytes it took, the rest is the bundle's; or a negative errno. */
int bundle_message_decode_version(const uint8_t *bytes, size_t length_bytes,
                                  struct bundle_message_version *ret_version);

#endif
