/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text_splice - line arithmetic and replacement for the editors of configuration files. */
#ifndef SUPERVISORD_DISTRIBUTION_TEXT_SPLICE_H
#define SUPERVISORD_DISTRIBUTION_TEXT_SPLICE_H

#include <stddef.h>

/* Returns the line break that `text` uses: "\r\n" or "\n". */
const char *text_splice_line_break(const char *text);

/*
 * For the line that contains `offset`, these return the offset of its first character, of its line
 * break, and of the next line. The last two stop at the end of the text.
 */
size_t text_splice_line_start(const char *text, size_t offset);
size_t text_splice_line_end(const char *text, size_t offset);
size_t text_splice_next_line(const char *text, size_t offset);

/*
 * Returns a copy of `text` in which the formatted string replaces the bytes from `start` to `end`,
 * or NULL if out of memory.
 */
__attribute__((format(printf, 4, 5))) char *
text_splice_replace(const char *text, size_t start, size_t end, const char *format, ...);

#endif
