/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sealed - bytes in a memory file that stay as they are, for another process to map.
 */
#ifndef SUPERVISORD_BASE_IPC_SEALED_H
#define SUPERVISORD_BASE_IPC_SEALED_H

#include <stdbool.h>
#include <stddef.h>

/* A copy of `bytes`. Returns the descriptor or a negative errno. */
int sealed_new(const void *bytes, size_t length_bytes);

/* Has the file so many bytes, at least one, and all seals, so that no process can change it? */
bool sealed_is_valid(int fd, size_t length_bytes);

/*
 * Its bytes to read, until munmap(); NULL: errno says why not. The mapping is a private one, for Linux before 6.7
 * refuses to share a file that is sealed against writing.
 */
void *sealed_map(int fd, size_t length_bytes);

#endif
