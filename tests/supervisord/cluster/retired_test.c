/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the record of former keys and removed nodes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "supervisord/cluster/retired.h"

static bool rotate(struct retired *retired, unsigned from, unsigned to)
{
    char old[80], new[80];

    snprintf(old, sizeof(old), "%064x\n", from);
    snprintf(new, sizeof(new), "%064X", to);
    return retired_update_keys(retired, old, new);
}

static void reload(struct retired *retired)
{
    char text[RETIRED_TEXT_BYTES];

    retired_format(retired, text);
    retired_parse(text, retired);
}

static void remembers_removed_node_until_it_is_added_again(void **state)
{
    struct settings_node nodes[] = {{.name = "n1"}, {.name = "second node"}};
    const struct settings one = {.nodes = nodes, .node_count = 1},
                          two = {.nodes = nodes, .node_count = 2};
    struct retired retired = {0};

    (void)state;
    assert_int_equal(address_parse("2001:db8::1", &nodes[0].address), 0);
    assert_int_equal(address_parse("2001:db8::2", &nodes[1].address), 0);
    assert_false(retired_update_nodes(&retired, &one, &two));
    assert_true(retired_update_nodes(&retired, &two, &one));
    reload(&retired);
    assert_null(retired_find_node(&retired, &nodes[0].address));
    assert_string_equal(retired_find_node(&retired, &nodes[1].address)->name, "second node");
    assert_true(retired.nodes[0].has_current_key);
    assert_true(rotate(&retired, 1, 2));
    reload(&retired);
    assert_false(retired.nodes[0].has_current_key);
    assert_false(retired_update_nodes(&retired, &one, &one));
    assert_true(retired_update_nodes(&retired, &one, &two));
    assert_int_equal(retired.node_count, 0);
}

static void keeps_subkeys_of_the_newest_retired_keys(void **state)
{
    struct retired retired = {0};
    const uint8_t oldest_key[REQUEST_CRYPTO_KEY_BYTES] = {[REQUEST_CRYPTO_KEY_BYTES - 1] = 3};
    const struct request_crypto_key subkey = request_crypto_derive_subkey(oldest_key);

    (void)state;
    assert_false(rotate(&retired, 0xab, 0xab));
    assert_false(retired_update_keys(&retired, "none", "12"));
    for (unsigned i = 0; i < RETIRED_KEYS_MAX + 3; i++)
        assert_true(rotate(&retired, i, i + 1));
    reload(&retired);
    assert_int_equal(retired.key_count, RETIRED_KEYS_MAX);
    assert_memory_equal(&retired.keys[0], &subkey, sizeof(subkey));
}

static void skips_unknown_and_incomplete_lines(void **state)
{
    struct retired retired;

    (void)state;
    retired_parse("\nlater 1\nkey 12\nnode 192.0.2.1\nold-key n1\nnode x old-key n2\n"
                  "node 192.0.2.3 old-key n3",
                  &retired);
    assert_int_equal(retired.key_count, 0);
    assert_int_equal(retired.node_count, 1);
    assert_string_equal(retired.nodes[0].name, "n3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(remembers_removed_node_until_it_is_added_again),
        cmocka_unit_test(keeps_subkeys_of_the_newest_retired_keys),
        cmocka_unit_test(skips_unknown_and_incomplete_lines),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
