/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For LD_PRELOAD: kills regha-setup when its trace has the text in KILL_AT_TRACE. */
#undef _FORTIFY_SOURCE
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int print_or_kill(int fd, const char *format, va_list arguments)
{
    const char *trigger = getenv("KILL_AT_TRACE");
    char line[256];
    va_list copy;

    va_copy(copy, arguments);
    vsnprintf(line, sizeof(line), format, copy);
    va_end(copy);
    if (trigger && strstr(line, trigger))
        raise(SIGKILL);
    return vdprintf(fd, format, arguments);
}

int dprintf(int fd, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const int r = print_or_kill(fd, format, arguments);
    va_end(arguments);
    return r;
}

int __dprintf_chk(int fd, int flag, const char *format, ...)
{
    va_list arguments;

    (void)flag;
    va_start(arguments, format);
    const int r = print_or_kill(fd, format, arguments);
    va_end(arguments);
    return r;
}
