/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report - what setup prints about an existing registry, whether or not it adopts it. */
#ifndef SUPERVISORD_SETUP_ADOPT_TAKEOVER_REPORT_H
#define SUPERVISORD_SETUP_ADOPT_TAKEOVER_REPORT_H

#include "supervisord/tools/setup/facts/facts.h"

/* Warns if a new node will no longer serve the images of its docker-registry. */
void setup_takeover_report_abandoned_images(const struct setup_facts *facts);

/* Returns true if a move is pending, so that the usual next step does not apply. */
bool setup_takeover_report_next_step(const struct setup_facts *facts);

void setup_takeover_report_pending_move(struct admin_call *call);
void setup_takeover_report_end(const struct setup_machine *machine);

#endif
