/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/issuer/forwarded.h"

static void test_only_trusted_proxies_name_the_client(void **unused)
{
    static const struct {
        const char *peer, *header, *client;
    } cases[] = {
        {"192.0.2.9", "192.0.2.1", "192.0.2.9"},
        {"10.0.0.1", "192.0.2.1", "192.0.2.1"},
        {"10.0.0.1", "192.0.2.2, 192.0.2.1", "192.0.2.1"},
        {"10.0.0.1", "192.0.2.2,\t192.0.2.1 ,10.0.0.2", "192.0.2.1"},
        {"10.0.0.1", "2001:db8::1", "2001:db8::1"},
        {"10.0.0.1", "::ffff:192.0.2.1", "192.0.2.1"},
        {"10.0.0.1", "", "10.0.0.1"},
        {"10.0.0.1", " ,10.0.0.2", "10.0.0.2"},
        {"10.0.0.1", "192.0.2.1, unknown", "10.0.0.1"},
        {"10.0.0.1", "192.0.2.1/24", "10.0.0.1"},
        {"10.0.0.1", "127.0.0.1", "10.0.0.1"},
    };
    struct issuer_desired_state settings = {.trusted_proxy_count = 1};
    char text[ADDRESS_TEXT_BYTES];
    struct address peer;

    (void)unused;
    assert_int_equal(address_parse("10.0.0.0/30", &settings.trusted_proxies[0]), 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(address_parse(cases[i].peer, &peer), 0);
        const struct address client =
            issuer_forwarded_find_client(&settings, peer, cases[i].header);
        assert_string_equal(address_format(&client, text), cases[i].client);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_trusted_proxies_name_the_client),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
