/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that probe_params_are_equal() compares every byte of each field, and ignores padding and
 * unused bytes.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "probes/params.h"

/* Fills every string so that its NUL is its last byte. */
static void fill_all_fields(struct probe_params *params)
{
    memset(params, 'x', sizeof(*params));
    params->tls_verify = true;
    params->file.require_mount_point = true;
    params->status_range_count = PROBE_STATUS_RANGES_MAX;
    params->harbor_components_bytes = sizeof(params->harbor_components);
    params->arguments_bytes = sizeof(params->arguments);
#define TERMINATE(field) params->field[sizeof(params->field) - 1] = '\0'
    TERMINATE(name);
    TERMINATE(url);
    TERMINATE(image_reference);
    TERMINATE(debug_url);
    TERMINATE(expected.header);
    TERMINATE(expected.body_pattern);
    TERMINATE(expected.json_pointer);
    TERMINATE(expected.json_value);
    TERMINATE(host_header);
    TERMINATE(bucket.name);
    TERMINATE(bucket.region);
    TERMINATE(bucket.read_key);
    TERMINATE(bucket.write_key);
    TERMINATE(credential_name);
    TERMINATE(ca_file);
    TERMINATE(cert_file);
    TERMINATE(key_file);
    TERMINATE(server_name);
    TERMINATE(storage_probe_name);
}

static bool is_in_range(size_t offset, size_t begin, size_t bytes)
{
    return offset >= begin && offset < begin + bytes;
}

/*
 * Changes one byte at a time. Only padding may be ignored, so a run of more than 7 ignored bytes
 * reveals a field that the comparison omits.
 */
static void test_compares_every_field(void **unused)
{
    struct probe_params a, b;
    size_t ignored_run = 0;

    (void)unused;
    fill_all_fields(&a);
    for (size_t i = 0; i < sizeof(a); i++) {
        unsigned char *const byte = (unsigned char *)&b + i;

        memcpy(&b, &a, sizeof(a));
        if (i == offsetof(struct probe_params, tls_verify) ||
            i == offsetof(struct probe_params, file.require_mount_point))
            *byte = 0;
        else if (i == offsetof(struct probe_params, status_range_count))
            *byte = 1;
        else if (is_in_range(i, offsetof(struct probe_params, harbor_components_bytes),
                             sizeof(a.harbor_components_bytes)))
            b.harbor_components_bytes = 1;
        else if (is_in_range(i, offsetof(struct probe_params, arguments_bytes),
                             sizeof(a.arguments_bytes)))
            b.arguments_bytes = 1;
        else
            *byte = *byte == '\0' ? '\0' : 'y';
        if (memcmp(&a, &b, sizeof(a)) != 0 && probe_params_are_equal(&a, &b))
            ignored_run++;
        else
            ignored_run = 0;
        if (ignored_run > 7)
            fail_msg("the %zu bytes before %zu do not count", ignored_run, i);
    }
}

static void test_ignores_unused_bytes(void **unused)
{
    struct probe_params a = {.name = "a", .url = "u", .status_ranges = {{1, 2}}}, b = a;

    (void)unused;
    assert_true(probe_params_are_equal(&a, &b));
    memset(b.name + 2, 'x', sizeof(b.name) - 2);
    memset(b.expected.json_pointer + 1, 'x', sizeof(b.expected.json_pointer) - 1);
    b.status_ranges[0].max = 3;
    b.harbor_components[0] = 'x';
    assert_true(probe_params_are_equal(&a, &b));
    b.name[1] = 'x';
    b.name[2] = '\0';
    assert_false(probe_params_are_equal(&a, &b));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_compares_every_field),
        cmocka_unit_test(test_ignores_unused_bytes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
