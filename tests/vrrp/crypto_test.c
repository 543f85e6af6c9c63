/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that authentication fails for a wrong key, a flipped bit, and a reflected or forwarded
 * frame.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/crypto.h"

#define TEXT "what the nodes tell each other"

static const struct vrrp_cluster_key keys[2] = {{{1, 2, 3}}, {{4, 5, 6}}};
static const struct vrrp_crypto_endpoints route = {
    .from = {AF_INET, 32, {10, 0, 0, 1}},
    .to = {AF_INET, 32, {10, 0, 0, 2}},
};

static int decrypt(const uint8_t *encrypted, size_t length,
                   const struct vrrp_crypto_endpoints *claimed_route, size_t key_count)
{
    const struct vrrp_ciphertext input = {encrypted, length, keys, key_count};
    uint8_t plain[sizeof(TEXT) + VRRP_CRYPTO_OVERHEAD_BYTES];
    const int plain_bytes = vrrp_crypto_decrypt(&input, claimed_route, plain);

    if (plain_bytes >= 0)
        assert_string_equal((char *)plain, TEXT);
    return plain_bytes;
}

static void test_rejects_tampered_or_redirected_frames(void **state)
{
    uint8_t encrypted[sizeof(TEXT) + VRRP_CRYPTO_OVERHEAD_BYTES];
    const uint8_t text[] = TEXT;
    const struct vrrp_crypto_endpoints reflected = {route.to, route.from};
    struct vrrp_crypto_endpoints forwarded = route, other_sender = route;

    (void)state;
    forwarded.to.bytes[3] = 3;
    other_sender.from.bytes[3] = 3;
    assert_int_equal(vrrp_crypto_init(), 0);
    assert_int_equal(vrrp_crypto_encrypt(&keys[0], &route, text, sizeof(text), encrypted),
                     sizeof(encrypted));
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &route, 2), sizeof(text));
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &reflected, 2), -EBADMSG);
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &forwarded, 2), -EBADMSG);
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &other_sender, 2), -EBADMSG);
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &route, 0), -EBADMSG);
    for (size_t length = 0; length < sizeof(encrypted); length++)
        assert_int_equal(decrypt(encrypted, length, &route, 2), -EBADMSG);
    for (size_t i = 0; i < sizeof(encrypted); i++) {
        encrypted[i] ^= 0x10;
        assert_int_equal(decrypt(encrypted, sizeof(encrypted), &route, 2), -EBADMSG);
        encrypted[i] ^= 0x10;
    }
}

/* During key rotation, frames that use the second key are accepted too. */
static void test_accepts_second_key(void **state)
{
    uint8_t encrypted[sizeof(TEXT) + VRRP_CRYPTO_OVERHEAD_BYTES];
    const uint8_t text[] = TEXT;

    (void)state;
    vrrp_crypto_encrypt(&keys[1], &route, text, sizeof(text), encrypted);
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &route, 1), -EBADMSG);
    assert_int_equal(decrypt(encrypted, sizeof(encrypted), &route, 2), sizeof(text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rejects_tampered_or_redirected_frames),
        cmocka_unit_test(test_accepts_second_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
