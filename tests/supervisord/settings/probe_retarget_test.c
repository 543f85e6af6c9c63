/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the readiness probe is redirected to another address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/message.h"
#include "supervisord/settings/model/probe_retarget.h"

static const struct row {
    const char *rule;
    enum probe_type type;
    const char *url;
    const char *address;
    const char *expected_url; /* Expected URL; NULL if the probe cannot be redirected. */
    const char *server_name;
} rows[] = {
    {"the port stays", PROBE_TYPE_REGISTRY, "http://127.0.0.1:5000", "192.0.2.100",
     "http://192.0.2.100:5000", ""},
    {"so does the path", PROBE_TYPE_HTTP, "http://127.0.0.1:5000/v2/", "192.0.2.100",
     "http://192.0.2.100:5000/v2/", ""},
    {"an IPv6 address has brackets", PROBE_TYPE_REGISTRY, "http://[::1]:5000", "2001:db8::64",
     "http://[2001:db8::64]:5000", ""},
    {"a certificate is asked for by its name", PROBE_TYPE_REGISTRY, "https://hub.example:443",
     "192.0.2.100", "https://192.0.2.100:443", "hub.example"},
    {"which nobody asks for without TLS", PROBE_TYPE_REGISTRY, "http://localhost:5000",
     "192.0.2.100", "http://192.0.2.100:5000", ""},
    {"which no address is", PROBE_TYPE_REGISTRY, "https://127.0.0.1:443", "192.0.2.100",
     "https://192.0.2.100:443", ""},
    {"a program asks where it likes", PROBE_TYPE_EXEC, "exec:///usr/bin/check", "192.0.2.100", NULL,
     NULL},
    {"a file is nowhere else", PROBE_TYPE_FILE, "file:///mnt", "192.0.2.100", NULL, NULL},
};

static int row_fails(const struct row *row)
{
    struct probe_params params = {.type = (uint8_t)row->type,
                                  .debug_url = "http://127.0.0.1:5001",
                                  .storage_probe_name = "store",
                                  .rise = 2,
                                  .fall = 3};
    struct probe_params redirected = {.type = 0};
    struct address address;

    snprintf(params.url, sizeof(params.url), "%s", row->url);
    assert_int_equal(address_parse(row->address, &address), 0);
    const bool is_redirected = probe_retarget_to_address(&params, &address, &redirected);
    if (is_redirected != (row->expected_url != NULL))
        return 1;
    return is_redirected &&
           (strcmp(redirected.url, row->expected_url) != 0 ||
            strcmp(redirected.server_name, row->server_name) != 0 || redirected.debug_url[0] ||
            redirected.storage_probe_name[0] || redirected.rise != 1 || redirected.fall != 1 ||
            probe_request_validate_url(&redirected) != NULL);
}

static void redirects_probe_to_address(void **unused)
{
    int failures = 0;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (row_fails(&rows[i])) {
            print_error("%s: %s\n", rows[i].rule, rows[i].url);
            failures++;
        }
    assert_int_equal(failures, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(redirects_probe_to_address)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
