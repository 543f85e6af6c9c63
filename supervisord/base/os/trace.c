/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/os/trace.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"

#define VARIABLE "REGHA_TRACE"

void trace_enable(void)
{
    (void)setenv(VARIABLE, "1", 1);
}

bool trace_is_enabled(void)
{
    return getenv(VARIABLE) != NULL;
}

void trace_write(const char *format, ...)
{
    const int saved_errno = errno;
    char text[LINE_MAX], quoted[LINE_MAX];
    struct tm utc = {0};
    va_list arguments;

    if (!trace_is_enabled())
        return;
    const int64_t now_ns = wall_clock_ns();
    gmtime_r(&(time_t){now_ns / NS_PER_S}, &utc);
    va_start(arguments, format);
    strbuf_vformat_message(text, sizeof(text), format, arguments);
    va_end(arguments);
    dprintf(STDERR_FILENO, TRACE_PREFIX "%02d:%02d:%02d.%03dZ %s\n", utc.tm_hour, utc.tm_min,
            utc.tm_sec, (int)(now_ns % NS_PER_S / NS_PER_MS),
            log_quote(text, quoted, sizeof(quoted)));
    errno = saved_errno;
}

void trace_program(const char *const *arguments)
{
    char text[LINE_MAX];
    struct strbuf line = strbuf_from_buffer(text, sizeof(text));

    for (; *arguments; arguments++)
        strbuf_add_item(&line, " ", "%s", *arguments);
    trace_write("run %s", text);
}
