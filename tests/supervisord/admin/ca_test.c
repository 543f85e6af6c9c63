/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the own CA over its lifetime, with OpenSSL's verifier as the client. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <openssl/x509v3.h>

#include "base/macro.h"
#include "supervisord/tools/admin/tls/ca.h"

#define START ((time_t)1700000000)
#define DAY   ((time_t)24 * 3600)

static struct admin_pem_pair ca, server;
static struct err err;

static int free_pairs(void **state)
{
    (void)state;
    admin_pem_free_pair(&ca);
    admin_pem_free_pair(&server);
    return 0;
}

/* `dns_name` may be NULL. */
static int renew_if_due(time_t now, const char *vip, const char *dns_name)
{
    struct admin_ca_names names = {.count = 0};
    const struct admin_ca_request request = {.names = &names, .now = now, .only_if_due = true};

    assert_int_equal(admin_ca_add_name(&names, vip, &err), 0);
    if (dns_name)
        assert_int_equal(admin_ca_add_name(&names, dns_name, &err), 0);
    return admin_ca_renew(&ca, &server, &request, &err);
}

/* Verifies the server as a client that trusts the first certificate in `trusted`. */
static bool client_accepts(const char *trusted, const char *host, time_t now)
{
    struct admin_pem_objects anchors = {.key = NULL}, chain = {.key = NULL};
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();

    assert_int_equal(admin_pem_decode(trusted, strlen(trusted), &anchors, &err), 0);
    assert_int_equal(admin_pem_decode_pair(server.certificate, server.key, &chain, &err), 0);
    assert_true(X509_STORE_add_cert(store, anchors.certificates[0]));
    assert_true(X509_STORE_CTX_init(context, store, chain.certificates[0], NULL));
    X509_VERIFY_PARAM *params = X509_STORE_CTX_get0_param(context);
    X509_VERIFY_PARAM_set_time(params, now);
    X509_VERIFY_PARAM_set_purpose(params, X509_PURPOSE_SSL_SERVER);
    X509_VERIFY_PARAM_set_flags(params, X509_V_FLAG_X509_STRICT);
    if (!X509_VERIFY_PARAM_set1_ip_asc(params, host))
        X509_VERIFY_PARAM_set1_host(params, host, 0);
    const bool is_accepted = X509_verify_cert(context) == 1;
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    admin_pem_free_objects(&anchors);
    admin_pem_free_objects(&chain);
    return is_accepted;
}

static void test_renews_after_two_thirds_of_the_lifetime(void **state)
{
    (void)state;
    assert_int_equal(renew_if_due(START, "10.0.0.100", "Registry.Example."), 1);
    assert_true(admin_ca_is_issuer(&ca, &server));
    assert_true(client_accepts(ca.certificate, "10.0.0.100", START - 3600));
    assert_false(client_accepts(ca.certificate, "10.0.0.101", START));
    assert_int_equal(renew_if_due(START + 240 * DAY, "10.0.0.100", NULL), 0);
    assert_int_equal(renew_if_due(START + 245 * DAY, "10.0.0.100", NULL), 1);
    assert_true(client_accepts(ca.certificate, "registry.example", START + 600 * DAY));
}

static void test_follows_a_changed_vip(void **state)
{
    struct admin_ca_names permitted = {.count = 0};

    (void)state;
    assert_int_equal(admin_ca_add_name(&permitted, "10.0.0.100", &err), 0);
    assert_int_equal(admin_ca_add_name(&permitted, "fd00::100", &err), 0);
    assert_int_equal(admin_ca_add_name(&permitted, "registry.example", &err), 0);
    assert_int_equal(admin_ca_create(&ca, &permitted, START, &err), 0);
    assert_int_equal(renew_if_due(START, "10.0.0.100", "registry.example"), 1);
    assert_int_equal(renew_if_due(START, "FD00:0::100/64", NULL), 1);
    assert_int_equal(renew_if_due(START, "fd00::100", NULL), 0);
    assert_true(client_accepts(ca.certificate, "fd00::100", START));
    assert_true(client_accepts(ca.certificate, "registry.example", START));
    assert_false(client_accepts(ca.certificate, "10.0.0.100", START));
}

