/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which CA certificates an HTTPS probe trusts, with the CA stores of several systems.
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

#include "base/macro.h"
#include "probes/http/tls.h"

#undef curl_easy_setopt /* libcurl defines it as a type-checking macro. */

#define BUNDLE         "/etc/ssl/certs/ca-certificates.crt"
#define RHEL_BUNDLE    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"
#define RHEL_DIRECTORY "/etc/pki/ca-trust/extracted/pem/directory-hash"
#define SUSE_DIRECTORY "/var/lib/ca-certificates/pem"

/* The paths that exist on each system. */
static const char *const debian[] = {"/etc/ssl/certs", BUNDLE, NULL};
static const char *const debian_with_stray_file[] = {"/etc/ca-certificates.conf", BUNDLE,
                                                     RHEL_BUNDLE, NULL};
static const char *const old_rhel[] = {"/etc/ssl/certs", RHEL_BUNDLE, NULL};
static const char *const rhel[] = {"/etc/ssl/certs", BUNDLE, RHEL_BUNDLE, RHEL_DIRECTORY, NULL};
static const char *const suse[] = {SUSE_DIRECTORY, "/var/lib/ca-certificates/ca-bundle.pem", NULL};
static const char *const without_store[] = {NULL};

static const char *const *host_paths;
static const char *proxy_bundle;
static const char *ca_options[2]; /* Values set for CURLOPT_CAINFO and CURLOPT_CAPATH. */

static char last_directories[256];
static const char untouched[] = "untouched";

int __wrap_access(const char *path, int mode);
CURLcode __wrap_curl_easy_setopt(CURL *easy, CURLoption option, ...);
CURLcode __real_curl_easy_setopt(CURL *easy, CURLoption option, ...);

int __wrap_access(const char *path, int mode)
{
    (void)mode;
    for (size_t i = 0; host_paths[i]; i++)
        if (strcmp(path, host_paths[i]) == 0)
            return 0;
    return -1;
}

CURLcode __wrap_curl_easy_setopt(CURL *easy, CURLoption option, ...)
{
    va_list list;

    va_start(list, option);
    /* A pointer is as wide as the integer options that are passed. */
    void *const value = va_arg(list, void *);
    va_end(list);
    if (option == CURLOPT_PROXY_CAINFO)
        proxy_bundle = value;
    if (option == CURLOPT_CAINFO)
        ca_options[0] = value;
    if (option == CURLOPT_CAPATH && value)
        snprintf(last_directories, sizeof(last_directories), "%s", (const char *)value);
    if (option == CURLOPT_CAPATH)
        ca_options[1] = value;
    return __real_curl_easy_setopt(easy, option, value);
}

static void open_probe(const char *const *paths, const char *ca_file)
{
    struct probe_params params = {.type = PROBE_TYPE_HTTP, .tls_verify = true};
    struct probe_prober prober = {.params = &params};
    struct probe_http_client *http;

    host_paths = paths;
    ca_options[0] = ca_options[1] = untouched;
    strncpy(params.ca_file, ca_file, sizeof(params.ca_file) - 1);
    assert_int_equal(probe_http_new(&prober, NULL, &http), 0);
    probe_http_free(http, (struct monotime){0});
}

static void uses_the_hosts_bundle_without_a_directory(void **state)
{
    (void)state;
    open_probe(old_rhel, "");
    assert_string_equal(ca_options[0], RHEL_BUNDLE);
    assert_string_equal(proxy_bundle, RHEL_BUNDLE);
    assert_null(ca_options[1]);
}

static void prefers_ca_directory_to_bundle(void **state)
{
    static const struct {
        const char *const *paths;
        const char *directory;
    } hosts[] = {
        {debian, "/etc/ssl/certs"},
        {debian_with_stray_file, "/etc/ssl/certs"},
        {rhel, RHEL_DIRECTORY},
        {suse, SUSE_DIRECTORY},
        {without_store, "/etc/ssl/certs"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        open_probe(hosts[i].paths, "");
        assert_null(ca_options[0]);
        assert_string_equal(ca_options[1], hosts[i].directory);
    }
}

static void ca_file_replaces_system_trust(void **state)
{
    const char *const *const hosts[] = {old_rhel, debian};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        open_probe(hosts[i], "/etc/regha/ca.pem");
        assert_ptr_not_equal(ca_options[0], proxy_bundle);
        assert_true(ca_options[0] != untouched && ca_options[0] != NULL);
        assert_null(ca_options[1]);
    }
}

static void the_registrys_file_adds_to_the_system(void **state)
{
    struct probe_params params = {.ca_file = "/etc/regha/ca.pem", .also_trust_system_cas = true};
    CURL *const easy = curl_easy_init();

    (void)state;
    host_paths = debian;
    assert_int_equal(probe_http_tls_setup(easy, &params), 0);
    assert_ptr_equal(ca_options[0], params.ca_file);
    assert_string_equal(ca_options[1], "/etc/ssl/certs");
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
    host_paths = suse;
    assert_int_equal(s3_prepare_request(easy, &config, &request, &headers, &err), 0);
    assert_string_equal(last_directories, "/etc/regha/cas:" SUSE_DIRECTORY);
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uses_the_hosts_bundle_without_a_directory),
        cmocka_unit_test(prefers_ca_directory_to_bundle),
        cmocka_unit_test(ca_file_replaces_system_trust),
        cmocka_unit_test(the_registrys_file_adds_to_the_system),
        cmocka_unit_test(the_registrys_directory_adds_to_the_system),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
