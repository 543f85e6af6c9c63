/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/join_token.h"

#include <errno.h>

#include <sodium.h>

#include "base/integer.h"
#include "base/strbuf.h"

#define PREFIX         "regha1-" /* The digit is the format version. */
#define VERSION_SUFFIX ".2"
#define BASE64_DIGITS  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
#define BASE64_VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define CHECKSUM_BYTES 2

/* Byte offsets in a decoded token. The address has 4 or 16 bytes, and the checksum follows it. */
enum token_offset {
    OFFSET_PORT = ADMIN_JOIN_TOKEN_SECRET_BYTES,
    OFFSET_EXPIRY = OFFSET_PORT + 2,
    OFFSET_ADDRESS = OFFSET_EXPIRY + 4,
};

#define TOKEN_BYTES(address_bytes) (OFFSET_ADDRESS + (address_bytes) + CHECKSUM_BYTES)
#define TOKEN_BYTES_MAX            TOKEN_BYTES(ADDRESS_IPV6_BYTES)
#define HASH_BYTES                 32

static_assert(sizeof(PREFIX VERSION_SUFFIX) - 1 +
                      sodium_base64_ENCODED_LEN(TOKEN_BYTES_MAX, BASE64_VARIANT) <=
                  ADMIN_JOIN_TOKEN_TEXT_BYTES,
              "the longest token fits");
static_assert(JOIN_FRAME_ID_BYTES == HASH_BYTES && REQUEST_CRYPTO_KEY_BYTES == HASH_BYTES,
              "the ID and the key are one hash each");

/* Encodes all but the checksum and returns the length. */
static size_t encode_fields(const struct admin_join_token *token, uint8_t bytes[TOKEN_BYTES_MAX])
{
    memcpy(bytes, token->secret, sizeof(token->secret));
    integer_put_le(bytes + OFFSET_PORT, 2, token->port);
    integer_put_le(bytes + OFFSET_EXPIRY, 4, token->expires_at_s);
    memcpy(bytes + OFFSET_ADDRESS, token->server.bytes, address_size_bytes(&token->server));
    return OFFSET_ADDRESS + address_size_bytes(&token->server);
}

/* Computes BLAKE2b of `label`, keyed with the token. */
static void hash_token(const struct admin_join_token *token, const char *label,
                       uint8_t ret_hash[HASH_BYTES])
{
    uint8_t bytes[TOKEN_BYTES_MAX];
    const size_t length = encode_fields(token, bytes);

    (void)crypto_generichash(ret_hash, HASH_BYTES, (const uint8_t *)label, strlen(label), bytes,
                             length);
    sodium_memzero(bytes, sizeof(bytes));
}

static uint64_t compute_checksum(const struct admin_join_token *token)
{
    uint8_t hash[HASH_BYTES];

    hash_token(token, "regha join checksum", hash);
    return integer_get_le(hash, CHECKSUM_BYTES);
}

struct join_frame_id admin_join_token_derive_ticket_id(const struct admin_join_token *token)
{
    struct join_frame_id id = {{0}};

    hash_token(token, "regha join ticket", id.bytes);
    return id;
}

struct request_crypto_key admin_join_token_derive_key(const struct admin_join_token *token)
{
    struct request_crypto_key key = {{0}};

    hash_token(token, "regha join key", key.bytes);
    return key;
}

void admin_join_token_format(const struct admin_join_token *token,
                             char ret_text[ADMIN_JOIN_TOKEN_TEXT_BYTES])
{
    uint8_t bytes[TOKEN_BYTES_MAX];
    const size_t length = encode_fields(token, bytes), prefix_length = strlen(PREFIX);

    integer_put_le(bytes + length, CHECKSUM_BYTES, compute_checksum(token));
    memcpy(ret_text, PREFIX, sizeof(PREFIX));
    (void)sodium_bin2base64(ret_text + prefix_length, ADMIN_JOIN_TOKEN_TEXT_BYTES - prefix_length,
                            bytes, length + CHECKSUM_BYTES, BASE64_VARIANT);
    memcpy(ret_text + strlen(ret_text), VERSION_SUFFIX, sizeof(VERSION_SUFFIX));
    sodium_memzero(bytes, sizeof(bytes));
}

bool admin_join_token_has_prefix(const char *text)
{
    return string_has_prefix(text, PREFIX);
}

static bool decode_fields(const uint8_t *bytes, size_t length, struct admin_join_token *ret_token)
{
    if (length != TOKEN_BYTES(ADDRESS_IPV4_BYTES) && length != TOKEN_BYTES_MAX)
        return false;
    memcpy(ret_token->secret, bytes, sizeof(ret_token->secret));
    ret_token->port = (uint16_t)integer_get_le(bytes + OFFSET_PORT, 2);
    ret_token->expires_at_s = (uint32_t)integer_get_le(bytes + OFFSET_EXPIRY, 4);
    ret_token->server =
        address_from_bytes(length == TOKEN_BYTES_MAX ? AF_INET6 : AF_INET, bytes + OFFSET_ADDRESS);
    return integer_get_le(bytes + length - CHECKSUM_BYTES, CHECKSUM_BYTES) ==
           compute_checksum(ret_token);
}

int admin_join_token_parse(const char *text, struct admin_join_token *ret_token, struct err *err)
{
    uint8_t bytes[TOKEN_BYTES_MAX];
    size_t length;

    text = strstr(text, PREFIX);
    if (!text)
        return err_set(err, EINVAL, "the input is not a join token, which starts with " PREFIX);
    text += strlen(PREFIX);
    const char *end = text + strspn(text, BASE64_DIGITS);
    const bool is_valid = string_has_prefix(end, VERSION_SUFFIX) &&
                          sodium_base642bin(bytes, sizeof(bytes), text, (size_t)(end - text), NULL,
                                            &length, NULL, BASE64_VARIANT) == 0 &&
                          decode_fields(bytes, length, ret_token);
    sodium_memzero(bytes, sizeof(bytes));
    return is_valid ? 0 : err_set(err, EINVAL, "the join token is incomplete or mistyped");
}
