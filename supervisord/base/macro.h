/* SPDX-License-Identifier: GPL-2.0-or-later */
/* macro - general-purpose macros: ARRAY_SIZE, MIN and MAX. */
#ifndef BASE_MACRO_H
#define BASE_MACRO_H

/* Provides MIN and MAX. Both evaluate one argument twice, so arguments must have no side effects. */
#include <sys/param.h>

/* Number of elements in an array. -Wsizeof-pointer-div reports a pointer argument. */
#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))

#endif
