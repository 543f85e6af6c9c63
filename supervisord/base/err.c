/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/err.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int err_set(struct err *err, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(err->text, sizeof(err->text), format, args);
    va_end(args);
    return -code;
}

int err_set_from_errno(struct err *err, const char *format, ...)
{
    const int code = errno;
    va_list args;

    va_start(args, format);
    vsnprintf(err->text, sizeof(err->text), format, args);
    va_end(args);

    size_t used_bytes = strlen(err->text);
    snprintf(err->text + used_bytes, sizeof(err->text) - used_bytes, ": %s", strerror(code));
    return -code;
}