static void test_old_and_new_ca_certificate_overlap(void **state)
{
    const time_t late = START + 2925 * DAY;

    (void)state;
    assert_int_equal(renew_if_due(START, "10.0.0.100", NULL), 1);
    char *first = strdup(ca.certificate);
    assert_int_equal(renew_if_due(late - 10 * DAY, "10.0.0.100", NULL), 1);
    assert_string_equal(ca.certificate, first);
    assert_int_equal(renew_if_due(late, "10.0.0.100", NULL), 1);
    assert_true(strstr(ca.certificate, first) > ca.certificate);
    assert_true(client_accepts(ca.certificate, "10.0.0.100", late));
    assert_int_equal(renew_if_due(START + 3600 * DAY, "10.0.0.100", NULL), 1);
    assert_true(client_accepts(first, "10.0.0.100", START + 3600 * DAY));
    assert_false(client_accepts(first, "10.0.0.100", START + 3700 * DAY));
    assert_true(client_accepts(ca.certificate, "10.0.0.100", START + 3700 * DAY));
    free(first);
}

static void test_never_replaces_a_ca_whose_key_is_missing(void **state)
{
    (void)state;
    assert_int_equal(renew_if_due(START, "10.0.0.100", NULL), 1);
    free(ca.key);
    ca.key = NULL;
    assert_int_equal(renew_if_due(START + 300 * DAY, "10.0.0.100", NULL), -ENOKEY);
    assert_true(admin_ca_is_issuer(&ca, &server));
}

static void test_rejects_what_is_not_a_name(void **state)
{
    static const char *const bad[] = {"",
                                      "a..b",
                                      "-a.example",
                                      "a.example:5000",
                                      "https://a",
                                      "a,IP:1.2.3.4",
                                      "10.0.0.300",
                                      "a.*.example",
                                      "b\xc3\xbcro",
                                      "a b"};
    struct admin_ca_names names = {.count = 0};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_int_equal(admin_ca_add_name(&names, bad[i], &err), -EINVAL);
    assert_int_equal(admin_ca_add_name(&names, "*.example.org", &err), 0);
}

static void test_constraints_survive_the_renewal_of_the_ca(void **state)
{
    const time_t later = START + 3000 * DAY;
    struct admin_ca_names permitted = {.count = 0};

    (void)state;
    assert_int_equal(admin_ca_add_name(&permitted, "2001:db8::100", &err), 0);
    assert_int_equal(admin_ca_add_name(&permitted, "*.registry.example", &err), 0);
    assert_int_equal(admin_ca_create(&ca, &permitted, START, &err), 0);
    assert_int_equal(renew_if_due(later, "2001:db8::100", "*.registry.example"), 1);
    assert_true(client_accepts(ca.certificate, "2001:db8::100", later));
    assert_true(client_accepts(ca.certificate, "a.registry.example", later));
    assert_int_equal(renew_if_due(later, "2001:db8::101", NULL), -EPERM);
    assert_int_equal(renew_if_due(later, "10.0.0.100", NULL), -EPERM);
    assert_int_equal(renew_if_due(later, "2001:db8::100", "myregistry.example"), -EPERM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_renews_after_two_thirds_of_the_lifetime, free_pairs),
        cmocka_unit_test_teardown(test_follows_a_changed_vip, free_pairs),
        cmocka_unit_test_teardown(test_old_and_new_ca_certificate_overlap, free_pairs),
        cmocka_unit_test_teardown(test_never_replaces_a_ca_whose_key_is_missing, free_pairs),
        cmocka_unit_test_teardown(test_constraints_survive_the_renewal_of_the_ca, free_pairs),
        cmocka_unit_test(test_rejects_what_is_not_a_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
