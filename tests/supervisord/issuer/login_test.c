/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the limits of failed logins, and the order in which passwords are hashed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "base/macro.h"
#include "supervisord/issuer/login.h"

/* The password of both hashes is "secret". Only the second one needs a child process. */
#define CHEAP "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"
#define SLOW  "$2b$05$hdK.BA1ZLbXPjtOrfX0EJ.NbRZipZad359KMcy0odtfgDVSTq58Oy"
/* From openssl passwd -apr1, for "secret" and for 100 times "x". */
#define APR1      "$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0"
#define LONG_APR1 "$apr1$ab$fJbkU2xnhI6N1bBb8S9kI1"
#define USERS                                                                                      \
    "alice:" CHEAP "\nbob:" CHEAP "\ncarol:" SLOW "\nold:" APR1 "\nadopted:{ADOPTED}" APR1         \
    "\nlong:pull:a:{ADOPTED}" LONG_APR1 "\nplain:{ADOPTED}secret\ndes:{ADOPTED}abNANd1rDfiNc"      \
    "\nsha:{ADOPTED}{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=\n"

static struct issuer_logins *logins;
static struct loop *loop;
static struct monotime now;
static size_t pending_count;

static int set_up(void **state)
{
    struct err err;

    (void)state;
    logins = calloc(1, sizeof(*logins));
    assert_non_null(logins);
    assert_int_equal(loop_new(NS_PER_S, &loop, &err), 0);
    issuer_login_init(logins, loop);
    memset(logins->key, 0, sizeof(logins->key)); /* A random key could make two buckets collide. */
    now = monotime_now();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    issuer_login_fini(logins);
    loop_free(loop);
    free(logins);
    return 0;
}

static void count_done(void *owner)
{
    (void)owner;
    if (--pending_count == 0)
        loop_stop(loop, 0);
}

static struct issuer_login make_login(const char *address, const char *name, const char *password)
{
    struct issuer_login login = {.on_done = count_done};

    assert_int_equal(address_parse(address, &login.address), 0);
    snprintf(login.name, sizeof(login.name), "%s", name);
    snprintf(login.password, sizeof(login.password), "%s", password);
    return login;
}

static enum issuer_login_result check(const char *address, const char *name, const char *password)
{
    struct issuer_login login = make_login(address, name, password);

    issuer_login_check(logins, &login, USERS, now);
    if (login.result == ISSUER_LOGIN_PENDING) {
        pending_count = 1;
        loop_run(loop);
    }
    return login.result;
}

static const char *new_guess(void)
{
    static char text[32];
    static unsigned count;

    snprintf(text, sizeof(text), "guess%u", count++);
    return text;
}

static void test_only_the_right_password_of_a_known_user_is_accepted(void **state)
{
    (void)state;
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    assert_int_equal(check("192.0.2.1", "carol", "secret"), ISSUER_LOGIN_ACCEPTED);
    assert_int_equal(check("192.0.2.1", "alice", ""), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "carol", "Secret"), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "nobody", "secret"), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "old", "secret"), ISSUER_LOGIN_REJECTED);
}

static void test_only_marked_apr1_hashes_are_accepted(void **state)
{
    static const char *const rejected_names[] = {"old", "plain", "des", "sha"};
    struct issuer_login unknown = make_login("192.0.2.1", "nobody", "secret");
    char password[101] = "";

    (void)state;
    assert_int_equal(check("192.0.2.1", "adopted", "secret"), ISSUER_LOGIN_ACCEPTED);
    assert_int_equal(check("192.0.2.1", "adopted", "secre"), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "adopted", APR1), ISSUER_LOGIN_REJECTED);
    for (size_t i = 0; i < ARRAY_SIZE(rejected_names); i++)
        assert_int_equal(check("192.0.2.1", rejected_names[i], "secret"), ISSUER_LOGIN_REJECTED);
    memset(password, 'x', sizeof(password) - 1);
    assert_int_equal(check("192.0.2.1", "long", password), ISSUER_LOGIN_ACCEPTED);
    assert_int_equal(check("192.0.2.1", "long", password + 1), ISSUER_LOGIN_REJECTED);
    issuer_login_check(logins, &unknown, "adopted:{ADOPTED}" APR1, now);
    assert_int_equal(unknown.result, ISSUER_LOGIN_REJECTED);
}

