/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/crypto - authenticated encryption of heartbeat frames; the only user of libsodium in
 * this program.
 *
 * It uses XChaCha20-Poly1305 with a random nonce. All nodes have the same key, so the sender's and
 * receiver's addresses are authenticated as well: a frame that is reflected or forwarded to a third
 * node fails to decrypt.
 */
#ifndef VRRP_PROTOCOL_CRYPTO_H
#define VRRP_PROTOCOL_CRYPTO_H

#include <stddef.h>

#include "vrrp/params.h"

#define VRRP_CRYPTO_OVERHEAD_BYTES 40 /* Size of the nonce and the authentication tag. */

struct vrrp_crypto_endpoints {
    struct address from;
    struct address to;
};

/* Call once, before any other function. Returns 0, or -EIO if no randomness is available. */
int vrrp_crypto_init(void);

/* Returns an unpredictable number, never 0. */
uint64_t vrrp_crypto_random_nonzero(void);

/*
 * Encrypts into `ciphertext`, which needs space for `plaintext_bytes` + VRRP_CRYPTO_OVERHEAD_BYTES.
 * Returns the ciphertext length.
 */
size_t vrrp_crypto_encrypt(const struct vrrp_cluster_key *key,
                           const struct vrrp_crypto_endpoints *endpoints, const uint8_t *plaintext,
                           size_t plaintext_bytes, uint8_t *ciphertext);

/* A received ciphertext and the keys to try on it. */
struct vrrp_ciphertext {
    const uint8_t *bytes;
    size_t length_bytes;
    const struct vrrp_cluster_key *keys;
    size_t key_count;
};

/*
 * Decrypts into `plaintext`, which must be as long as the ciphertext. Returns the plaintext length,
 * or -EBADMSG.
 */
int vrrp_crypto_decrypt(const struct vrrp_ciphertext *ciphertext,
                        const struct vrrp_crypto_endpoints *endpoints, uint8_t *plaintext);

#endif
