/* SPDX-License-Identifier: GPL-2.0-or-later */
/* colour - highlights state names such as "up" and "down" on a terminal. */
#ifndef SUPERVISORD_CTL_COLOUR_H
#define SUPERVISORD_CTL_COLOUR_H

#include <stdio.h>

/* Returns true if `out` is a colour terminal and NO_COLOR is not set. */
bool ctl_colour_is_enabled(FILE *out);

/* Writes `text` unchanged, except that state names are coloured. */
void ctl_colour_write(const char *text, size_t bytes, FILE *out);

#endif
