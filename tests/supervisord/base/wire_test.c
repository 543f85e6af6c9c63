/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the round trip of every field kind, and the rejection of every kind of malformed message.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/ipc/wire.h"
#include "base/macro.h"
#include "base/net/address.h"

struct sample {
    bool flag;
    uint8_t small;
    uint16_t medium;
    uint32_t large;
    int64_t signed_value;
    char text[8];
    uint8_t bytes[3];
    uint8_t address_count;
    struct address addresses[2];
    uint16_t block_bytes;
    char block[16];
};

static const struct wire_field sample_fields[] = {
    WIRE_BOOL_FIELD(sample, flag),
    WIRE_BOUNDED_INT_FIELD(sample, small, 9),
    WIRE_INT_FIELD(sample, medium),
    WIRE_INT_FIELD(sample, large),
    WIRE_INT_FIELD(sample, signed_value),
    WIRE_TEXT_FIELD(sample, text),
    WIRE_BYTES_FIELD(sample, bytes),
    WIRE_ARRAY_FIELD(sample, addresses, address_count, wire_address_fields),
    WIRE_VARIABLE_BYTES_FIELD(sample, block, block_bytes),
    WIRE_END_OF_FIELDS,
};

static const struct wire_layout sample_layout = {40, 3, sizeof(struct sample), sample_fields,
                                                 "sample"};

static struct sample sample_make(void)
{
    struct sample sample;

    memset(&sample, 0, sizeof(sample));
    sample.flag = true;
    sample.small = 9;
    sample.medium = 0xfffe;
    sample.large = 0xdeadbeef;
    sample.signed_value = -5;
    memcpy(sample.text, "1234567", 8);
    memcpy(sample.bytes, "abc", 3);
    sample.address_count = 2;
    address_parse("10.0.0.1/24", &sample.addresses[0]);
    address_parse("fd00::1", &sample.addresses[1]);
    sample.block_bytes = 5;
    memcpy(sample.block, "a\0b\0c", 5);
    return sample;
}

static void message_survives_round_trip(void **unused)
{
    const struct sample sample = sample_make();
    struct sample decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&sample_layout, &sample, bytes, sizeof(bytes));

    (void)unused;
    assert_true(length > 0);
    assert_int_equal(wire_decode(&sample_layout, bytes, (size_t)length, &decoded, sizeof(decoded)),
                     0);
    assert_memory_equal(&sample, &decoded, sizeof(decoded));
}

/* No truncated message is accepted, and none is read beyond its end (ASan would detect that). */
static void every_truncation_is_refused(void **unused)
{
    const struct sample sample = sample_make();
    struct sample decoded;
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&sample_layout, &sample, bytes, sizeof(bytes));

    (void)unused;
    for (int truncated_bytes = 0; truncated_bytes < length; truncated_bytes++) {
        uint8_t *exact = test_malloc((size_t)truncated_bytes + 1);
        memcpy(exact, bytes, (size_t)truncated_bytes);
        if (truncated_bytes >=
            WIRE_HEADER_BYTES) { /* Adjust the length field, so that only the body is too short. */
            exact[2] = (uint8_t)(truncated_bytes - WIRE_HEADER_BYTES);
            exact[3] = 0;
        }
        assert_int_equal(
            wire_decode(&sample_layout, exact, (size_t)truncated_bytes, &decoded, sizeof(decoded)),
            -EPROTO);
        test_free(exact);
    }
    assert_int_equal(
        wire_decode(&sample_layout, bytes, (size_t)length + 1, &decoded, sizeof(decoded)), -EPROTO);
    for (int size = 0; size < length; size++)
        assert_int_equal(wire_encode(&sample_layout, &sample, bytes, (size_t)size), -EMSGSIZE);
}

static void wrong_values_are_refused(void **unused)
{
    static const struct {
        const char *description;
        int offset;
        uint8_t byte;
    } rows[] = {
        {"another type", 0, 41},
        {"a length that disagrees", 2, 1},
        {"a bool of 2", 4, 2},
        {"a number above its limit", 5, 10},
        {"a text longer than its field", 20, 8},
        {"a NUL inside a text", 23, 0},
        {"more addresses than there is room for", 32, 3},
        {"a prefix of 129 bits", 34, 129},
    };
    const struct sample sample = sample_make();
    struct sample decoded;

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
        const int length = wire_encode(&sample_layout, &sample, bytes, sizeof(bytes));
        if (bytes[rows[i].offset] == rows[i].byte)
            fail_msg("%s: the row changes nothing", rows[i].description);
        bytes[rows[i].offset] = rows[i].byte;
        if (wire_decode(&sample_layout, bytes, (size_t)length, &decoded, sizeof(decoded)) !=
            -EPROTO)
            fail_msg("%s: accepted", rows[i].description);
        assert_int_equal(decoded.large, 0);
    }
}

