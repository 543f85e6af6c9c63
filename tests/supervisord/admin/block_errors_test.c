/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <json.h>

#include "base/macro.h"
#include "supervisord/tools/admin/garage/block_errors.h"
#include "supervisord/tools/admin/garage/reader.h"
#include "tests/supervisord/replace.h"

static struct server {
    size_t error_count, call_count, retried_count, largest_batch;
} server;
static struct err err;

static struct json_object *list_errors(void)
{
    struct json_object *list = json_object_new_array();
    char text[128];

    for (size_t i = 0; i < server.error_count; i++) {
        snprintf(text, sizeof(text), "{'blockHash': '%064zx', 'refcount': 0}", i);
        json_object_array_add(list, json_tokener_parse(text));
    }
    return list;
}

REPLACE(admin_api_call_server);
int __wrap_admin_api_call_server(const struct admin_api *api, struct admin_api_server_call request,
                                 struct json_object **ret_answer, struct err *unused_err)
{
    (void)api;
    (void)unused_err;
    server.call_count++;
    if (strcmp(request.call, "ListBlockErrors") == 0) {
        *ret_answer = list_errors();
        return 0;
    }
    struct json_object *body = json_tokener_parse(request.body);
    const size_t count = admin_reader_get(body, "all")
                             ? server.error_count
                             : admin_reader_count(admin_reader_get(body, "blockHashes"));
    server.retried_count += count;
    server.largest_batch = MAX(server.largest_batch, count);
    json_object_put(body);
    return 0;
}

static void test_every_error_is_retried_in_short_calls(void **unused)
{
    static const size_t counts[] = {0, 1, 200, 201, 1234};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++) {
        server = (struct server){.error_count = counts[i]};
        assert_int_equal(admin_block_errors_retry(NULL, "id", counts[i], &err), 0);
        assert_int_equal(server.retried_count, counts[i]);
        assert_in_range(server.largest_batch, 0, 200);
    }
}

static void test_errors_that_are_too_many_to_list_count_as_missing(void **unused)
{
    uint32_t count;

    (void)unused;
    server = (struct server){.error_count = 110000};
    assert_int_equal(admin_block_errors_retry(NULL, "id", server.error_count, &err), 0);
    assert_int_equal(admin_block_errors_count(NULL, "id", server.error_count, &count, &err), 0);
    assert_int_equal(count, server.error_count);
    assert_int_equal(server.call_count, 0);
}

static void test_listed_errors_of_unused_blocks_do_not_count(void **unused)
{
    uint32_t count;

    (void)unused;
    server = (struct server){.error_count = 300};
    assert_int_equal(admin_block_errors_count(NULL, "id", server.error_count, &count, &err), 0);
    assert_int_equal(count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_error_is_retried_in_short_calls),
        cmocka_unit_test(test_errors_that_are_too_many_to_list_count_as_missing),
        cmocka_unit_test(test_listed_errors_of_unused_blocks_do_not_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
