/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * os/trace - the lines of --verbose, as evidence for a bug report.
 *
 * They go to standard error, and the write may block, so no daemon turns the trace on. The switch is
 * in the environment, where the children of a command inherit it.
 */
#ifndef SUPERVISORD_BASE_OS_TRACE_H
#define SUPERVISORD_BASE_OS_TRACE_H

#define TRACE_PREFIX "trace " /* Begins each line. */

void trace_enable(void);
bool trace_is_enabled(void);

/* Writes one line with the time, if the trace is on. Control characters are escaped. */
__attribute__((format(printf, 1, 2))) void trace_write(const char *format, ...);

/* Call it before the program starts. No program gets a secret as an argument. */
void trace_program(const char *const *arguments);

#endif
