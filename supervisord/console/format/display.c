/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/format/display.h"

#include <stddef.h>
#include <stdio.h>
#include <time.h>

#include "base/monotime.h"

#define SECONDS_PER_MINUTE 60
#define SECONDS_PER_HOUR   (60 * SECONDS_PER_MINUTE)
#define SECONDS_PER_DAY    (24 * SECONDS_PER_HOUR)

static const char *format_duration_in_two_units(int64_t duration_s,
                                                char text[DISPLAY_DURATION_TEXT_BYTES])
{
    static const struct {
        int64_t large_unit_s, small_unit_s;
        const char *large_unit_name, *small_unit_name;
    } units[] = {
        {SECONDS_PER_DAY, SECONDS_PER_HOUR, "d", "h"},
        {SECONDS_PER_HOUR, SECONDS_PER_MINUTE, "h", "m"},
        {SECONDS_PER_MINUTE, 1, "m", "s"},
    };
    size_t i = 0;

    while (duration_s < units[i].large_unit_s)
        i++;
    snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%lld %s %lld %s",
             (long long)(duration_s / units[i].large_unit_s), units[i].large_unit_name,
             (long long)(duration_s % units[i].large_unit_s / units[i].small_unit_s),
             units[i].small_unit_name);
    return text;
}

const char *display_format_duration(int64_t duration_ns, char text[DISPLAY_DURATION_TEXT_BYTES])
{
    if (duration_ns >= SECONDS_PER_MINUTE * NS_PER_S)
        return format_duration_in_two_units(duration_ns / NS_PER_S, text);
    if (duration_ns >= 10 * NS_PER_S)
        snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%d s", (int)(duration_ns / NS_PER_S));
    else if (duration_ns >= NS_PER_S)
        snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%d.%d s", (int)(duration_ns / NS_PER_S),
                 (int)(duration_ns % NS_PER_S / (100 * NS_PER_MS)));
    else if (duration_ns >= NS_PER_MS)
        snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%d ms", (int)(duration_ns / NS_PER_MS));
    else if (duration_ns >= NS_PER_US)
        snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%d us", (int)(duration_ns / NS_PER_US));
    else
        snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "0 s");
    return text;
}

const char *display_format_occurrence_count(uint64_t count, char text[DISPLAY_DURATION_TEXT_BYTES])
{
    snprintf(text, DISPLAY_DURATION_TEXT_BYTES, "%llu times", (unsigned long long)count);
    return count == 1 ? "once" : text;
}

static const char *format_time(int64_t wall_ns, bool is_utc, char text[DISPLAY_TIME_TEXT_BYTES])
{
    const time_t wall_s = (time_t)(wall_ns / NS_PER_S);
    struct tm fields = {0};

    if (is_utc)
        gmtime_r(&wall_s, &fields);
    else
        localtime_r(&wall_s, &fields);
    const size_t used_bytes = strftime(text, DISPLAY_TIME_TEXT_BYTES,
                                       is_utc ? "%Y-%m-%dT%H:%M:%S" : "%Y-%m-%d %H:%M:%S", &fields);
    snprintf(text + used_bytes, DISPLAY_TIME_TEXT_BYTES - used_bytes, ".%03d%s",
             (int)(wall_ns % NS_PER_S / NS_PER_MS), is_utc ? "Z" : "");
    return text;
}

const char *display_format_local_time(int64_t wall_ns, char text[DISPLAY_TIME_TEXT_BYTES])
{
    return format_time(wall_ns, false, text);
}

const char *display_format_utc_time(int64_t wall_ns, char text[DISPLAY_TIME_TEXT_BYTES])
{
    return format_time(wall_ns, true, text);
}

/*
 * Returns the length of the UTF-8 character at `bytes`, or 0 if it is invalid or a control
 * character.
 */
static size_t get_printable_char_length(const unsigned char *bytes)
{
    size_t continuation_bytes;

    if (bytes[0] < 0x80)
        return bytes[0] >= 0x20 && bytes[0] != 0x7f;
    /* Reject the C1 control characters; U+009B, for example, starts a terminal escape sequence. */
    if (bytes[0] == 0xc2 && bytes[1] >= 0x80 && bytes[1] < 0xa0)
        return 0;
    if (bytes[0] >= 0xc2 && bytes[0] <= 0xdf)
        continuation_bytes = 1;
    else if (bytes[0] >= 0xe0 && bytes[0] <= 0xef)
        continuation_bytes = 2;
    else if (bytes[0] >= 0xf0 && bytes[0] <= 0xf4)
        continuation_bytes = 3;
    else
        return 0;
    /* RFC 3629 section 4: no overlong forms, no surrogates, nothing above U+10FFFF. */
    if ((bytes[0] == 0xe0 && bytes[1] < 0xa0) || (bytes[0] == 0xed && bytes[1] > 0x9f) ||
        (bytes[0] == 0xf0 && bytes[1] < 0x90) || (bytes[0] == 0xf4 && bytes[1] > 0x8f))
        return 0;
    for (size_t i = 1; i <= continuation_bytes; i++) {
        /* Not a continuation byte. This test also stops at the terminating NUL. */
        if ((bytes[i] & 0xc0) != 0x80)
            return 0;
    }
    return continuation_bytes + 1;
}

char *display_sanitize_text(char *text)
{
    size_t i = 0;

    while (text[i] != '\0') {
        const size_t bytes = get_printable_char_length((const unsigned char *)text + i);

        if (bytes == 0)
            text[i++] = '?';
        else
            i += bytes;
    }
    return text;
}
