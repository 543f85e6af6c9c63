/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - encodes and decodes the bodies of requests about configuration bundles, and their
 * replies.
 *
 * There are three messages:
 * - A state message holds a node's votes and current bundle for each of its registries.
 * - A version message names the bundle to fetch, commit or offer. In an offer, the bundle follows.
 * - A config trial message reports whether each registry has proved to work with its newest bundle.
 *   It follows a state message, but only if the request had a body: older releases send no body and
 *   cannot decode it.
 *
 * Later releases may append fields, as described in base/ipc/wire.h.
 */
#ifndef SUPERVISORD_BUNDLE_MESSAGE_H
#define SUPERVISORD_BUNDLE_MESSAGE_H

#include "base/ipc/wire.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/policy/bundle_install.h"

#define BUNDLE_MESSAGE_REGISTRY_NAME_BYTES    32
#define BUNDLE_MESSAGE_REGISTRIES_MAX         16
#define BUNDLE_STATE_MESSAGE_BYTES_MAX        8192
#define BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX 8192
/* Maximum size of a message that names one version of a configuration bundle. */
#define BUNDLE_VERSION_MESSAGE_BYTES_MAX 384

struct bundle_state_message_entry {
    char name[BUNDLE_MESSAGE_REGISTRY_NAME_BYTES];
    /* The sender's votes and current bundle for this registry. */
    struct bundle_consensus_node_report report;
    /*
     * The requesting node's vote_record_id as the replying node last saw it; 0 if unknown. This
     * random ID changes when a node loses the votes that it saved on disk.
     */
    uint64_t requester_vote_record_id;
};

struct bundle_state_message {
    char node_list_digest[DIGEST_TEXT_BYTES]; /* Digest of the sender's node list. */
    uint8_t count;
    struct bundle_state_message_entry registries[BUNDLE_MESSAGE_REGISTRIES_MAX];
    /* Bit i is has_registry_restarted and is_registry_ready of entry i. */
    uint16_t restarted_mask, ready_mask;
    char epoch[DIGEST_TEXT_BYTES];
    /* A failure of root with the current generation of the shared configuration. */
    struct bundle_install install;
    uint8_t save_error; /* The errno value with which the sender cannot save its votes, or 0. */
};

/* The encoders return the encoded length or a negative errno. */
int bundle_message_encode_state(const struct bundle_state_message *state,
                                uint8_t bytes[BUNDLE_STATE_MESSAGE_BYTES_MAX]);
int bundle_message_encode_config_trials(const struct bundle_state_message *state,
                                        uint8_t bytes[BUNDLE_CONFIG_TRIAL_MESSAGE_BYTES_MAX]);

/*
 * Decodes a node's votes and current bundles. If a further message reports whether its registries
 * work with their newest bundles, that is decoded too.
 */
int bundle_message_decode_state(const uint8_t *bytes, size_t length_bytes,
                                struct bundle_state_message *ret_state);

struct bundle_version_message {
    char name[BUNDLE_MESSAGE_REGISTRY_NAME_BYTES];
    struct bundle_consensus_version version;
    /*
     * Random ID of the sender's on-disk vote record. A new ID shows that the sender has lost its
     * saved votes.
     */
    uint64_t vote_record_id;
    char node_list_digest[DIGEST_TEXT_BYTES]; /* Digest of the sender's node list. */
    /* The current version when the proposal began. An older release sends no digest. */
    struct bundle_consensus_version base;
    char epoch[DIGEST_TEXT_BYTES];
};

int bundle_message_encode_version(const struct bundle_version_message *version,
                                  uint8_t bytes[BUNDLE_VERSION_MESSAGE_BYTES_MAX]);

/*
 * Returns the number of bytes consumed or a negative errno. In an offer, the bundle follows these
 * bytes.
 */
int bundle_message_decode_version(const uint8_t *bytes, size_t length_bytes,
                                  struct bundle_version_message *ret_version);

bool bundle_message_is_valid_version(const struct bundle_consensus_version *version);

#endif
