/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * digest - SHA-256 as a hexadecimal string.
 */
#ifndef BASE_DIGEST_H
#define BASE_DIGEST_H

#include <stddef.h>

/* Size of a SHA-256 digest as text: 64 hexadecimal digits and a NUL. */
#define DIGEST_TEXT_BYTES 65
/* Size of "ALGORITHM:HEX", with up to 15 characters of algorithm, 128 hex digits and a NUL. */
#define DIGEST_WITH_ALGORITHM_BYTES 145

void digest_compute(const void *bytes, size_t length_bytes, char ret_text[DIGEST_TEXT_BYTES]);

/*
 * Whether `text` is exactly 64 lower-case hexadecimal digits. Such a string is safe to use as a
 * file name.
 */
bool digest_is_valid(const char *text);

#endif
