/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which CA certificates an HTTPS probe trusts, both with a libcurl that has a CA directory
 * (Debian) and with one that has only a CA bundle (RHEL family).
 */
#include "probes/http/http.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <curl/curl.h>

#include "probes/http/tls.h"

#undef curl_easy_setopt /* libcurl defines it as a type-checking macro. */

#define BUNDLE "/etc/ssl/certs/ca-certificates.crt"

static const char *default_ca_dir; /* libcurl's built-in CA directory. */
static const char *ca_options[2];  /* Values set for CURLOPT_CAINFO and CURLOPT_CAPATH. */

static char last_directories[256];
static const char untouched[] = "untouched";

curl_version_info_data *__wrap_curl_version_info(CURLversion version);
CURLcode __wrap_curl_easy_setopt(CURL *easy, CURLoption option, ...);
CURLcode __real_curl_easy_setopt(CURL *easy, CURLoption option, ...);

curl_version_info_data *__wrap_curl_version_info(CURLversion version)
{
    static curl_version_info_data data;

    (void)version;
    data.capath = default_ca_dir;
    data.cainfo = BUNDLE;
    return &data;
}

CURLcode __wrap_curl_easy_setopt(CURL *easy, CURLoption option, ...)
{
    va_list list;

    va_start(list, option);
    /* A pointer is as wide as the integer options that are passed. */
    void *const value = va_arg(list, void *);
    va_end(list);
    if (option == CURLOPT_CAINFO)
        ca_options[0] = value;
    if (option == CURLOPT_CAPATH && value)
        snprintf(last_directories, sizeof(last_directories), "%s", (const char *)value);
    if (option == CURLOPT_CAPATH)
        ca_options[1] = value;
    return __real_curl_easy_setopt(easy, option, value);
}

static void open_probe(const char *curl_ca_dir, const char *ca_file)
{
    struct probe_params params = {.type = PROBE_TYPE_HTTP, .tls_verify = true};
    struct probe_prober prober = {.params = &params};
    struct probe_http_client *http;

    default_ca_dir = curl_ca_dir;
    ca_options[0] = ca_options[1] = untouched;
    strncpy(params.ca_file, ca_file, sizeof(params.ca_file) - 1);
    assert_int_equal(probe_http_new(&prober, NULL, &http), 0);
    probe_http_free(http, (struct monotime){0});
}

static void keeps_default_ca_bundle(void **state)
{
    (void)state;
    open_probe(NULL, "");
    assert_ptr_equal(ca_options[0], untouched);
    assert_ptr_equal(ca_options[1], untouched);
}

static void prefers_ca_directory_to_bundle(void **state)
{
    (void)state;
    open_probe("/etc/ssl/certs", "");
    assert_null(ca_options[0]);
    assert_string_equal(ca_options[1], "/etc/ssl/certs");
}

static void ca_file_replaces_system_trust(void **state)
{
    static const char *const dirs[] = {NULL, "/etc/ssl/certs"};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        open_probe(dirs[i], "/etc/regha/ca.pem");
        assert_true(ca_options[0] != untouched && ca_options[0] != NULL);
        assert_null(ca_options[1]);
    }
}

static void the_registrys_file_adds_to_the_system(void **state)
{
    struct probe_params params = {.ca_file = "/etc/regha/ca.pem", .also_trust_system_cas = true};
    CURL *const easy = curl_easy_init();

    (void)state;
    default_ca_dir = "/etc/ssl/certs";
    assert_int_equal(probe_http_tls_setup(easy, &params), 0);
    assert_ptr_equal(ca_options[0], params.ca_file);
    assert_ptr_equal(ca_options[1], default_ca_dir);
    strcpy(params.ca_file, BUNDLE);
    assert_int_equal(probe_http_tls_setup(easy, &params), 0);
    assert_null(ca_options[0]);
    curl_easy_cleanup(easy);
}

static void the_registrys_directory_adds_to_the_system(void **state)
{
    const struct s3_config config = {.endpoint = "store", .ca_directory = "/etc/regha/cas"};
    const struct s3_request request = {.method = "GET"};
    CURL *const easy = curl_easy_init();
    struct curl_slist *headers = NULL;
    struct err err;

    (void)state;
    default_ca_dir = "/etc/ssl/certs";
    assert_int_equal(s3_prepare_request(easy, &config, &request, &headers, &err), 0);
    assert_string_equal(last_directories, "/etc/regha/cas:/etc/ssl/certs");
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keeps_default_ca_bundle),
        cmocka_unit_test(prefers_ca_directory_to_bundle),
        cmocka_unit_test(ca_file_replaces_system_trust),
        cmocka_unit_test(the_registrys_file_adds_to_the_system),
        cmocka_unit_test(the_registrys_directory_adds_to_the_system),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
