/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - encodes and decodes the bodies of bundle requests and replies.
 *
 * A state message holds a node's report on each of its registries. A version message names the
 * bundle to fetch, commit or offer; in an offer, the bundle itself follows. Later releases may
 * append fields to both, as described in base/ipc/wire.
 *
 * A trials message, with the verification state of each registry's newest bundle, may follow a
 * state message. It is sent only if the request had a body, because a node that sends no body
 * cannot decode it.
 */
#ifndef SUPERVISORD_BUNDLE_MESSAGE_H
#define SUPERVISORD_BUNDLE_MESSAGE_H

#include "base/ipc/wire.h"
#include "supervisord/policy/bundle_consensus.h"

#define BUNDLE_MESSAGE_NAME_BYTES          32
#define BUNDLE_MESSAGE_REGISTRIES_MAX      16
#define BUNDLE_MESSAGE_STATE_BYTES         8192
#define BUNDLE_MESSAGE_VERIFICATIONS_BYTES 8192
#define BUNDLE_MESSAGE_VERSION_BYTES       256 /* Maximum size of a version message. */

struct bundle_message_registry {
    char name[BUNDLE_MESSAGE_NAME_BYTES];
    struct bundle_consensus_report report; /* The sender's report on itself. */
    /* The requesting node's store_id as known to the sender; 0 if unknown. */
    uint64_t requester_vote_record_id;
};

struct bundle_message_state {
    char node_list_digest[DIGEST_TEXT_BYTES]; /* Digest of the sender's node list. */
    uint8_t count;
    struct bundle_message_registry registries[BUNDLE_MESSAGE_REGISTRIES_MAX];
};

/*
 * The encoders return the encoded length or a negative errno. -EPROTONOSUPPORT means an unsupported
 * layout version.
 */
int bundle_message_encode_state(const struct bundle_message_state *state,
                                uint8_t bytes[BUNDLE_MESSAGE_STATE_BYTES]);
int bundle_message_encode_verifications(const struct bundle_message_state *state,
                                        uint8_t bytes[BUNDLE_MESSAGE_VERIFICATIONS_BYTES]);

/* Decodes a state message, and the trials message if one follows. */
int bundle_message_decode_state(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_message_state *ret_state);

struct bundle_message_version {
    char name[BUNDLE_MESSAGE_NAME_BYTES];
    struct bundle_consensus_version version;
    uint64_t vote_record_id;                  /* Random ID of the sender's on-disk vote record. */
    char node_list_digest[DIGEST_TEXT_BYTES]; /* Digest of the sender's node list. */
};

int bundle_message_encode_version(const struct bundle_message_version *version,
                                  uint8_t bytes[BUNDLE_MESSAGE_VERSION_BYTES]);

/*
 * Returns the number of bytes consumed or a negative errno. In an offer, the bundle follows these
 * bytes.
 */
int bundle_message_decode_version(const uint8_t *bytes, size_t length_bytes,
                                  struct bundle_message_version *ret_version);

#endif
