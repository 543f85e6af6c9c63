/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how stores are recognized, and that the drain unit agrees with the table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/macro.h"
#include "base/store_kind.h"

static void test_recognizes_a_store_by_its_response(void **state)
{
    static const struct {
        const char *server_header, *body;
        enum store_kind kind;
    } rows[] = {
        {"MinIO", "", STORE_KIND_MINIO},
        {"minio/RELEASE.2020-01-03", "", STORE_KIND_MINIO},
        {"Silo", "", STORE_KIND_SILO},
        {"SeaweedFS 30GB 4.18", "", STORE_KIND_SEAWEEDFS},
        {"AmazonS3", "", STORE_KIND_AMAZON_S3},
        {"nginx", "<Message>Forbidden: Garage does not support anonymous access yet</Message>",
         STORE_KIND_GARAGE},
        {"Ceph Object Gateway (squid)", "", STORE_KIND_CEPH},
        {"", "<RequestId>tx000008a281fce77e23672-006b3057f3-1008-default</", STORE_KIND_CEPH},
        {"", "<RequestId>tx5c1e08a281fce77e23672-006b3057f3</", STORE_KIND_AUTO}, /* Swift */
        {"MinIO-compatible", "", STORE_KIND_AUTO},
        {"", "<Region>garage</Region>", STORE_KIND_AUTO},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(store_kind_recognize(rows[i].server_header, rows[i].body), rows[i].kind);
}

static void test_drain_unit_is_ordered_after_every_store(void **state)
{
    struct file unit;
    struct err err;
    char line[128];

    (void)state;
    assert_int_equal(file_read("../../../etc/systemd/regha-drain.service", 65536, &unit, &err), 0);
    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++)
        for (size_t i = 0; i < STORE_KIND_UNITS_MAX && store_kind_get(kind)->units[i]; i++) {
            snprintf(line, sizeof(line), "\nAfter=%s\n", store_kind_get(kind)->units[i]);
            if (!strstr(unit.bytes, line))
                fail_msg("regha-drain.service lacks%s", line);
        }
    file_free(&unit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recognizes_a_store_by_its_response),
        cmocka_unit_test(test_drain_unit_is_ordered_after_every_store)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
