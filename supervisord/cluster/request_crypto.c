/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_crypto.h"

#include <errno.h>

#include <sodium.h>

#include "base/integer.h"

/*
 * crypto_kdf subkey ID for encrypting requests. It must differ from the other subkeys of the
 * cluster key: 1 is the secret that is passed to the registries, and 2 authenticates heartbeats.
 */
#define REQUEST_SUBKEY_ID 3
#define KDF_CONTEXT       "requests"
#define SESSION_KEY_LABEL "regha request"
#define NONCE_BYTES       crypto_aead_chacha20poly1305_ietf_NPUBBYTES

static_assert(crypto_aead_chacha20poly1305_ietf_ABYTES == REQUEST_CRYPTO_AUTH_TAG_BYTES &&
                  crypto_aead_chacha20poly1305_ietf_KEYBYTES == REQUEST_CRYPTO_KEY_BYTES &&
                  crypto_kdf_KEYBYTES == REQUEST_CRYPTO_KEY_BYTES &&
                  crypto_scalarmult_BYTES == REQUEST_CRYPTO_KEY_BYTES &&
                  crypto_scalarmult_SCALARBYTES == REQUEST_CRYPTO_KEY_BYTES,
              "the sizes in the header match libsodium's");
static_assert(sizeof(struct request_crypto_session) <= crypto_generichash_BYTES_MAX &&
                  sizeof(struct request_crypto_session) == 2 * REQUEST_CRYPTO_KEY_BYTES,
              "one hash provides both keys");

int request_crypto_init(void)
{
    return sodium_init() < 0 ? -EIO : 0;
}

struct request_crypto_key
request_crypto_derive_subkey(const uint8_t cluster_key[REQUEST_CRYPTO_KEY_BYTES])
{
    struct request_crypto_key subkey;

    /* The derivation fails only for invalid lengths. */
    (void)crypto_kdf_derive_from_key(subkey.bytes, sizeof(subkey.bytes), REQUEST_SUBKEY_ID,
                                     KDF_CONTEXT, cluster_key);
    return subkey;
}

struct request_crypto_keypair request_crypto_keypair(void)
{
    struct request_crypto_keypair keypair;

    randombytes_buf(keypair.secret_key, sizeof(keypair.secret_key));
    /* Computing the public key cannot fail. */
    (void)crypto_scalarmult_base(keypair.public_key, keypair.secret_key);
    return keypair;
}

int request_crypto_compute_shared_secret(const struct request_crypto_keypair *keypair,
                                         const uint8_t public_key[REQUEST_FRAME_PUBLIC_KEY_BYTES],
                                         uint8_t ret_shared_secret[REQUEST_CRYPTO_KEY_BYTES])
{
    /*
     * libsodium rejects a public key of small order, which would make the shared secret
     * predictable.
     */
    return crypto_scalarmult(ret_shared_secret, keypair->secret_key, public_key) == 0 ? 0
                                                                                      : -EBADMSG;
}

static void add_address_to_hash(crypto_generichash_state *state, const struct address *address)
{
    (void)crypto_generichash_update(state, &address->family, sizeof(address->family));
    (void)crypto_generichash_update(state, address->bytes, address_size_bytes(address));
}

struct request_crypto_session
request_crypto_session(const struct request_crypto_key *subkey,
                       const uint8_t shared_secret[REQUEST_CRYPTO_KEY_BYTES],
                       const struct request_crypto_handshake *endpoints)
{
    uint8_t hash[sizeof(struct request_crypto_session)];
    struct request_crypto_session session;
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, subkey->bytes, sizeof(subkey->bytes), sizeof(hash));
    (void)crypto_generichash_update(&state, (const uint8_t *)SESSION_KEY_LABEL,
                                    sizeof(SESSION_KEY_LABEL));
    (void)crypto_generichash_update(&state, shared_secret, REQUEST_CRYPTO_KEY_BYTES);
    (void)crypto_generichash_update(&state, endpoints->client_hello,
                                    sizeof(endpoints->client_hello));
    (void)crypto_generichash_update(&state, endpoints->server_hello,
                                    sizeof(endpoints->server_hello));
    add_address_to_hash(&state, &endpoints->client);
    add_address_to_hash(&state, &endpoints->server);
    (void)crypto_generichash_final(&state, hash, sizeof(hash));
    memcpy(session.client_to_server_key.bytes, hash, REQUEST_CRYPTO_KEY_BYTES);
    memcpy(session.server_to_client_key.bytes, hash + REQUEST_CRYPTO_KEY_BYTES,
           REQUEST_CRYPTO_KEY_BYTES);
    sodium_memzero(hash, sizeof(hash));
    sodium_memzero(&state, sizeof(state));
    return session;
}

static void encode_nonce(uint64_t sequence, uint8_t nonce[NONCE_BYTES])
{
    memset(nonce, 0, NONCE_BYTES);
    integer_put_le(nonce, sizeof(sequence), sequence);
}

void request_crypto_encrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *plaintext, size_t plaintext_bytes, uint8_t *ciphertext)
{
    uint8_t nonce[NONCE_BYTES];

    encode_nonce(sequence, nonce);
    (void)crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext, NULL, plaintext, plaintext_bytes,
                                                    NULL, 0, NULL, nonce,
                                                    key->bytes); /* The encryption cannot fail. */
}

bool request_crypto_decrypt(const struct request_crypto_key *key, uint64_t sequence,
                            const uint8_t *ciphertext, size_t plaintext_bytes, uint8_t *plaintext)
{
    uint8_t nonce[NONCE_BYTES];

    encode_nonce(sequence, nonce);
    return crypto_aead_chacha20poly1305_ietf_decrypt(
               plaintext, NULL, NULL, ciphertext, plaintext_bytes + REQUEST_CRYPTO_AUTH_TAG_BYTES,
               NULL, 0, nonce, key->bytes) == 0;
}

void request_crypto_wipe_and_free(void *secret, size_t length_bytes)
{
    if (secret)
        sodium_memzero(secret, length_bytes);
    free(secret);
}
