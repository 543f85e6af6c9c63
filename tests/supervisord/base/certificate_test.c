/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the parsing of a certificate's expiry (UTCTime and GeneralizedTime) and host names, and the
 * rejection of other data.
 */
#include "base/net/certificate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"

#define BEGIN "-----BEGIN CERTIFICATE-----\n"
#define END   "-----END CERTIFICATE-----\n"

/* Created with openssl req -x509 for CN=a. */
static const char cert_until_2027[] =
    "-----BEGIN CERTIFICATE-----\n"
    "MIIBbDCCAROgAwIBAgIUCalc9/l59+nDb+9bO7PXfzsIN0owCgYIKoZIzj0EAwIw\n"
    "DDEKMAgGA1UEAwwBYTAeFw0yNjEyMjEyMzE1MjNaFw0yNzAxMjAyMzE1MjNaMAwx\n"
    "CjAIBgNVBAMMAWEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQIM7I7ExnyEROv\n"
    "sjz6hMGGBdXFEXNVrKoc5LAEuq3vpR5VrpXc4zfg2J3YeRFPBwJtxi6gcdt76cSI\n"
    "QGpHDzPGo1MwUTAdBgNVHQ4EFgQURFOEHs0/mz41OzRSI6VwSte2604wHwYDVR0j\n"
    "BBgwFoAURFOEHs0/mz41OzRSI6VwSte2604wDwYDVR0TAQH/BAUwAwEB/zAKBggq\n"
    "hkjOPQQDAgNHADBEAiALwySygzuU/r+n7RIu+8IXP4/pXvo1CAgsIB6wBraZnwIg\n"
    "MubUIq1uEG4HpBVNSA3ImU+iB8qGtOfxbrjDzL1VsY8=\n"
    "-----END CERTIFICATE-----\n";

/* A private key, followed by a certificate that expires after 2049. */
static const char cert_until_2081[] =
    "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"
    "-----BEGIN CERTIFICATE-----\n"
    "MIIBbjCCARWgAwIBAgIUWkry2Qn/bqE9vf3BcQ3woq09vm8wCgYIKoZIzj0EAwIw\n"
    "DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjcwNTMzNTBaGA8yMDgxMDkyOTA1MzM1MFow\n"
    "DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIV+zV3lFst9\n"
    "2wBaSoADbvIccyG6+JhQmCMcmmk4jeZYmaIDKsUBaqxIvb89RwOSHrHDDO23M7YA\n"
    "hD1QtakGr4yjUzBRMB0GA1UdDgQWBBSeAcDdLIUSzakskb0wsuTygoJPvjAfBgNV\n"
    "HSMEGDAWgBSeAcDdLIUSzakskb0wsuTygoJPvjAPBgNVHRMBAf8EBTADAQH/MAoG\n"
    "CCqGSM49BAMCA0cAMEQCIDCWv3rdV850BMQBl4lM/BhHNXyc2seglbWNnGBlQIkU\n"
    "AiBvIMFA16oTN8jL2CZrUUQg3VglOpIHlOK1H5MHyXrT2w==\n"
    "-----END CERTIFICATE-----\n";

