/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_crypto - authenticated encryption of requests between nodes.
 *
 * Both ends generate an ephemeral X25519 key pair per connection. The key for each direction is
 * derived from the shared secret, a subkey of the cluster key, both hellos and both addresses. Each
 * end thus proves that it holds the cluster key and is live. Recorded traffic cannot be replayed on
 * another connection, in the other direction or to a third node, and a key stolen later does not
 * decrypt earlier traffic. Records use ChaCha20-Poly1305 with a counter as the nonce.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CRYPTO_H
#define SUPERVISORD_CLUSTER_REQUEST_CRYPTO_H

#include "base/net/address.h"
#include "supervisord/cluster/request_frame.h"

#define REQUEST_CRYPTO_KEY_BYTES      32
#define REQUEST_CRYPTO_AUTH_TAG_BYTES 16 /* Size of the authentication tag added to each record. */

struct request_crypto_key {
    uint8_t bytes[REQUEST_CRYPTO_KEY_BYTES];
};

/* The ephemeral key pair of one end of a connection. */
struct request_crypto_keypair {
    uint8_t secret_key[REQUEST_CRYPTO_KEY_BYTES];
    uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES];
};

/*
 * The addresses and hello messages of both ends of a connection. They are inputs to the session
 * keys.
 */
struct request_crypto_handshake {
    struct address client, server;
    uint8_t client_hello[REQUEST_FRAME_HELLO_BYTES];
    uint8_t server_hello[REQUEST_FRAME_HELLO_BYTES];
};

struct request_crypto_session {
    struct request_crypto_key client_to_server_key, server_to_client_key;
};

/* Call once before any other function. Returns 0, or -EIO if no random source is available. */
int request_crypto_init(void);

/* Derives the subkey for requests from the cluster key. */
struct request_crypto_key
request_crypto_derive_subkey(const uint8_t cluster_key[REQUEST_CRYPTO_KEY_BYTES]);

struct request_crypto_keypair request_crypto_keypair(void);

/* Computes the shared secret. Returns 0, or -EBADMSG if the public key is invalid. */
int request_crypto_compute_shared_secret(const struct request_crypto_keypair *keypair,
                                         const uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES],
                                         uint8_t ret_shared_secret[REQUEST_CRYPTO_KEY_BYTES]);

struct request_crypto_session
request_crypto_session(const struct request_crypto_key *subkey,
                       const uint8_t shared_secret[REQUEST_CRYPTO_KEY_BYTES],
                       const struct request_crypto_handshake *endpoints);

/*
 * Encrypts one record into `ciphertext`, which needs REQUEST_CRYPTO_AUTH_TAG_BYTES of extra space.
 * `sequence` is the nonce and must never be reused with the same key.
 */
void request_crypto_encrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *plaintext, size_t plaintext_bytes, uint8_t *ciphertext);

/* Decrypts a record into `plaintext`. Returns false if authentication fails. */
bool request_crypto_decrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *ciphertext, size_t plaintext_bytes, uint8_t *plaintext);

/*
 * Zeroes and frees a buffer, because a request body may contain keys and passwords. Accepts NULL.
 */
void request_crypto_wipe_and_free(void *secret, size_t length_bytes);

#endif
