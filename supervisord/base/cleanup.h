/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cleanup - local variables that are released automatically on return (gcc and clang). */
#ifndef BASE_CLEANUP_H
#define BASE_CLEANUP_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define CLEANUP(function) __attribute__((cleanup(function)))

static inline void cleanup_close(const int *fd)
{
    if (*fd >= 0)
        close(*fd);
}

static inline void cleanup_close_and_reset(int *fd)
{
    cleanup_close(fd);
    *fd = -1;
}

/* Only for a stream that is read, because an error of fclose() is ignored. */
static inline void cleanup_fclose(FILE *const *file)
{
    if (*file)
        fclose(*file);
}

static inline void cleanup_free_string(char *const *string)
{
    free(*string);
}

/* Transfers ownership of the descriptor, so that the local variable no longer closes it. */
static inline int cleanup_take_fd(int *fd)
{
    int owned_fd = *fd;
    *fd = -1;
    return owned_fd;
}

#endif
