/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the mapping of libcurl result codes, with one row for each code that depends on the libcurl
 * version.
 */
#include "probes/http/result.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"

static const struct {
    struct probe_http_result end;
    enum probe_transfer_result transfer;
} rows[] = {
    {{.curl_code = 0, .detail = ""}, PROBE_TRANSFER_DONE},
    /*
     * For a 100 KB header line, libcurl 7 reports "out of memory" and libcurl 8.6 reports "too
     * large".
     */
    {{.curl_code = 27, .detail = "", .has_headers = true}, PROBE_TRANSFER_HEADERS_TOO_LONG},
    {{.curl_code = 100, .detail = "", .has_headers = true}, PROBE_TRANSFER_HEADERS_TOO_LONG},
    {{.curl_code = 27, .detail = ""}, PROBE_TRANSFER_LOCAL_ERROR},
};

static void test_maps_codes_of_all_curl_versions(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(probe_http_result_classify(&rows[i].end), rows[i].transfer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_maps_codes_of_all_curl_versions)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