static void test_parses_expiry_time(void **state)
{
    static const struct {
        const char *description, *text;
        int64_t expiry_s;
    } rows[] = {
        {"a certificate", cert_until_2027, 1800486923},
        {"of another century, behind a key", cert_until_2081, 3526349630},
        {"nothing", "", 0},
        {"no certificate", "-----BEGIN PRIVATE KEY-----\nAAAA\n", 0},
        {"an empty one", BEGIN END, 0},
        {"another one's bytes", BEGIN "AAAAAAAAAAAA\n" END, 0},
        {"a length without bytes", BEGIN "MII=\n" END, 0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const int64_t expiry_s = certificate_read_expiry(rows[i].text, strlen(rows[i].text));
        if (expiry_s != rows[i].expiry_s)
            fail_msg("%s: %lld", rows[i].description, (long long)expiry_s);
    }
}

/*
 * A certificate that is truncated at any point yields the correct expiry or none, without
 * over-reading.
 */
static void test_tolerates_truncated_certificate(void **state)
{
    (void)state;
    for (size_t length = 0; length < sizeof(cert_until_2027); length++) {
        const int64_t expiry_s = certificate_read_expiry(cert_until_2027, length);
        assert_true(expiry_s == 0 ||
                    expiry_s == certificate_read_expiry(cert_until_2027, strlen(cert_until_2027)));
    }
}

/* Subject alternative names DNS:One.example and DNS:*.many.example, as a critical extension. */
static const char cert_with_dns_names[] =
    "-----BEGIN CERTIFICATE-----\n"
    "MIIBWDCCAQqgAwIBAgIUEBv7OvwqwAJCoroQTvmby2tsklEwBQYDK2VwMAwxCjAI\n"
    "BgNVBAMMAWEwHhcNMjYxMjI1MDE1OTI4WhcNMjcwMTI0MDE1OTI4WjAMMQowCAYD\n"
    "VQQDDAFhMCowBQYDK2VwAyEAcrSPhbOmqti1kHgFti9LaFuLr+NB8amTne1/1C4F\n"
    "WqOjfjB8MB0GA1UdDgQWBBQ5Dtz570XYzfB9CAMilOXl4sofojAfBgNVHSMEGDAW\n"
    "gBQ5Dtz570XYzfB9CAMilOXl4sofojAPBgNVHRMBAf8EBTADAQH/MCkGA1UdEQEB\n"
    "/wQfMB2CC09uZS5leGFtcGxlgg4qLm1hbnkuZXhhbXBsZTAFBgMrZXADQQC9dNUg\n"
    "AE8A43b/bF8hBQ27F5hYVuJMamJohG5i8WywfBhZ4tgKKhcmBB8aPsG6WmMWr5DY\n"
    "vpqKuIfLz3SgSEIM\n"
    "-----END CERTIFICATE-----\n";

/* Subject alternative names DNS:localhost and IP:192.0.2.1. */
static const char cert_with_ip[] =
    "-----BEGIN CERTIFICATE-----\n"
    "MIIBSDCB+6ADAgECAhRRTEgzQIhYnQYidaNODjnpdGVK5TAFBgMrZXAwDDEKMAgG\n"
    "A1UEAwwBYTAeFw0yNjEyMjUwMTU5MjhaFw0yNzAxMjQwMTU5MjhaMAwxCjAIBgNV\n"
    "BAMMAWEwKjAFBgMrZXADIQBRfMEbPS3OoSK83qHqufMDEdZaYcgzMj0CAs0JuFvG\n"
    "VKNvMG0wHQYDVR0OBBYEFKmmX8d2o4e5Gl52yIEbck+Ails4MB8GA1UdIwQYMBaA\n"
    "FKmmX8d2o4e5Gl52yIEbck+Ails4MA8GA1UdEwEB/wQFMAMBAf8wGgYDVR0RBBMw\n"
    "EYIJbG9jYWxob3N0hwTAAAIBMAUGAytlcANBACOcdRp8bd6Jdw0XbzxKzuuLBiHP\n"
    "DRzjHkNpBNuvnzJmPnwtmbRS3BbA1y7n96fEKux2VOe0YMMiPV4WQ0D3kgk=\n"
    "-----END CERTIFICATE-----\n";

static void test_matches_subject_alt_names(void **state)
{
    static const uint8_t listed_ip[] = {192, 0, 2, 1}, unlisted_ip[] = {192, 0, 2, 2};
    static const struct {
        const char *text;
        struct certificate_host host;
        bool lacks_host;
    } rows[] = {
        {cert_with_dns_names, {.name = "one.Example"}, false},
        {cert_with_dns_names, {.name = "one.example.org"}, true},
        {cert_with_dns_names, {.name = "one"}, true},
        {cert_with_dns_names, {.name = "a.many.example"}, false},
        {cert_with_dns_names, {.name = "a.b.many.example"}, true},
        {cert_with_dns_names, {.name = "many.example"}, true},
        {cert_with_dns_names, {NULL, listed_ip, 4}, false},
        {cert_with_ip, {NULL, listed_ip, 4}, false},
        {cert_with_ip, {NULL, unlisted_ip, 4}, true},
        {cert_until_2027, {.name = "a"}, true},     /* The common name does not count. */
        {BEGIN "MII=\n" END, {.name = "a"}, false}, /* A damaged one is no mismatch. */
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (certificate_lacks_host(rows[i].text, strlen(rows[i].text), &rows[i].host) !=
            rows[i].lacks_host)
            fail_msg("row %zu", i);
    for (size_t length = 0; length < sizeof(cert_with_dns_names); length++)
        assert_false(certificate_lacks_host(cert_with_dns_names, length, &rows[0].host));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parses_expiry_time),
        cmocka_unit_test(test_tolerates_truncated_certificate),
        cmocka_unit_test(test_matches_subject_alt_names),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
