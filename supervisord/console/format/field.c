/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/field.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/console/format/display.h"

int field_walk_start(struct field_walk *walk, const struct field_context *ctx)
{
    walk->ctx = *ctx;
    walk->scratch = open_memstream(&walk->text, &walk->text_bytes);
    return walk->scratch ? 0 : -ENOMEM;
}

int field_walk_end(struct field_walk *walk)
{
    const bool has_error = ferror(walk->scratch) != 0;
    const int result = fclose(walk->scratch);

    free(walk->text);
    return has_error || result != 0 ? -ENOMEM : 0;
}

void field_visit(struct field_walk *walk, const void *object, size_t item_index)
{
    walk->ctx.object = object;
    walk->ctx.index = item_index;
    walk->visit(walk);
}

static const char *member_address(const struct field_context *ctx, const struct field *field)
{
    const char *const object = field->container ? field->container(ctx) : ctx->object;

    assert(object); /* Guaranteed by field_is_known(). */
    return object + field->location.offset;
}

static int64_t read_integer(const char *bytes, const struct field_location *location)
{
    uint16_t u16;
    uint32_t u32;
    int64_t i64;

    switch (location->size_bytes) {
    case sizeof(uint8_t):
        return (uint8_t)*bytes;
    case sizeof(u16):
        memcpy(&u16, bytes, sizeof(u16));
        return u16;
    case sizeof(u32):
        memcpy(&u32, bytes, sizeof(u32));
        return location->is_signed ? (int64_t)(int32_t)u32 : (int64_t)u32;
    default:
        memcpy(&i64, bytes, sizeof(i64));
        return i64;
    }
}

/*
 * If the condition's member is larger than any integer, it is a string and counts as set if it is
 * not empty.
 */
bool field_is_known(const struct field_context *ctx, const struct field *field,
                    const struct field_condition *condition)
{
    const struct field_location *location = &condition->location;
    const char *const bytes = (const char *)ctx->object + location->offset;

    if (field->container && !field->container(ctx))
        return false;
    if (condition->evaluate)
        return condition->evaluate(ctx) != 0;
    if (location->size_bytes > sizeof(int64_t))
        return bytes[0] != '\0';
    return location->size_bytes == 0 || read_integer(bytes, location) != 0;
}

uint64_t field_count(const struct field_context *ctx, const struct field *field, int counter_index)
{
    const char *const first_counter = member_address(ctx, field);

    return (uint64_t)read_integer(
        first_counter + (size_t)counter_index * field->location.size_bytes, &field->location);
}

static void write_counts(const struct field_context *ctx, const struct field *field, FILE *out)
{
    const char *separator = "";

    for (int counter_index = field->first_counter; counter_index < field->end; counter_index++) {
        const uint64_t count = field_count(ctx, field, counter_index);

        if (count > 0)
            fprintf(out, "%s%s=%llu", separator, field->name(counter_index),
                    (unsigned long long)count);
        separator = count > 0 ? " " : separator;
    }
}

static int64_t sum_counts(const struct field_context *ctx, const struct field *field)
{
    uint64_t total = 0;

    for (int counter_index = field->first_counter; counter_index < field->end; counter_index++)
        total += field_count(ctx, field, counter_index);
    return (int64_t)total;
}

const struct histogram *field_histogram(const struct field_context *ctx, const struct field *field)
{
    return (const void *)member_address(ctx, field);
}

int64_t field_quantile_ns(const struct histogram *histogram, int percent)
{
    const int64_t quantile_ns = histogram_quantile_ns(histogram, percent);

    return histogram->count == 0 || quantile_ns == INT64_MAX ? FIELD_NONE : quantile_ns;
}

static int64_t read_number(const struct field_context *ctx, const struct field *field)
{
    if (field->get_number)
        return field->get_number(ctx);
    if (field->kind == FIELD_KIND_QUANTILE)
        return field_quantile_ns(field_histogram(ctx, field), field->percent);
    return field->kind == FIELD_KIND_SUM
               ? sum_counts(ctx, field)
               : read_integer(member_address(ctx, field), &field->location);
}

static const char *member_text(const struct field_context *ctx, const struct field *field,
                               char address[ADDRESS_TEXT_BYTES])
{
    const char *const bytes = member_address(ctx, field);
    const char *text = bytes;

    if (field->kind == FIELD_KIND_ENUM)
        return field->name((int)read_integer(bytes, &field->location));
    if (field->kind == FIELD_KIND_ADDRESS)
        return *bytes ? address_format_host((const void *)bytes, address) : "";
    if (field->location.is_pointer)
        memcpy(&text, bytes, sizeof(text));
    return text;
}

/* Every string is copied and sanitized, because data from other hosts may contain any bytes. */
static const char *read_text(struct field_walk *walk, const struct field *field)
{
    char address[ADDRESS_TEXT_BYTES];

    rewind(walk->scratch);
    if (field->write)
        field->write(&walk->ctx, walk->scratch);
    else if (field->kind == FIELD_KIND_COUNTS)
        write_counts(&walk->ctx, field, walk->scratch);
    else
        fputs(member_text(&walk->ctx, field, address), walk->scratch);
    fputc('\0', walk->scratch);
    return fflush(walk->scratch) == 0 ? display_sanitize(walk->text) : "";
}

struct field_value field_read(struct field_walk *walk, const struct field *field)
{
    const bool zero_means_none = field->kind == FIELD_KIND_AGO || field->kind == FIELD_KIND_TIME ||
                                 field->kind == FIELD_KIND_ID;
    const bool may_be_empty = field->kind == FIELD_KIND_NAME || field->kind >= FIELD_KIND_LIST;
    struct field_value value = {.text = ""};

    if (field->kind <= FIELD_KIND_COUNTS) {
        value.text = read_text(walk, field);
        value.is_known = value.text[0] != '\0' || may_be_empty;
        return value;
    }
    value.number = read_number(&walk->ctx, field);
    value.is_known = value.number != FIELD_NONE && !(zero_means_none && value.number == 0);
    if (field->kind == FIELD_KIND_SINCE || field->kind == FIELD_KIND_AGO)
        value.number = monotime_since((struct monotime){value.number}, walk->ctx.now);
    return value;
}
