/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that bundles have one canonical encoding, and that any other encoding is rejected. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/bundle.h"
#include "base/digest.h"
#include "base/macro.h"

#define ITEM(kind, name, data)                                                                     \
    {                                                                                              \
        kind, name, data, sizeof(data) - 1                                                         \
    }

static const struct bundle_item items[] = {
    ITEM(BUNDLE_ITEM_CONFIG_FILE, "", "version: 0.1\n\0x"),
    ITEM(BUNDLE_ITEM_FILE, "/etc/htpasswd", "user:hash"),
    ITEM(BUNDLE_ITEM_MISSING_FILE, "/etc/none", ""),
    ITEM(BUNDLE_ITEM_DIRECTORY, "/etc/registry", ""),
    ITEM(BUNDLE_ITEM_ARGUMENT, "", "/usr/bin/registry"),
    ITEM(BUNDLE_ITEM_ARGUMENT, "", "serve"),
    ITEM(BUNDLE_ITEM_ARGUMENT, "", ""),
    ITEM(BUNDLE_ITEM_ARGUMENT, "", "{bundle}/registry.yml"),
    ITEM(BUNDLE_ITEM_ENV_VARIABLE, "A", "1"),
    ITEM(BUNDLE_ITEM_ENV_VARIABLE, "REGISTRY_HTTP_SECRET", ""),
};

#define COUNT ARRAY_SIZE(items)

static struct bundle sample_bundle(void)
{
    struct bundle bundle = {.count = 0};

    for (size_t i = 0; i < COUNT; i++)
        assert_true(bundle_add(&bundle, &items[i]));
    return bundle;
}

static size_t encode(const struct bundle *bundle, uint8_t *bytes, size_t size_bytes)
{
    const int64_t length = bundle_encode(bundle, bytes, size_bytes);

    assert_true(length > 0);
    assert_int_equal(length, bundle_get_encoded_size(bundle));
    return (size_t)length;
}

static void test_round_trip(void **state)
{
    const struct bundle bundle = sample_bundle();
    uint8_t bytes[1024], reencoded[1024];
    struct bundle decoded;

    (void)state;
    const size_t length = encode(&bundle, bytes, sizeof(bytes));
    assert_int_equal(bundle_decode(bytes, length, &decoded), 0);
    assert_int_equal(decoded.count, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(decoded.items[i].kind, items[i].kind);
        assert_string_equal(decoded.items[i].name, items[i].name);
        assert_int_equal(decoded.items[i].data_bytes, items[i].data_bytes);
        assert_memory_equal(decoded.items[i].data, items[i].data, items[i].data_bytes);
        assert_int_equal(decoded.items[i].data[items[i].data_bytes], '\0');
    }
    assert_int_equal(encode(&decoded, reencoded, sizeof(reencoded)), length);
    assert_memory_equal(reencoded, bytes, length);
    assert_int_equal(bundle_get_config_file(&decoded)->data_bytes, items[0].data_bytes);
    for (size_t size = 0; size < length; size++)
        assert_int_equal(bundle_encode(&bundle, reencoded, size), -EMSGSIZE);
}

/* Nodes may collect their files and settings in a different order. */
static void test_sorting_makes_encoding_canonical(void **state)
{
    static const size_t order[COUNT] = {9, 3, 4, 2, 5, 0, 6, 1, 7, 8};
    const struct bundle bundle = sample_bundle();
    struct bundle other = {.count = 0};
    uint8_t bytes[1024], reencoded[1024];

    (void)state;
    for (size_t i = 0; i < COUNT; i++)
        assert_true(bundle_add(&other, &items[order[i]]));
    assert_int_equal(bundle_encode(&other, reencoded, sizeof(reencoded)), -EINVAL);
    bundle_sort(&other);
    const size_t length = encode(&bundle, bytes, sizeof(bytes));
    assert_int_equal(encode(&other, reencoded, sizeof(reencoded)), length);
    assert_memory_equal(reencoded, bytes, length);
}

