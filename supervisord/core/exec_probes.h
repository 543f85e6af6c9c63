/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exec_probes - has regha-launcher run the programs of exec probes, and passes the results back to
 * the probes.
 */
#ifndef SUPERVISORD_CORE_EXEC_PROBES_H
#define SUPERVISORD_CORE_EXEC_PROBES_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/* Registers regha-launcher as the runner of exec probes. Call before any probe is added. */
void exec_probes_register_runner(struct core *core);

/*
 * Resends the run requests of all pending exec probes, when reghad sends regha-launcher its
 * complete desired state. Returns the number sent, or -1 if the connection is lost.
 */
int exec_probes_resend_pending(struct core *core);

void exec_probes_handle_status(struct core *core, const struct registry_exec_probe_status *status,
                               struct monotime now);

#endif
