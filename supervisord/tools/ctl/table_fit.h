/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * table_fit - fits a table to the width of the terminal.
 *
 * reghad writes tables at their full width, because programs read them too. For a terminal, this
 * module drops columns that are empty in every row. Columns that still do not fit are printed in
 * further blocks below, each repeating the first column. Long text in the last column is wrapped.
 */
#ifndef SUPERVISORD_CTL_TABLE_FIT_H
#define SUPERVISORD_CTL_TABLE_FIT_H

#include <stddef.h>
#include <stdio.h>

/*
 * Returns the terminal's width in columns, or 0 if `out` is not a terminal or the width is unknown.
 */
size_t ctl_table_fit_get_terminal_width(FILE *out);

/*
 * Writes the table `text` fitted to `width` terminal columns. Text that is not a table, or that
 * already fits, is written unchanged.
 */
void ctl_table_fit_write(const char *text, size_t bytes, size_t width, FILE *out);

#endif
