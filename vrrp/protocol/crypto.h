/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * seal - authenticated encryption of peer frames; the only user of libsodium here.
 * XChaCha20-Poly1305 with a random nonce. All nodes share the key, so the addresses of sender and
 * receiver are authenticated, too: a frame that is sent back or passed on to a third node does not
 * open.
 */
#ifndef VRRP_PROTOCOL_CRYPTO_H
#define VRRP_PROTOCOL_CRYPTO_H

#include <stddef.h>

#include "vrrp/params.h"

#define VRRP_CRYPTO_OVERHEAD_BYTES 40 /* what a seal adds: nonce and tag */

struct vrrp_crypto_endpoints {
    struct address from;
    struct address to;
};

/* Returns 0, or -EIO if there is no randomness to be had. Once, before all else. */
int vrrp_crypto_init(void);

/* A number that cannot be guessed, never 0. */
uint64_t vrrp_crypto_random(void);

/* Into `sealed`, which has room for VRRP_SEAL_BYTES more. Returns its length. */
size_t vrrp_crypto_encrypt(const struct vrrp_cluster_key *key,
                           const struct vrrp_crypto_endpoints *endpoints, const uint8_t *plain,
                           size_t plain_bytes, uint8_t *ciphertext);

/* The sealed bytes and the keys any of which may open them. */
struct vrrp_ciphertext {
    const uint8_t *bytes;
    size_t length_bytes;
    const struct vrrp_cluster_key *keys;
    size_t key_count;
};

/* Into `plain`, as long as `sealed`. Returns the length, or -EBADMSG. */
int vrrp_crypto_decrypt(const struct vrrp_ciphertext *ciphertext,
                        const struct vrrp_crypto_endpoints *endpoints, uint8_t *plain);

/* Overwrite it with zeros, which no compiler leaves out. */
void vrrp_crypto_wipe(void *secret, size_t length_bytes);

#endif
