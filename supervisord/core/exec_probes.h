/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exec_probes - sends the commands of exec probes to regha-launcher, and passes the results back to
 * the probes.
 */
#ifndef SUPERVISORD_CORE_EXEC_PROBES_H
#define SUPERVISORD_CORE_EXEC_PROBES_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/* Makes the probe set run exec probes through regha-launcher. Call before any probe is added. */
void exec_probes_register_runner(struct core *core);

/*
 * Sends the commands of all pending exec probes to regha-launcher, as part of a full update of its
 * desired state. Returns the number sent, or -1 if the channel is lost.
 */
int exec_probes_resend_pending(struct core *core);

void exec_probes_handle_status(struct core *core, const struct registry_exec_probe_status *status,
                               struct monotime now);

#endif
