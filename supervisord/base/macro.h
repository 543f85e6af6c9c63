/* SPDX-License-Identifier: GPL-2.0-or-later */
/* macro - general-purpose macros: ARRAY_SIZE, MIN and MAX. */
#ifndef BASE_MACRO_H
#define BASE_MACRO_H

/* Number of elements in an array. -Wsizeof-pointer-div reports a pointer argument. */
#define ARRAY_SIZE(array) (sizeof(array) / sizeof((array)[0]))

/*
 * One argument is evaluated twice, so arguments must have no side effects. Library headers that
 * include <sys/param.h> define both macros in the same way.
 */
#ifndef MIN
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))
#endif

#endif
