/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fit - a table made as narrow as the terminal.
 *
 * reghad writes tables as wide as they are, for programs read them, too. Here, for people alone, columns
 * go that have no value in any row; what is still too wide stands below, beside the first column again;
 * and long sentences in the last one are wrapped.
 */
#ifndef SUPERVISORD_CTL_TABLE_FIT_H
#define SUPERVISORD_CTL_TABLE_FIT_H

#include <stddef.h>
#include <stdio.h>

/* The terminal's columns; 0: it is none, or says nothing. */
size_t ctl_table_fit_width(FILE *out);

/* Text that is no table, or narrow enough, is written as it is. */
void ctl_table_fit_write(const char *text, size_t bytes, size_t width, FILE *out);

#endif
