/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is read through an address: what the ready probe reads, there and nowhere else. */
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
    const char *aimed; /* NULL: it cannot be asked there */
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

static int judge(const struct row *row)
{
    struct probe_params params = {.type = (uint8_t)row->type,
                                  .debug_url = "http://127.0.0.1:5001",
                                  .depends = "store",
                                  .rise = 2,
                                  .fall = 3};
    struct probe_params aimed = {.type = 0};
    struct address address;

    snprintf(params.url, sizeof(params.url), "%s", row->url);
    assert_int_equal(address_parse(row->address, &address), 0);
    const bool can = probe_retarget_to(&params, &address, &aimed);
    if (can != (row->aimed != NULL))
        return 1;
    return can && (strcmp(aimed.url, row->aimed) != 0 ||
                   strcmp(aimed.server_name, row->server_name) != 0 || aimed.debug_url[0] ||
                   aimed.depends[0] || aimed.rise != 1 || aimed.fall != 1 ||
                   probe_request_validate_url(&aimed) != NULL);
}

static void each_rule(void **unused)
{
    int failures = 0;

    (void)unused;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        if (judge(&rows[at])) {
            print_error("%s: %s\n", rows[at].rule, rows[at].url);
            failures++;
        }
    assert_int_equal(failures, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_rule)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
