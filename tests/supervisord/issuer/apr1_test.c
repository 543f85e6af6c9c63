/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the apr1 scheme against hashes of "openssl passwd -apr1". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/issuer/apr1.h"

static const struct {
    const char *password, *hash;
} vectors[] = {
    {"", "$apr1$ab$S8K6Sgp3W8c9Jb6LxgywZ."},
    {"p", "$apr1$a+=_-b/.$RwMZqg.3je5pBLX7WlNSI0"},
    {"secret", "$apr1$$g/UEjvgvl9nWOQl6rNKvZ."},
    {"0123456789abcdef", "$apr1$Zr3kQ9xa$JKvlmDD/R8mBUMO7wRC4V."},
    {"0123456789abcdefg", "$apr1$Zr3kQ9xa$.7tK82lC5xRo.EarmpRSi."},
    {"p\xc3\xa4ssw\xc3\xb6rd", "$apr1$x$Kzn.cSDdCrYQZfFg5UXZM."},
};

static void test_hash_matches_only_its_own_password(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(vectors); i++)
        for (size_t k = 0; k < ARRAY_SIZE(vectors); k++)
            assert_int_equal(issuer_apr1_matches(vectors[i].password, vectors[k].hash), i == k);
}

static void test_all_bytes_of_the_longest_password_count(void **unused)
{
    const char *hash = "$apr1$long$LHrfIv2jOUediXhP9cd3O/";
    char password[256] = "";

    (void)unused;
    memset(password, 'y', sizeof(password) - 1);
    assert_true(issuer_apr1_matches(password, hash));
    password[sizeof(password) - 2] = 'z';
    assert_false(issuer_apr1_matches(password, hash));
}

static void test_damaged_hash_matches_nothing(void **unused)
{
    static const char *const hashes[] = {
        "",
        "$apr1$",
        "$apr1$ab$",
        "$apr1$ab$S8K6Sgp3W8c9Jb6LxgywZ",
        "$apr1$ab$S8K6Sgp3W8c9Jb6LxgywZ/",
        "$apr1$ab$S8K6Sgp3W8c9Jb6LxgywZ..",
        "$1$ab$S8K6Sgp3W8c9Jb6LxgywZ.",
    };

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(hashes); i++)
        assert_false(issuer_apr1_matches("", hashes[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hash_matches_only_its_own_password),
        cmocka_unit_test(test_all_bytes_of_the_longest_password_count),
        cmocka_unit_test(test_damaged_hash_matches_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
