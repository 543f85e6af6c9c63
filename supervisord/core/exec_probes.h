/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exec_probes - takes the commands of exec probes to regha-launcher, and their results back.
 */
#ifndef SUPERVISORD_CORE_EXEC_PROBES_H
#define SUPERVISORD_CORE_EXEC_PROBES_H

#include "base/monotime.h"
#include "registry-launcher/message.h"

struct core;

/* The probes' door: call before any probe is there. */
void exec_probes_open(struct core *core);

/*
 * Send the attempts under way, as a part of a whole set of goals. Returns how many; -1: the channel
 * is lost.
 */
int exec_probes_send(struct core *core);

void exec_probes_handle_status(struct core *core, const struct registry_exec_status *status,
                               struct monotime now);

#endif
