/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the validation of ping, exec and file URLs, and the extraction of their host or path. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/target_url.h"

#define PING PROBE_TYPE_PING
#define FILE PROBE_TYPE_FILE

static const struct {
    enum probe_type type;
    const char *url;
    const char *host_or_path; /* Expected host or path; NULL if the URL is invalid. */
} rows[] = {
    {PING, "ping://10.0.0.1", "10.0.0.1"},
    {PING, "ping://[fd00::1]", "fd00::1"},
    {PING, "ping://[fe80::1%eth0.5]", "fe80::1%eth0.5"},
    {PING, "ping://[::ffff:10.0.0.1]", "::ffff:10.0.0.1"},
    {PING, "ping://", NULL},
    {PING, "ping://10.1", NULL},
    {PING, "ping://10.0.0.0.1", NULL},
    {PING, "ping://[fe80::1%[a]", NULL},
    {PING, "ping://[]", NULL},
    {PING, "ping://[fd00::1", NULL},
    {PING, "ping://fd00::1", NULL},
    {PING, "ping://10.0.0.1:80", NULL},
    {PING, "ping://10.0.0.1/", NULL},
    {PING, "ping://10.0.0.1%eth0", NULL},
    {PING, "ping://[fe80::1%]", NULL},
    {PING, "ping://[fe80::1%a/b]", NULL},
    {PING, "ping://[fe80::1%a%b]", NULL},
    {PING, "ping://gateway", NULL},
    {PING, "icmp://10.0.0.1", NULL},
    {PING, "ping://[fe80::1%a123456789012345678901234567890123456789012345678901234567]", NULL},
    {PROBE_TYPE_EXEC, "exec:///usr/bin/check", "/usr/bin/check"},
    {PROBE_TYPE_EXEC, "exec:///", NULL},
    {PROBE_TYPE_EXEC, "exec://check", NULL},
    {FILE, "file:///srv/registry", "/srv/registry"},
    {FILE, "file:///", "/"},
    {FILE, "file://srv", NULL},
    {FILE, "file:/srv", NULL},
    {FILE, "/srv", NULL},
};

static void test_validates_urls_and_extracts_target(void **unused)
{
    char host[PROBE_TARGET_URL_HOST_BYTES];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct probe_params params = {.type = (uint8_t)rows[i].type};

        print_message("%s\n", rows[i].url);
        snprintf(params.url, sizeof(params.url), "%s", rows[i].url);
        assert_int_equal(probe_target_url_validate(&params) == NULL, rows[i].host_or_path != NULL);
        if (rows[i].host_or_path == NULL)
            continue;
        probe_target_url_get_ping_address(&params, host);
        assert_string_equal(rows[i].type == PING ? host : probe_target_url_get_file_path(&params),
                            rows[i].host_or_path);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_validates_urls_and_extracts_target)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
