/* SPDX-License-Identifier: GPL-2.0-or-later */
/* state - derives the machine's state from the files that earlier runs of setup have left. */
#ifndef SUPERVISORD_SETUP_JOBS_STATE_H
#define SUPERVISORD_SETUP_JOBS_STATE_H

#include "supervisord/tools/setup/model/step.h"

/* Changes nothing, takes no lock and contacts no other program. */
enum setup_state setup_state_read(void);

#endif
