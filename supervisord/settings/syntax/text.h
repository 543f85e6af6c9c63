/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * syntax/text - reads the configuration and its includes into one string that is safe to parse.
 *
 * libconfig 1.5 (Debian 12) exits the process if an @include names a directory, blocks forever on a
 * FIFO, concatenates two strings if a comma is missing, and wraps integers of more than 32 bits. It
 * is therefore never allowed to open a file, and input that it would misread is caught first.
 * Comments are removed, but line breaks are kept so that each line can be traced to its file.
 */
#ifndef SUPERVISORD_SETTINGS_SYNTAX_TEXT_H
#define SUPERVISORD_SETTINGS_SYNTAX_TEXT_H

#include <stdint.h>

#include "base/arena.h"
#include "supervisord/settings/syntax/diagnostic.h"
#include "supervisord/settings/syntax/scan.h"

#define SETTINGS_TEXT_BYTES_MAX         (1024 * 1024) /* Total size of all files. */
#define SETTINGS_TEXT_INCLUDE_DEPTH_MAX 8             /* Maximum nesting of includes. */
#define SETTINGS_TEXT_INCLUDES_MAX      64

struct settings_text {
    char *bytes; /* NUL-terminated. */
    struct settings_text_segment *segments;
    size_t segment_count;
};

/*
 * Reads `path` and its includes. Returns 0, or -EINVAL after adding the first error to `errors`;
 * later errors would be unreliable. An @include is relative to the directory of `path`.
 */
int settings_text_read(const char *path, struct arena *arena, struct diagnostics *errors,
                       struct settings_text *ret_text);

/* Returns a non-zero hash of the text that ignores comments and whitespace. */
uint32_t settings_text_hash(const struct settings_text *text);

/* Maps a line of the combined text to its original file and line. */
struct source_location settings_text_location(const struct settings_text *text, unsigned line);

#endif
