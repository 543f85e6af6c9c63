/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/trimmer - runs regha-gc for each managed cache in turn, on the Active node.
 *
 * These runs are frequent. They have their own slot in regha-launcher and take no lease, so that they
 * and the coordinator's jobs never wait for each other.
 */
#ifndef SUPERVISORD_CORE_GC_TRIMMER_H
#define SUPERVISORD_CORE_GC_TRIMMER_H

#include "supervisord/core/state/state.h"

int gc_trimmer_new(struct core *core, struct err *err);
void gc_trimmer_free(struct core *core);

/* Adopts the peers' measurements, and starts a run that is due. */
void gc_trimmer_run_periodic_checks(struct core *core, struct monotime now);

#endif
