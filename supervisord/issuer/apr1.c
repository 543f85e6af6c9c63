/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Unlike EVP_md5(), the low-level functions cannot fail, and also work with the FIPS provider. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "supervisord/issuer/apr1.h"

#include <stdint.h>
#include <string.h>

#include <openssl/md5.h>
#include <sodium.h>

#include "base/macro.h"
#include "base/text/htpasswd.h"

#define ROUNDS 1000

struct input {
    const char *password, *salt;
    size_t password_length, salt_length;
};

static void add_password(MD5_CTX *md5, const struct input *input)
{
    MD5_Update(md5, input->password, input->password_length);
}

static void add_salt(MD5_CTX *md5, const struct input *input)
{
    MD5_Update(md5, input->salt, input->salt_length);
}

static void compute_first_digest(MD5_CTX *md5, const struct input *input,
                                 uint8_t digest[MD5_DIGEST_LENGTH])
{
    MD5_Init(md5);
    add_password(md5, input);
    add_salt(md5, input);
    add_password(md5, input);
    MD5_Final(digest, md5);

    MD5_Init(md5);
    add_password(md5, input);
    MD5_Update(md5, HTPASSWD_APR1_PREFIX, strlen(HTPASSWD_APR1_PREFIX));
    add_salt(md5, input);
    for (size_t offset = 0; offset < input->password_length; offset += MD5_DIGEST_LENGTH)
        MD5_Update(md5, digest, MIN(input->password_length - offset, MD5_DIGEST_LENGTH));
    for (size_t bits = input->password_length; bits > 0; bits >>= 1)
        MD5_Update(md5, bits & 1 ? "" : input->password, 1);
    MD5_Final(digest, md5);
}

static void compute_round(MD5_CTX *md5, const struct input *input, unsigned round,
                          uint8_t digest[MD5_DIGEST_LENGTH])
{
    const bool is_odd = round % 2 != 0;

    MD5_Init(md5);
    if (is_odd)
        add_password(md5, input);
    else
        MD5_Update(md5, digest, MD5_DIGEST_LENGTH);
    if (round % 3 != 0)
        add_salt(md5, input);
    if (round % 7 != 0)
        add_password(md5, input);
    if (is_odd)
        MD5_Update(md5, digest, MD5_DIGEST_LENGTH);
    else
        add_password(md5, input);
    MD5_Final(digest, md5);
}

/* Writes the bytes in the scheme's order, six bits at a time, beginning with the lowest bit. */
static void encode(const uint8_t digest[MD5_DIGEST_LENGTH], char text[HTPASSWD_APR1_DIGEST_LENGTH])
{
    static const char alphabet[] =
        "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    static const uint8_t order[] = {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11};
    unsigned bits = 0, bit_count = 0;

    for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
        bits |= (unsigned)digest[order[i]] << bit_count;
        for (bit_count += 8; bit_count >= 6; bit_count -= 6, bits >>= 6)
            *text++ = alphabet[bits & 0x3f];
    }
    *text = alphabet[bits];
}

bool issuer_apr1_matches(const char *password, const char *hash)
{
    const size_t hash_length = strlen(hash);
    MD5_CTX md5;
    uint8_t digest[MD5_DIGEST_LENGTH];
    char encoded[HTPASSWD_APR1_DIGEST_LENGTH];

    if (!htpasswd_is_apr1(hash, hash_length))
        return false;

    const char *salt = hash + strlen(HTPASSWD_APR1_PREFIX);
    const struct input input = {
        .password = password,
        .password_length = strlen(password),
        .salt = salt,
        .salt_length = strcspn(salt, "$"),
    };

    compute_first_digest(&md5, &input, digest);
    for (unsigned round = 0; round < ROUNDS; round++)
        compute_round(&md5, &input, round, digest);
    encode(digest, encoded);
    sodium_memzero(&md5, sizeof(md5));
    return sodium_memcmp(encoded, hash + hash_length - sizeof(encoded), sizeof(encoded)) == 0;
}