struct member {
    uint8_t number;
    uint16_t added;
};

/* A message between nodes that has an older and a newer layout. */
struct extensible {
    uint16_t number;
    uint8_t member_count;
    struct member members[3];
    char added[8];
};

static const struct wire_field member_fields[] = {WIRE_INT_FIELD(member, number),
                                                  WIRE_END_OF_FIELDS};
static const struct wire_field added_member_fields[] = {WIRE_INT_FIELD(member, added),
                                                        WIRE_END_OF_FIELDS};
static const struct wire_field older_fields[] = {
    WIRE_INT_FIELD(extensible, number),
    WIRE_ARRAY_FIELD(extensible, members, member_count, member_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};
static const struct wire_field newer_fields[] = {
    WIRE_INT_FIELD(extensible, number),
    WIRE_ARRAY_FIELD(extensible, members, member_count, member_fields),
    WIRE_TEXT_FIELD(extensible, added),
    WIRE_ARRAY_FIELD(extensible, members, member_count, added_member_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};
static const struct wire_layout older_layout = {41, 1, sizeof(struct extensible), older_fields,
                                                "older"};
static const struct wire_layout newer_layout = {41, 1, sizeof(struct extensible), newer_fields,
                                                "newer"};

static const struct extensible extensible = {7, 2, {{1, 1000}, {2, 2000}, {0, 0}}, "new"};

static int encode_and_decode(const struct wire_layout *writer, const struct wire_layout *reader,
                             struct extensible *ret_decoded)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(writer, &extensible, bytes, sizeof(bytes));

    assert_true(length > 0);
    return wire_decode(reader, bytes, (size_t)length, ret_decoded, sizeof(*ret_decoded));
}

static void added_field_keeps_versions_compatible(void **unused)
{
    struct extensible decoded;

    (void)unused;
    assert_int_equal(encode_and_decode(&newer_layout, &newer_layout, &decoded), 0);
    assert_string_equal(decoded.added, "new");
    assert_int_equal(decoded.members[1].added, 2000);
    assert_int_equal(encode_and_decode(&newer_layout, &older_layout, &decoded), 0);
    assert_int_equal(decoded.number, 7);
    assert_int_equal(decoded.members[1].number, 2);
    assert_int_equal(decoded.members[1].added, 0);
    assert_int_equal(encode_and_decode(&older_layout, &newer_layout, &decoded), 0);
    assert_int_equal(decoded.members[1].number, 2);
    assert_int_equal(decoded.members[1].added, 0);
    assert_string_equal(decoded.added, "");
}

/* An extensible message may end after any field, but not inside one. */
static void rejects_partial_field(void **unused)
{
    /* End offsets of: header, number, members with count, text with length, members with count. */
    static const int field_ends[] = {4, 6, 9, 14, 19};
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&newer_layout, &extensible, bytes, sizeof(bytes));
    struct extensible decoded;
    size_t field = 0;

    (void)unused;
    assert_int_equal(length, field_ends[4]);
    for (int truncated_bytes = WIRE_HEADER_BYTES; truncated_bytes <= length; truncated_bytes++) {
        bytes[2] = (uint8_t)(truncated_bytes - WIRE_HEADER_BYTES);
        assert_int_equal(
            wire_decode(&newer_layout, bytes, (size_t)truncated_bytes, &decoded, sizeof(decoded)),
            truncated_bytes == field_ends[field] ? 0 : -EPROTO);
        field += truncated_bytes == field_ends[field];
    }
}

static void reports_unsupported_version(void **unused)
{
    const struct wire_layout next_version_layout = {41, 2, sizeof(struct extensible), newer_fields,
                                                    "next"};
    struct extensible decoded;

    (void)unused;
    assert_int_equal(encode_and_decode(&newer_layout, &next_version_layout, &decoded),
                     -EPROTONOSUPPORT);
    assert_int_equal(decoded.number, 0);
}

static void encoder_rejects_invalid_values(void **unused)
{
    struct sample sample = sample_make();
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];

    (void)unused;
    sample.address_count = 3;
    assert_int_equal(wire_encode(&sample_layout, &sample, bytes, sizeof(bytes)), -EINVAL);
    sample = sample_make();
    memcpy(sample.text, "12345678", 8);
    assert_int_equal(wire_encode(&sample_layout, &sample, bytes, sizeof(bytes)), -EINVAL);
    sample = sample_make();
    sample.block_bytes = 17;
    assert_int_equal(wire_encode(&sample_layout, &sample, bytes, sizeof(bytes)), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(message_survives_round_trip),
        cmocka_unit_test(every_truncation_is_refused),
        cmocka_unit_test(wrong_values_are_refused),
        cmocka_unit_test(added_field_keeps_versions_compatible),
        cmocka_unit_test(rejects_partial_field),
        cmocka_unit_test(reports_unsupported_version),
        cmocka_unit_test(encoder_rejects_invalid_values),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
