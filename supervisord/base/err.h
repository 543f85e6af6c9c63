/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * err - a human-readable error message.
 *
 * A function that can fail returns 0 or a negative errno. If the number alone does not explain the
 * failure, it also fills in a `struct err`. The caller that does not pass the error on logs it, so
 * that each error is logged once.
 */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#define ERR_TEXT_BYTES 256

struct err {
    char text[ERR_TEXT_BYTES];
};

/*
 * Formats the error message into `err`. `code` is a positive errno value; the function returns it
 * negated, so that a caller can write `return err_set(...)`. A long message loses its middle (see
 * strbuf_format_message()), so a path needs no precision. An argument may be `err->text`.
 */
__attribute__((format(printf, 3, 4))) int err_set(struct err *err, int code, const char *format,
                                                  ...);

/* Like err_set() for the current errno, with ": <strerror>" appended. */
__attribute__((format(printf, 2, 3))) int err_set_from_errno(struct err *err, const char *format,
                                                             ...);

#endif
