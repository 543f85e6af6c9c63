/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/yaml_value.h"

#include <stddef.h>
#include <string.h>

#include "base/macro.h"

#define DIGITS "0123456789"

#define NUMBER_BYTES 48 /* a longer text is no number that anybody means */

static bool is_one_of(const char *text, const char *const *words)
{
    while (*words && strcmp(text, *words) != 0)
        words++;
    return *words;
}

/* Returns 0 to 35, or 99 for what is no digit in any base. */
static unsigned digit_of(char byte)
{
    if (byte >= '0' && byte <= '9')
        return (unsigned)(byte - '0');
    if (byte >= 'a' && byte <= 'z')
        return (unsigned)(byte - 'a') + 10;
    if (byte >= 'A' && byte <= 'Z')
        return (unsigned)(byte - 'A') + 10;
    return 99;
}

/* "0x", "0o", "0b", or a bare 0 before other digits, which is octal. */
static unsigned take_base(const char **text)
{
    const char letter = (char)((*text)[0] == '0' ? (*text)[1] | 0x20 : 0);
    const unsigned base = letter == 'x' ? 16 : letter == 'o' ? 8 : letter == 'b' ? 2 : 0;

    if (base != 0)
        *text += 2;
    return base != 0 ? base : (*text)[0] == '0' && (*text)[1] != '\0' ? 8 : 10;
}

static bool read_whole(const char *text, int64_t *ret_whole)
{
    const bool is_negative = text[0] == '-';
    int64_t whole = 0;

    text += text[0] == '-' || text[0] == '+';
    const unsigned base = take_base(&text);
    if (*text == '\0')
        return false;
    for (; *text; text++) {
        const unsigned digit = digit_of(*text);
        if (digit >= base || __builtin_mul_overflow(whole, (int64_t)base, &whole) ||
            __builtin_add_overflow(whole, (int64_t)digit, &whole))
            return false;
    }
    *ret_whole = is_negative ? -whole : whole;
    return true;
}

static int64_t to_whole(double number)
{
    const double most = 9.2e18;

    return number > most ? INT64_MAX : number < -most ? INT64_MIN : (int64_t)number;
}

/* Digits with a point somewhere. Returns how many bytes that are, or 0 if there is no digit. */
static size_t read_decimal(const char *text, double *ret_number)
{
    double number = 0, step = 1;
    size_t digits = 0, at = 0;

    for (bool is_behind = false; text[at]; at++) {
        if (text[at] == '.' && !is_behind) {
            is_behind = true;
            continue;
        }
        if (text[at] < '0' || text[at] > '9')
            break;
        step /= is_behind ? 10 : 1;
        number = is_behind ? number + (text[at] - '0') * step : number * 10 + (text[at] - '0');
        digits++;
    }
    *ret_number = number;
    return digits > 0 ? at : 0;
}

/* [-+], digits with a point somewhere, and an exponent, which may be long and then makes nothing. */
static bool read_fraction(const char *text, int64_t *ret_whole)
{
    const bool is_negative = text[0] == '-';
    double number, exponent = 0;

    text += text[0] == '-' || text[0] == '+';
    const size_t length = read_decimal(text, &number);
    text += length;
    if (length > 0 && (*text | 0x20) == 'e') {
        const bool shrinks = text[1] == '-';
        text += text[1] == '-' || text[1] == '+' ? 2 : 1;
        const size_t digits = strspn(text, DIGITS);
        (void)read_decimal(text, &exponent);
        text += digits;
        for (int at = 0; at < 400 && at < exponent; at++)
            number = shrinks ? number / 10 : number * 10;
        if (digits == 0)
            return false;
    }
    *ret_whole = to_whole(is_negative ? -number : number);
    return length > 0 && *text == '\0';
}

/* Underscores may stand between the digits. */
static struct yaml_value read_number(const char *text)
{
    struct yaml_value value = {.kind = YAML_VALUE_TEXT};
    char bare[NUMBER_BYTES] = "";
    size_t length = 0;

    for (; *text && length < sizeof(bare) - 1; text++)
        if (*text != '_')
            bare[length++] = *text;
    if (*text)
        return value;
    if (read_whole(bare, &value.whole)) {
        value.kind = YAML_VALUE_WHOLE;
    } else if (read_fraction(bare, &value.whole)) {
        value.kind = YAML_VALUE_FRACTION;
    }
    return value;
}

struct yaml_value yaml_value_read(const char *text, bool is_plain)
{
    static const char *const nothing[] = {"", "~", "null", "Null", "NULL", NULL};
    static const char *const truths[] = {"y",    "Y",    "yes", "Yes", "YES", "true",
                                         "True", "TRUE", "on",  "On",  "ON",  NULL};
    static const char *const lies[] = {"n",     "N",     "no",  "No",  "NO",  "false",
                                       "False", "FALSE", "off", "Off", "OFF", NULL};

    if (!is_plain)
        return (struct yaml_value){.kind = YAML_VALUE_TEXT};
    if (is_one_of(text, nothing))
        return (struct yaml_value){.kind = YAML_VALUE_NOTHING};
    if (is_one_of(text, truths) || is_one_of(text, lies))
        return (struct yaml_value){.kind = YAML_VALUE_TRUTH, .truth = is_one_of(text, truths)};
    return text[0] == '_' ? (struct yaml_value){.kind = YAML_VALUE_TEXT} : read_number(text);
}

bool yaml_value_truth(const char *text, bool *ret_truth)
{
    static const char *const truths[] = {"1", "t", "T", "true", "TRUE", "True", NULL};
    static const char *const lies[] = {"0", "f", "F", "false", "FALSE", "False", NULL};

    *ret_truth = is_one_of(text, truths);
    return *ret_truth || is_one_of(text, lies);
}

/* The unit at `text` in nanoseconds, and its length; 0: none. */
static double unit_at(const char *text, size_t *ret_length)
{
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"ns", 1},   {"us", 1e3}, {"\xc2\xb5s", 1e3}, {"\xce\xbcs", 1e3},
                 {"ms", 1e6}, {"s", 1e9},  {"m", 60 * 1e9},    {"h", 3600 * 1e9}};

    *ret_length = strcspn(text, DIGITS ".");
    for (size_t at = 0; at < ARRAY_SIZE(units); at++)
        if (strlen(units[at].name) == *ret_length && memcmp(units[at].name, text, *ret_length) == 0)
            return units[at].ns;
    return 0;
}

bool yaml_value_span(const char *text, int64_t *ret_ns)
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
        size_t letters;
        const size_t digits = read_decimal(text, &number);
        const double unit_ns = unit_at(text + digits, &letters);
        if (unit_ns == 0 || digits == 0)
            return false;
        total_ns += number * unit_ns;
        text += digits + letters;
    }
    if (total_ns > 9.2e18)
        return false;
    *ret_ns = is_negative ? -to_whole(total_ns) : to_whole(total_ns);
    return true;
}
