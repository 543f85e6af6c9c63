/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trace - prints what happens in a run, and ends the run at a violation. */
#ifndef TESTS_SIMULATION_TRACE_H
#define TESTS_SIMULATION_TRACE_H

#include <stdio.h>

#include "tests/supervisord/simulation/machine.h"

#define SIM_EXIT_VIOLATION 10

void sim_trace_enable(void);
bool sim_trace_is_enabled(void);

/* Prints a line with the time and the current machine. */
__attribute__((format(printf, 1, 2))) void sim_trace(const char *format, ...);
__attribute__((format(printf, 2, 3))) void sim_trace_at(const struct sim_machine *machine,
                                                        const char *format, ...);

/* The standard output of the simulated programs. */
FILE *sim_trace_stream(void);

/* Prints "violation: INVARIANT: DETAILS" and exits with SIM_EXIT_VIOLATION. */
__attribute__((format(printf, 2, 3), noreturn)) void sim_fail(const char *invariant,
                                                              const char *format, ...);

#endif
