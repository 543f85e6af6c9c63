/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "supervisord/console/format/field.h"
#include "supervisord/console/format/field_table.h"

struct part {
    uint8_t size;
};

/* A sample object with one member of each field kind. */
struct thing {
    char name[16], digest[32];
    const char *elsewhere;
    struct address address;
    bool known, flag;
    uint8_t state;
    int number;
    int64_t id;
    uint64_t bytes, counts[3];
    int64_t span_ns, since_ns, ago_ns, wall_ns;
    struct histogram spans;
    struct part *part;
};

static const char *color_name(int value)
{
    static const char *const names[] = {"red", "green", "blue"};

    return names[value];
}

FIELD_DEFINE_NUMBER_GETTER(half, thing, object->number < 0 ? FIELD_NO_VALUE : object->number / 2)
FIELD_DEFINE_TEXT_WRITER(write_words, thing, object->flag ? "a b" : "")
FIELD_DEFINE_NUMBER_GETTER(is_flagged, thing, object->flag)
FIELD_DEFINE_STRUCT_GETTER(part_of, thing, object->part)

#define IS(kind, member) FIELD_FROM_MEMBER(kind, thing, member)
#define HELP             .help = "It is."

static const struct field fields[] = {
    {"name", "NAME", "called", IS(STRING, name), HELP},
    {"text", "TEXT", IS(OPTIONAL_STRING, name), HELP},
    {"digest", "DIGEST", IS(DIGEST, digest), HELP},
    {"elsewhere", "ELSEWHERE", IS(OPTIONAL_STRING, elsewhere), HELP},
    {"address", "ADDRESS", IS(ADDRESS, address), HELP},
    {"word", "WORD", FIELD_FROM_ENUM_MEMBER(thing, state, color_name),
     .valid_if = FIELD_IF_MEMBER_NONZERO(thing, known), HELP},
    {"words", "WORDS", FIELD_FROM_TEXT_WRITER(LIST, write_words), HELP},
    {"counts", "COUNTS", FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, thing, counts, color_name, 0, 3),
     HELP},
    {"sum", "SUM", FIELD_FROM_COUNTER_ARRAY(COUNTER_SUM, thing, counts, color_name, 1, 3), HELP},
    {"number", "NUMBER", IS(NUMBER, number), .valid_if = FIELD_IF_GETTER_NONZERO(is_flagged), HELP},
    {"half", NULL, FIELD_FROM_GETTER(NUMBER, half), HELP},
    {"id", "ID", IS(NONZERO_NUMBER, id), HELP},
    {"kibibytes", "KIB", IS(KIBIBYTES, bytes), HELP},
    {"flag", "FLAG", IS(FLAG, flag), HELP},
    {"state", "STATE", FIELD_FROM_STATE_MEMBER(thing, state, color_name, 3),
     .valid_if = FIELD_IF_MEMBER_NONZERO(thing, name), HELP},
    {"span_seconds", "SPAN", IS(DURATION, span_ns), HELP},
    {"since_seconds", "SINCE", IS(ELAPSED, since_ns), HELP},
    {"ago_seconds", "AGO", IS(OPTIONAL_ELAPSED, ago_ns), HELP},
    {"half_seconds", "HALF", FIELD_FROM_HISTOGRAM_MEMBER(thing, spans, 50), HELP},
    {"time", "TIME", IS(WALL_TIME, wall_ns), .infinite_time_text = "never", HELP},
    {"size", "SIZE", FIELD_FROM_MEMBER(NUMBER, part, size), .get_containing_struct = part_of, HELP},
    {"detail", NULL, "only alone", IS(STRING, name), HELP},
    {IS(NUMBER, number), HELP},
    {.help = NULL},
};

static struct part part = {7};
static struct thing things[2];
static size_t count;

static void visit_things(struct field_iterator *walk)
{
    for (size_t i = 0; i < count; i++)
        field_visit_object(walk, &things[i], i);
}

static const struct field_table table = {.title = "Things",
                                         .empty_message = "no things",
                                         .fields = fields,
                                         .for_each_object = visit_things};

/* The first object has all members set, the second almost none. */
static int set_up(void **state)
{
    (void)state;
    setenv("TZ", "UTC", 1);
    things[0] = (struct thing){.name = "2\033[31m\xff\"",
                               .digest = "0123456789abcdef",
                               .elsewhere = "there",
                               .address = {AF_INET, 24, {10, 0, 0, 1}},
                               .known = true,
                               .flag = true,
                               .state = 2,
                               .number = -5,
                               .id = 4711,
                               .bytes = 2048,
                               .counts = {1, 0, 3},
                               .span_ns = 1500 * NS_PER_MS,
                               .since_ns = 10 * NS_PER_S,
                               .ago_ns = 10 * NS_PER_S,
                               .wall_ns = INT64_C(1795360800) * NS_PER_S,
                               .part = &part};
    histogram_add(&things[0].spans, 90 * NS_PER_US);
    things[1] = (struct thing){.elsewhere = "", .wall_ns = INT64_MAX};
    count = 2;
    return 0;
}

