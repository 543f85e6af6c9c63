/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc/sealed_memfd - immutable bytes in a sealed memfd, for another process to map.
 */
#ifndef SUPERVISORD_BASE_IPC_SEALED_MEMFD_H
#define SUPERVISORD_BASE_IPC_SEALED_MEMFD_H

#include <stddef.h>

/* Creates a sealed memfd with a copy of `bytes`. Returns the descriptor or a negative errno. */
int sealed_memfd_new(const void *bytes, size_t length_bytes);

/*
 * Whether the file has exactly `length_bytes` (at least one) and all seals, so that no process can
 * change it.
 */
bool sealed_memfd_is_valid(int fd, size_t length_bytes);

/*
 * Maps the file read-only; release it with munmap(). Returns NULL with errno set on failure. The
 * mapping is private, because Linux before 6.7 rejects shared mappings of a write-sealed file.
 */
void *sealed_memfd_map(int fd, size_t length_bytes);

#endif
