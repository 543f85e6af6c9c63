/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pointers - builds the pointer arrays that struct world uses from a test's object arrays.
 */
#ifndef TESTS_SUPERVISORD_POINTERS_H
#define TESTS_SUPERVISORD_POINTERS_H

#include <stddef.h>

#include "base/macro.h"

/* Sets each `pointers[n]` to the address of `objects[n]`. Both arrays must have the same length. */
#define FILL_POINTERS(pointers, objects)                                                           \
    for (size_t point = 0; point < ARRAY_SIZE(pointers); point++)                                  \
    (pointers)[point] = &(objects)[point]

#endif