static void test_failed_apr1_logins_are_limited(void **state)
{
    (void)state;
    for (int i = 0; i < 10; i++)
        assert_int_equal(check("192.0.2.1", "adopted", new_guess()), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "adopted", "secret"), ISSUER_LOGIN_LIMITED);
}

static void test_cache_ends_with_the_users_line(void **state)
{
    struct issuer_login login = make_login("192.0.2.1", "carol", "secret");

    (void)state;
    assert_int_equal(check("192.0.2.2", "carol", "secret"), ISSUER_LOGIN_ACCEPTED);
    issuer_login_check(logins, &login, USERS, now);
    assert_int_equal(login.result, ISSUER_LOGIN_ACCEPTED);
    issuer_login_check(logins, &login, "alice:" CHEAP, now);
    assert_int_equal(login.result, ISSUER_LOGIN_REJECTED);
}

static void test_failures_limit_one_user_at_one_address(void **state)
{
    (void)state;
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (int i = 0; i < 10; i++)
        assert_int_equal(check("192.0.2.1", "alice", new_guess()), ISSUER_LOGIN_REJECTED);
    for (int i = 0; i < 100; i++)
        assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_LIMITED);
    assert_int_equal(check("192.0.2.1", "bob", "secret"), ISSUER_LOGIN_ACCEPTED);
    assert_int_equal(check("192.0.2.2", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    now = monotime_add(now, ISSUER_LOGIN_RETRY_AFTER_S * NS_PER_S);
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
}

static void test_limited_address_cannot_guess_from_the_cache(void **state)
{
    char name[16];

    (void)state;
    assert_int_equal(check("192.0.2.2", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (int i = 0; i < 30; i++) {
        snprintf(name, sizeof(name), "user%d", i);
        assert_int_equal(check("192.0.2.1", name, new_guess()), ISSUER_LOGIN_REJECTED);
    }
    assert_int_equal(check("192.0.2.1", "bob", "secret"), ISSUER_LOGIN_LIMITED);
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (int i = 0; i < 10; i++)
        assert_int_equal(check("192.0.2.1", "alice", new_guess()), ISSUER_LOGIN_LIMITED);
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_LIMITED);
}

static void test_repeated_password_counts_once(void **state)
{
    (void)state;
    assert_int_equal(check("192.0.2.1", "alice", "former"), ISSUER_LOGIN_REJECTED);
    for (int i = 0; i < 200; i++)
        assert_int_equal(check("192.0.2.1", "alice", "former"), ISSUER_LOGIN_REPEATED);
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (int i = 0; i < 9; i++)
        assert_int_equal(check("192.0.2.1", "alice", new_guess()), ISSUER_LOGIN_REJECTED);
    assert_int_equal(check("192.0.2.1", "alice", new_guess()), ISSUER_LOGIN_LIMITED);
    assert_int_equal(check("192.0.2.1", "alice", "former"), ISSUER_LOGIN_LIMITED);
}

static void test_repeated_password_counts_once_at_a_limited_address(void **state)
{
    (void)state;
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (int i = 0; i < 30; i++)
        assert_int_equal(check("192.0.2.1", new_guess(), "x"), ISSUER_LOGIN_REJECTED);
    for (int i = 0; i < 200; i++)
        assert_int_equal(check("192.0.2.1", "alice", "former"), ISSUER_LOGIN_LIMITED);
    assert_int_equal(check("192.0.2.1", "alice", "secret"), ISSUER_LOGIN_ACCEPTED);
}

static void test_burst_of_guesses_cannot_use_the_cache(void **state)
{
    static struct issuer_login burst[20];
    struct issuer_login *last = &burst[ARRAY_SIZE(burst) - 1];

    (void)state;
    assert_int_equal(check("192.0.2.2", "carol", "secret"), ISSUER_LOGIN_ACCEPTED);
    for (struct issuer_login *login = burst; login <= last; login++) {
        *login = make_login("192.0.2.1", "carol", login == last ? "secret" : new_guess());
        issuer_login_check(logins, login, USERS, now);
    }
    assert_int_equal(last->result, ISSUER_LOGIN_PENDING);
    assert_int_equal(check("192.0.2.2", "carol", "secret"), ISSUER_LOGIN_ACCEPTED);
    pending_count = ARRAY_SIZE(burst);
    loop_run(loop);
    issuer_login_check(logins, last, USERS, now);
    /* On a busy machine, the wait in the queue can end first. */
    assert_true(last->result == ISSUER_LOGIN_LIMITED || last->result == ISSUER_LOGIN_UNAVAILABLE);
}

static void test_rejection_ends_when_the_user_is_added(void **state)
{
    struct issuer_login login = make_login("192.0.2.1", "dave", "secret");

    (void)state;
    assert_int_equal(check("192.0.2.1", "dave", "secret"), ISSUER_LOGIN_REJECTED);
    issuer_login_check(logins, &login, USERS "dave:" CHEAP, now);
    assert_int_equal(login.result, ISSUER_LOGIN_ACCEPTED);
}

static void test_cache_evicts_only_unused_digests(void **state)
{
    const struct issuer_digest used = {{7, 1}}, unused = {{7, 2}};

    (void)state;
    issuer_digest_cache_add(&logins->rejected, &used);
    issuer_digest_cache_add(&logins->rejected, &unused);
    for (uint8_t i = 0; i < 2 * ISSUER_DIGEST_CACHE_ROW_ENTRIES; i++) {
        issuer_digest_cache_add(&logins->rejected, &(struct issuer_digest){{7, 3, i}});
        assert_true(issuer_digest_cache_look_up(&logins->rejected, &used));
    }
    assert_false(issuer_digest_cache_look_up(&logins->rejected, &unused));
}

static void test_valid_login_does_not_wait_behind_guesses(void **state)
{
    static struct issuer_login guesses[40];
    char text[32];

    (void)state;
    const struct monotime started_at = now;
    now = monotime_add(now, 50 * NS_PER_S); /* The failures stay recent on a slow machine. */
    for (size_t i = 0; i < ARRAY_SIZE(guesses); i++) {
        snprintf(text, sizeof(text), "192.0.2.%zu", i + 10);
        assert_int_equal(check(text, "alice", new_guess()), ISSUER_LOGIN_REJECTED);
        guesses[i] = make_login(text, "carol", new_guess());
        issuer_login_check(logins, &guesses[i], USERS, started_at);
    }
    struct issuer_login valid = make_login("192.0.2.1", "carol", "secret");
    issuer_login_check(logins, &valid, USERS, started_at);
    pending_count = 1;
    loop_run(loop);
    assert_true(valid.result == ISSUER_LOGIN_ACCEPTED ||
                strcmp(logins->workers[1].login.password, "secret") == 0);
    issuer_login_release_pending(logins);
    assert_int_equal(guesses[ARRAY_SIZE(guesses) - 1].result, ISSUER_LOGIN_UNCHECKED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_only_the_right_password_of_a_known_user_is_accepted,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_only_marked_apr1_hashes_are_accepted, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_failed_apr1_logins_are_limited, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_cache_ends_with_the_users_line, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failures_limit_one_user_at_one_address, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_limited_address_cannot_guess_from_the_cache, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_repeated_password_counts_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_repeated_password_counts_once_at_a_limited_address,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_rejection_ends_when_the_user_is_added, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_cache_evicts_only_unused_digests, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_burst_of_guesses_cannot_use_the_cache, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_valid_login_does_not_wait_behind_guesses, set_up,
                                        tear_down),
    };

    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
