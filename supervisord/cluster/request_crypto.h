/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_seal - authenticated encryption of requests between nodes.
 *
 * Both ends make a key pair for each connection. The secret that they agree on by it (X25519) and
 * the cluster's subkey give a key for each direction, into which both hellos and both addresses go,
 * too. So each end proves that it holds the cluster's key and is there now; nothing recorded opens
 * on another connection, in the other direction or at a third node; and a key that is stolen later
 * does not open what was said before. ChaCha20-Poly1305 with a counter as nonce.
 */
#ifndef SUPERVISORD_CLUSTER_REQUEST_CRYPTO_H
#define SUPERVISORD_CLUSTER_REQUEST_CRYPTO_H

#include <stdbool.h>

#include "base/net/address.h"
#include "supervisord/cluster/request_frame.h"

#define REQUEST_CRYPTO_KEY_BYTES 32
#define REQUEST_CRYPTO_TAG_BYTES 16 /* what a seal adds */

struct request_crypto_key {
    uint8_t bytes[REQUEST_CRYPTO_KEY_BYTES];
};

/* The key pair that one end makes for a connection. */
struct request_crypto_keypair {
    uint8_t secret[REQUEST_CRYPTO_KEY_BYTES];
    uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES];
};

/* The addresses and hellos of a connection, which both ends know. */
struct request_crypto_endpoints {
    struct address client, server;
    uint8_t client_hello[REQUEST_FRAME_HELLO_BYTES];
    uint8_t server_hello[REQUEST_FRAME_HELLO_BYTES];
};

struct request_crypto_session {
    struct request_crypto_key to_server, to_client;
};

/* Returns 0, or -EIO if there is no randomness to be had. Once, before all else. */
int request_crypto_init(void);

/* The subkey for requests of the cluster's key. */
struct request_crypto_key
request_crypto_subkey(const uint8_t cluster_key[REQUEST_CRYPTO_KEY_BYTES]);

void request_crypto_random(uint8_t *bytes, size_t length_bytes);

struct request_crypto_keypair request_crypto_keypair(void);

/*
 * Compute the secret that both ends share. Returns 0, or -EBADMSG for bytes that are no public key.
 */
int request_crypto_shared_secret(const struct request_crypto_keypair *keypair,
                                 const uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES],
                                 uint8_t ret_shared[REQUEST_CRYPTO_KEY_BYTES]);

struct request_crypto_session
request_crypto_session(const struct request_crypto_key *subkey,
                       const uint8_t shared[REQUEST_CRYPTO_KEY_BYTES],
                       const struct request_crypto_endpoints *endpoints);

/*
 * Seal record `number` of its direction into `sealed`, which has room for REQUEST_SEAL_TAG_BYTES
 * more. A number is used once.
 */
void request_crypto_encrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *plain, size_t plain_bytes, uint8_t *ciphertext);

/* Into `plain`. Whether it opened. */
bool request_crypto_decrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *ciphertext, size_t plain_bytes, uint8_t *plain);

void request_crypto_wipe(void *secret, size_t length_bytes);

/* Bundles are full of keys and passwords: zeroed, then freed. NULL is fine. */
void request_crypto_free(void *secret, size_t length_bytes);

#endif
