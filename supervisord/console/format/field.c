/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/field.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/console/format/display.h"

int field_iterator_start(struct field_iterator *iterator, const struct field_context *ctx)
{
    iterator->ctx = *ctx;
    iterator->scratch_stream = open_memstream(&iterator->scratch_text, &iterator->scratch_bytes);
    return iterator->scratch_stream ? 0 : -ENOMEM;
}

int field_iterator_end(struct field_iterator *iterator)
{
    const bool has_error = ferror(iterator->scratch_stream) != 0;
    const int result = fclose(iterator->scratch_stream);

    free(iterator->scratch_text);
    return has_error || result != 0 ? -ENOMEM : 0;
}

void field_visit_object(struct field_iterator *iterator, const void *object, size_t item_index)
{
    iterator->ctx.object = object;
    iterator->ctx.index = item_index;
    iterator->visit(iterator);
}

static const char *get_member_pointer(const struct field_context *ctx, const struct field *field)
{
    const char *const object =
        field->get_containing_struct ? field->get_containing_struct(ctx) : ctx->object;

    /* The caller has checked with field_has_value() that the containing struct exists. */
    assert(object);
    return object + field->location.offset;
}

static int64_t read_integer(const char *bytes, const struct field_location *location)
{
    uint16_t value_u16;
    uint32_t value_u32;
    int64_t value_i64;

    switch (location->size_bytes) {
    case sizeof(uint8_t):
        return (uint8_t)*bytes;
    case sizeof(value_u16):
        memcpy(&value_u16, bytes, sizeof(value_u16));
        return value_u16;
    case sizeof(value_u32):
        memcpy(&value_u32, bytes, sizeof(value_u32));
        return location->is_signed ? (int64_t)(int32_t)value_u32 : (int64_t)value_u32;
    default:
        memcpy(&value_i64, bytes, sizeof(value_i64));
        return value_i64;
    }
}

/*
 * A condition may name an integer or a char array. A member larger than any integer is taken as a
 * char array, which meets the condition if its string is not empty.
 */
bool field_has_value(const struct field_context *ctx, const struct field *field,
                     const struct field_condition *condition)
{
    const struct field_location *location = &condition->location;
    const char *const bytes = (const char *)ctx->object + location->offset;

    if (field->get_containing_struct && !field->get_containing_struct(ctx))
        return false;
    if (condition->evaluate)
        return condition->evaluate(ctx) != 0;
    if (location->size_bytes > sizeof(int64_t))
        return bytes[0] != '\0';
    return location->size_bytes == 0 || read_integer(bytes, location) != 0;
}

uint64_t field_get_counter(const struct field_context *ctx, const struct field *field,
                           int counter_index)
{
    const char *const first_counter = get_member_pointer(ctx, field);

    return (uint64_t)read_integer(
        first_counter + (size_t)counter_index * field->location.size_bytes, &field->location);
}

static void write_nonzero_counters(const struct field_context *ctx, const struct field *field,
                                   FILE *out)
{
    const char *separator = "";

    for (int counter_index = field->enum_first; counter_index < field->enum_end; counter_index++) {
        const uint64_t count = field_get_counter(ctx, field, counter_index);

        if (count > 0)
            fprintf(out, "%s%s=%llu", separator, field->get_enum_name(counter_index),
                    (unsigned long long)count);
        separator = count > 0 ? " " : separator;
    }
}

static int64_t sum_counters(const struct field_context *ctx, const struct field *field)
{
    uint64_t total = 0;

    for (int counter_index = field->enum_first; counter_index < field->enum_end; counter_index++)
        total += field_get_counter(ctx, field, counter_index);
    return (int64_t)total;
}

const struct histogram *field_get_histogram(const struct field_context *ctx,
                                            const struct field *field)
{
    return (const void *)get_member_pointer(ctx, field);
}

int64_t field_get_percentile_ns(const struct histogram *histogram, int percent)
{
    const int64_t quantile_ns = histogram_get_percentile_ns(histogram, percent);

    return histogram->count == 0 || quantile_ns == INT64_MAX ? FIELD_NO_VALUE : quantile_ns;
}

static int64_t read_number(const struct field_context *ctx, const struct field *field)
{
    if (field->get_number)
        return field->get_number(ctx);
    if (field->kind == FIELD_KIND_QUANTILE)
        return field_get_percentile_ns(field_get_histogram(ctx, field), field->percentile);
    return field->kind == FIELD_KIND_COUNTER_SUM
               ? sum_counters(ctx, field)
               : read_integer(get_member_pointer(ctx, field), &field->location);
}

static const char *get_member_text(const struct field_context *ctx, const struct field *field,
                                   char address[ADDRESS_TEXT_BYTES])
{
    const char *const bytes = get_member_pointer(ctx, field);
    const char *text = bytes;

    if (field->kind == FIELD_KIND_ENUM)
        return field->get_enum_name((int)read_integer(bytes, &field->location));
    if (field->kind == FIELD_KIND_ADDRESS)
        return *bytes ? address_format_host((const void *)bytes, address) : "";
    if (field->location.is_pointer)
        memcpy(&text, bytes, sizeof(text));
    return text;
}

/* Every string is copied and sanitized, because data from other hosts may contain any bytes. */
static const char *read_text(struct field_iterator *iterator, const struct field *field)
{
    char address[ADDRESS_TEXT_BYTES];

    rewind(iterator->scratch_stream);
    if (field->write_text)
        field->write_text(&iterator->ctx, iterator->scratch_stream);
    else if (field->kind == FIELD_KIND_COUNTER_ARRAY)
        write_nonzero_counters(&iterator->ctx, field, iterator->scratch_stream);
    else
        fputs(get_member_text(&iterator->ctx, field, address), iterator->scratch_stream);
    fputc('\0', iterator->scratch_stream);
    return fflush(iterator->scratch_stream) == 0 ? display_sanitize_text(iterator->scratch_text)
                                                 : "";
}

struct field_value field_read_value(struct field_iterator *iterator, const struct field *field)
{
    const bool zero_means_no_value = field->kind == FIELD_KIND_OPTIONAL_ELAPSED ||
                                     field->kind == FIELD_KIND_WALL_TIME ||
                                     field->kind == FIELD_KIND_NONZERO_NUMBER;
    const bool may_be_empty = field->kind == FIELD_KIND_STRING || field->kind >= FIELD_KIND_LIST;
    struct field_value value = {.text = ""};

    if (field->kind <= FIELD_KIND_COUNTER_ARRAY) {
        value.text = read_text(iterator, field);
        value.has_value = value.text[0] != '\0' || may_be_empty;
        return value;
    }
    value.number = read_number(&iterator->ctx, field);
    value.has_value = value.number != FIELD_NO_VALUE && !(zero_means_no_value && value.number == 0);
    if (field->kind == FIELD_KIND_ELAPSED || field->kind == FIELD_KIND_OPTIONAL_ELAPSED)
        value.number = monotime_since((struct monotime){value.number}, iterator->ctx.now);
    return value;
}
