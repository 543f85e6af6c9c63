/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/err.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "base/strbuf.h"

int err_set(struct err *err, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(err->text, sizeof(err->text), format, args);
    va_end(args);
    return -code;
}

int err_set_from_errno(struct err *err, const char *format, ...)
{
    const int code = errno;
    va_list args;

    va_start(args, format);
    strbuf_vformat_message(err->text, sizeof(err->text), format, args);
    va_end(args);
    return err_set(err, code, "%s: %s", err->text, strerror(code));
}