static void test_rejects_non_canonical_items(void **state)
{
    static const struct {
        const char *description;
        size_t position;
        struct bundle_item item;
    } rows[] = {
        {"a configuration comes first", 0, ITEM(BUNDLE_ITEM_FILE, "/a", "")},
        {"and has no name", 0, ITEM(BUNDLE_ITEM_CONFIG_FILE, "/a", "")},
        {"there is one of it", 1, ITEM(BUNDLE_ITEM_CONFIG_FILE, "", "")},
        {"a path is absolute", 1, ITEM(BUNDLE_ITEM_FILE, "etc/htpasswd", "")},
        {"files are in order", 1, ITEM(BUNDLE_ITEM_FILE, "/var", "")},
        {"each is there once", 1, ITEM(BUNDLE_ITEM_FILE, "/etc/none", "")},
        {"what is absent has no content", 2, ITEM(BUNDLE_ITEM_MISSING_FILE, "/etc/none", "x")},
        {"nor has a folder", 3, ITEM(BUNDLE_ITEM_DIRECTORY, "/etc/registry", "x")},
        {"an argument has no name", 4, ITEM(BUNDLE_ITEM_ARGUMENT, "a", "b")},
        {"and no NUL", 4, ITEM(BUNDLE_ITEM_ARGUMENT, "", "a\0b")},
        {"a variable has a name", 8, ITEM(BUNDLE_ITEM_ENV_VARIABLE, "", "b")},
        {"without =", 8, ITEM(BUNDLE_ITEM_ENV_VARIABLE, "A=B", "b")},
        {"and no NUL in its value", 8, ITEM(BUNDLE_ITEM_ENV_VARIABLE, "A", "a\0b")},
        {"variables are in order", 8, ITEM(BUNDLE_ITEM_ENV_VARIABLE, "S", "")},
        {"each is there once, too", 8, ITEM(BUNDLE_ITEM_ENV_VARIABLE, "REGISTRY_HTTP_SECRET", "")},
        {"a kind that there is not", 9, {(enum bundle_item_kind)7, "Z", "", 0}},
    };
    uint8_t bytes[1024];

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct bundle bundle = sample_bundle();

        bundle.items[rows[i].position] = rows[i].item;
        if (bundle_encode(&bundle, bytes, sizeof(bytes)) != -EINVAL)
            fail_msg("%s", rows[i].description);
    }
    const struct bundle config_only = {.count = 1,
                                       .items = {ITEM(BUNDLE_ITEM_CONFIG_FILE, "", "")}};
    assert_false(bundle_is_canonical(&config_only));
}

static void test_rejects_corrupt_encoding(void **state)
{
    const struct bundle bundle = sample_bundle();
    uint8_t bytes[1024];
    struct bundle decoded;

    (void)state;
    const size_t length = encode(&bundle, bytes, sizeof(bytes));
    for (size_t truncated_bytes = 0; truncated_bytes < length; truncated_bytes++) {
        /* Exact size, so that ASan detects over-reads. */
        uint8_t *part = malloc(truncated_bytes > 0 ? truncated_bytes : 1);
        assert_non_null(part);
        memcpy(part, bytes, truncated_bytes);
        assert_int_equal(bundle_decode(part, truncated_bytes, &decoded), -EPROTO);
        assert_int_equal(decoded.count, 0);
        free(part);
    }
    bytes[length] = 0;
    assert_int_equal(bundle_decode(bytes, length + 1, &decoded), -EPROTO);
    for (size_t i = 0; i < 7; i++) { /* Corrupt the magic, version and count. */
        bytes[i] ^= 1;
        assert_int_equal(bundle_decode(bytes, length, &decoded), -EPROTO);
        bytes[i] ^= 1;
    }
    assert_int_equal(bundle_decode(bytes, length, &decoded), 0);
}

static void test_add_fails_when_full(void **state)
{
    struct bundle bundle = {.count = BUNDLE_ITEMS_MAX};

    (void)state;
    assert_false(bundle_add(&bundle, &items[0]));
}

static void test_digest_is_sha256_hex(void **state)
{
    char text[DIGEST_TEXT_BYTES];

    (void)state;
    digest_compute("abc", 3, text); /* Test vector from FIPS 180-2, appendix B.1. */
    assert_string_equal(text, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_true(digest_is_valid(text));
    text[3] = 'G';
    assert_false(digest_is_valid(text));
    assert_false(digest_is_valid("ba7816"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_sorting_makes_encoding_canonical),
        cmocka_unit_test(test_rejects_non_canonical_items),
        cmocka_unit_test(test_rejects_corrupt_encoding),
        cmocka_unit_test(test_add_fails_when_full),
        cmocka_unit_test(test_digest_is_sha256_hex),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
