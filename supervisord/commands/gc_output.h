/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_output - writes the results of the commands that run regha-gc, as text or JSON.
 */
#ifndef SUPERVISORD_COMMANDS_GC_OUTPUT_H
#define SUPERVISORD_COMMANDS_GC_OUTPUT_H

#include "supervisord/commands/call.h"
#include "supervisord/core/gc/coordinator.h"

/* The strftime(3) format of a run's start in UTC, which identifies the run. */
#define GC_OUTPUT_RUN_FORMAT          "%Y%m%dT%H%M%SZ"
#define GC_OUTPUT_SHORT_DIGEST_LENGTH 19 /* "sha256:" and 12 digits. */

/* Describes the progress or the outcome of any task but a collection in one sentence. */
void gc_output_format_summary(const struct gc_coordinator_run *run,
                              char text[WORLD_GC_SUMMARY_BYTES]);

/* Writes `summary` and the lists of the finished `run`, and returns `status`. */
int gc_output_write(struct command_call *call, int status, const char *summary,
                    const struct gc_coordinator_run *run);

#endif
