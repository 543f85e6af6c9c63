/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pointers - the objects of a test's array, as the world has them.
 */
#ifndef TESTS_SUPERVISORD_POINTERS_H
#define TESTS_SUPERVISORD_POINTERS_H

#include <stddef.h>

#include "base/macro.h"

/* `pointers[n]` becomes the address of `objects[n]`; both are arrays of one length. */
#define FILL_POINTERS(pointers, objects)                                                           \
    for (size_t point = 0; point < ARRAY_SIZE(pointers); point++)                                  \
    (pointers)[point] = &(objects)[point]

#endif
