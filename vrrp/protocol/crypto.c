/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/crypto.h"

#include <assert.h>
#include <errno.h>

#include <sodium.h>

#define NONCE_BYTES           crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define AUTH_TAG_BYTES        crypto_aead_xchacha20poly1305_ietf_ABYTES
#define ASSOCIATED_DATA_LABEL "regha frame"
#define ENCODED_ADDRESS_BYTES (1 + ADDRESS_IPV6_BYTES)
#define ASSOCIATED_DATA_BYTES (sizeof(ASSOCIATED_DATA_LABEL) + 2 * ENCODED_ADDRESS_BYTES)

static_assert(NONCE_BYTES + AUTH_TAG_BYTES == VRRP_CRYPTO_OVERHEAD_BYTES,
              "what the header promises");
static_assert(sizeof(struct vrrp_cluster_key) == crypto_aead_xchacha20poly1305_ietf_KEYBYTES,
              "a key of the right length");

int vrrp_crypto_init(void)
{
    return sodium_init() < 0 ? -EIO : 0;
}

uint64_t vrrp_crypto_random_nonzero(void)
{
    uint64_t number;

    do
        randombytes_buf(&number, sizeof(number));
    while (number == 0);
    return number;
}

static uint8_t *write_address(uint8_t *out, const struct address *address)
{
    out[0] = address->family;
    memcpy(out + 1, address->bytes, ADDRESS_IPV6_BYTES);
    return out + ENCODED_ADDRESS_BYTES;
}

static void build_associated_data(const struct vrrp_crypto_endpoints *endpoints,
                                  uint8_t bytes[ASSOCIATED_DATA_BYTES])
{
    memcpy(bytes, ASSOCIATED_DATA_LABEL, sizeof(ASSOCIATED_DATA_LABEL));
    (void)write_address(write_address(bytes + sizeof(ASSOCIATED_DATA_LABEL), &endpoints->from),
                        &endpoints->to);
}

size_t vrrp_crypto_encrypt(const struct vrrp_cluster_key *key,
                           const struct vrrp_crypto_endpoints *endpoints, const uint8_t *plaintext,
                           size_t plaintext_bytes, uint8_t *ciphertext)
{
    uint8_t associated_data[ASSOCIATED_DATA_BYTES];
    unsigned long long length;

    build_associated_data(endpoints, associated_data);
    randombytes_buf(ciphertext, NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(
        ciphertext + NONCE_BYTES, &length, plaintext, plaintext_bytes, associated_data,
        sizeof(associated_data), NULL, ciphertext, key->bytes);
    return NONCE_BYTES + (size_t)length;
}

int vrrp_crypto_decrypt(const struct vrrp_ciphertext *ciphertext,
                        const struct vrrp_crypto_endpoints *endpoints, uint8_t *plaintext)
{
    uint8_t associated_data[ASSOCIATED_DATA_BYTES];
    unsigned long long length;

    if (ciphertext->length_bytes < VRRP_CRYPTO_OVERHEAD_BYTES)
        return -EBADMSG;
    build_associated_data(endpoints, associated_data);
    for (size_t i = 0; i < ciphertext->key_count; i++)
        if (crypto_aead_xchacha20poly1305_ietf_decrypt(
                plaintext, &length, NULL, ciphertext->bytes + NONCE_BYTES,
                ciphertext->length_bytes - NONCE_BYTES, associated_data, sizeof(associated_data),
                ciphertext->bytes, ciphertext->keys[i].bytes) == 0)
            return (int)length;
    return -EBADMSG;
}