static void expect_output(enum field_table_format form, const char *want)
{
    const struct field_context of = {.now = {202 * NS_PER_S}};
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);

    assert_int_equal(field_table_write(&table, &of, form, out), 0);
    fclose(out);
    assert_string_equal(text, want);
    free(text);
}

static void test_writes_every_field_kind_as_json(void **state)
{
    (void)state;
    expect_output(
        FIELD_TABLE_FORMAT_JSON_ARRAY,
        "[{\"name\":\"2?[31m?\\\"\",\"text\":\"2?[31m?\\\"\",\"digest\":\"0123456789abcdef\","
        "\"elsewhere\":\"there\",\"address\":\"10.0.0.1\",\"word\":\"blue\",\"words\":[\"a\",\"b\"],"
        "\"counts\":[\"red=1\",\"blue=3\"],\"sum\":3,\"number\":-5,\"half\":null,\"id\":4711,"
        "\"kibibytes\":2,\"flag\":true,\"state\":\"blue\",\"span_seconds\":1.500000,"
        "\"since_seconds\":192.000000,\"ago_seconds\":192.000000,\"half_seconds\":0.000100,"
        "\"time\":\"2026-11-22T15:20:00.000Z\",\"size\":7},\n"
        " {\"name\":\"\",\"text\":null,\"digest\":null,\"elsewhere\":null,\"address\":null,"
        "\"word\":null,\"words\":[],\"counts\":[],\"sum\":0,\"number\":null,\"half\":0,\"id\":null,"
        "\"kibibytes\":0,\"flag\":false,\"state\":\"unknown\",\"span_seconds\":0.000000,"
        "\"since_seconds\":202.000000,\"ago_seconds\":null,\"half_seconds\":null,"
        "\"time\":\"never\",\"size\":null}]");
}

static void test_writes_every_field_kind_as_table(void **state)
{
    (void)state;
    expect_output(
        FIELD_TABLE_FORMAT_TEXT_ROWS,
        "NAME      TEXT      DIGEST        ELSEWHERE  ADDRESS   WORD  WORDS  COUNTS        SUM  "
        "NUMBER    ID  KIB  FLAG  STATE    SPAN   SINCE     AGO       HALF    TIME"
        "                     SIZE\n"
        "2?[31m?\"  2?[31m?\"  0123456789ab  there      10.0.0.1  blue  a b    red=1 blue=3    3  "
        "    -5  4711    2  yes   blue     1.5 s  3 m 12 s  3 m 12 s  100 us  "
        "2026-11-22 15:20:00.000  7\n"
        "          -         -             -          -         -     -      -               0  "
        "     -     -    0  no    unknown  0 s    3 m 22 s  -         -       never"
        "                    -\n");
}

static void test_writes_single_object_as_key_value_list(void **state)
{
    (void)state;
    count = 1;
    things[0].name[0] = '\0';
    expect_output(FIELD_TABLE_FORMAT_TEXT_DETAIL, "called      \n"
                                                  "TEXT        -\n"
                                                  "DIGEST      0123456789ab\n"
                                                  "ELSEWHERE   there\n"
                                                  "ADDRESS     10.0.0.1\n"
                                                  "WORD        blue\n"
                                                  "WORDS       a b\n"
                                                  "COUNTS      red=1 blue=3\n"
                                                  "SUM         3\n"
                                                  "NUMBER      -5\n"
                                                  "ID          4711\n"
                                                  "KIB         2\n"
                                                  "FLAG        yes\n"
                                                  "STATE       unknown\n"
                                                  "SPAN        1.5 s\n"
                                                  "SINCE       3 m 12 s\n"
                                                  "AGO         3 m 12 s\n"
                                                  "HALF        100 us\n"
                                                  "TIME        2026-11-22 15:20:00.000\n"
                                                  "SIZE        7\n"
                                                  "only alone  \n");
}

static void test_writes_placeholder_for_empty_table(void **state)
{
    (void)state;
    count = 0;
    expect_output(FIELD_TABLE_FORMAT_TEXT_ROWS, "no things\n");
    expect_output(FIELD_TABLE_FORMAT_HTML, "<p class=\"calm\">no things</p>\n");
    expect_output(FIELD_TABLE_FORMAT_JSON_ARRAY, "[]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_writes_every_field_kind_as_json, set_up),
        cmocka_unit_test_setup(test_writes_every_field_kind_as_table, set_up),
        cmocka_unit_test_setup(test_writes_single_object_as_key_value_list, set_up),
        cmocka_unit_test_setup(test_writes_placeholder_for_empty_table, set_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
