/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/yaml_value.h"

#include <stdckdint.h>
#include <stddef.h>
#include <string.h>

#include "base/macro.h"
#include "base/text/ascii.h"

#define DIGITS "0123456789"

#define NUMBER_TEXT_BYTES_MAX 48 /* A longer YAML scalar is treated as a string, not as a number. */

bool yaml_value_is_choice(const char *choices, const char *text, bool is_case_sensitive)
{
    const size_t length = strlen(text);

    for (size_t choice_bytes; *choices; choices += choice_bytes + (choices[choice_bytes] == ' ')) {
        choice_bytes = strcspn(choices, " ");
        if (choice_bytes == length && (is_case_sensitive ? memcmp(choices, text, length) == 0
                                                         : strncasecmp(choices, text, length) == 0))
            return true;
    }
    return false;
}

/* Consumes a "0x", "0o" or "0b" prefix and returns the base. A bare leading 0 means octal. */
static unsigned parse_base_prefix(const char **text)
{
    if ((*text)[0] != '0' || (*text)[1] == '\0')
        return 10;
    const char letter = (char)((*text)[1] | 0x20);
    if (letter == 'x' || letter == 'o' || letter == 'b')
        *text += 2;
    if (letter == 'x')
        return 16;
    return letter == 'b' ? 2 : 8;
}

static bool parse_integer(const char *text, int64_t *ret_integer)
{
    const bool is_negative = text[0] == '-';
    int64_t integer = 0;

    text += text[0] == '-' || text[0] == '+';
    const unsigned base = parse_base_prefix(&text);
    if (*text == '\0')
        return false;
    for (; *text; text++) {
        const unsigned digit = ascii_get_digit_value(*text);
        if (digit >= base || ckd_mul(&integer, integer, (int64_t)base) ||
            ckd_add(&integer, integer, (int64_t)digit))
            return false;
    }
    *ret_integer = is_negative ? -integer : integer;
    return true;
}

static int64_t saturate_to_int64(double number)
{
    const double max_magnitude = 9.2e18;

    if (number > max_magnitude)
        return INT64_MAX;
    return number < -max_magnitude ? INT64_MIN : (int64_t)number;
}

/*
 * Parses digits with an optional decimal point. Returns the bytes consumed, or 0 if there is no
 * digit.
 */
static size_t parse_decimal(const char *text, double *ret_number)
{
    double number = 0, scale = 1;
    size_t digits = 0, i = 0;

    for (bool is_after_point = false; text[i]; i++) {
        if (text[i] == '.' && !is_after_point) {
            is_after_point = true;
            continue;
        }
        if (text[i] < '0' || text[i] > '9')
            break;
        scale /= is_after_point ? 10 : 1;
        number = is_after_point ? number + (text[i] - '0') * scale : number * 10 + (text[i] - '0');
        digits++;
    }
    *ret_number = number;
    return digits > 0 ? i : 0;
}

/* Parses a sign, a decimal number and an optional exponent. An exponent above 400 is capped. */
static bool parse_float(const char *text, int64_t *ret_integer)
{
    const bool is_negative = text[0] == '-';
    double number, exponent = 0;

    text += text[0] == '-' || text[0] == '+';
    const size_t length = parse_decimal(text, &number);
    text += length;
    if (length > 0 && (*text | 0x20) == 'e') {
        const bool is_negative_exponent = text[1] == '-';
        text += text[1] == '-' || text[1] == '+' ? 2 : 1;
        const size_t digits = strspn(text, DIGITS);
        (void)parse_decimal(text, &exponent);
        text += digits;
        for (int i = 0; i < 400 && i < exponent; i++)
            number = is_negative_exponent ? number / 10 : number * 10;
        if (digits == 0)
            return false;
    }
    *ret_integer = saturate_to_int64(is_negative ? -number : number);
    return length > 0 && *text == '\0';
}

/*
 * Parses an integer or float, ignoring underscores. Any other text yields a value of kind string.
 */
static struct yaml_value parse_number(const char *text)
{
    struct yaml_value value = {.kind = YAML_VALUE_STRING};
    char digits[NUMBER_TEXT_BYTES_MAX] = "";
    size_t length = 0;

    for (; *text && length < sizeof(digits) - 1; text++)
        if (*text != '_')
            digits[length++] = *text;
    if (*text)
        return value;
    if (parse_integer(digits, &value.integer)) {
        value.kind = YAML_VALUE_INTEGER;
    } else if (parse_float(digits, &value.integer)) {
        value.kind = YAML_VALUE_FLOAT;
    }
    return value;
}

struct yaml_value yaml_value_parse_scalar(const char *text, bool is_unquoted)
{
    if (!is_unquoted || text[0] == '_')
        return (struct yaml_value){.kind = YAML_VALUE_STRING};
    if (text[0] == '\0' || yaml_value_is_choice("~ null Null NULL", text, true))
        return (struct yaml_value){.kind = YAML_VALUE_NULL};
    if (yaml_value_is_choice("y Y yes Yes YES true True TRUE on On ON", text, true))
        return (struct yaml_value){.kind = YAML_VALUE_BOOL, .boolean = true};
    if (yaml_value_is_choice("n N no No NO false False FALSE off Off OFF", text, true))
        return (struct yaml_value){.kind = YAML_VALUE_BOOL, .boolean = false};
    return parse_number(text);
}

bool yaml_value_parse_bool(const char *text, bool *ret_value)
{
    *ret_value = yaml_value_is_choice("1 t T true TRUE True", text, true);
    return *ret_value || yaml_value_is_choice("0 f F false FALSE False", text, true);
}

/*
 * Returns how many nanoseconds the duration unit at `text` stands for, or 0 if the unit is unknown.
 * Stores the length of the unit's name.
 */
static double parse_duration_unit(const char *text, size_t *ret_length)
{
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"ns", 1},   {"us", 1e3}, {"\xc2\xb5s", 1e3}, {"\xce\xbcs", 1e3},
                 {"ms", 1e6}, {"s", 1e9},  {"m", 60 * 1e9},    {"h", 3600 * 1e9}};

    *ret_length = strcspn(text, DIGITS ".");
    for (size_t i = 0; i < ARRAY_SIZE(units); i++)
        if (strlen(units[i].name) == *ret_length && memcmp(units[i].name, text, *ret_length) == 0)
            return units[i].ns;
    return 0;
}

bool yaml_value_parse_duration(const char *text, int64_t *ret_ns)
{
    const bool is_negative = text[0] == '-';
    double total_ns = 0;

    text += text[0] == '-' || text[0] == '+';
    if (strcmp(text, "0") == 0) {
        *ret_ns = 0;
        return true;
    }
    if (*text == '\0')
        return false;
    while (*text) {
        double number;
        size_t unit_name_length;
        const size_t digits = parse_decimal(text, &number);
        const double unit_ns = parse_duration_unit(text + digits, &unit_name_length);
        if (unit_ns == 0 || digits == 0)
            return false;
        total_ns += number * unit_ns;
        text += digits + unit_name_length;
    }
    if (total_ns > 9.2e18)
        return false;
    *ret_ns = is_negative ? -saturate_to_int64(total_ns) : saturate_to_int64(total_ns);
    return true;
}
