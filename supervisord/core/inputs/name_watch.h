/* SPDX-License-Identifier: GPL-2.0-or-later */
/* name_watch - resolves each registry's public name in a child process, only for `show health`. */
#ifndef SUPERVISORD_CORE_INPUTS_NAME_WATCH_H
#define SUPERVISORD_CORE_INPUTS_NAME_WATCH_H

#include "supervisord/core/state/state.h"

void name_watch_init(struct core *core);
void name_watch_fini(struct core *core);

/* Call every second. */
void name_watch_poll(struct core *core, struct monotime now);

#endif
