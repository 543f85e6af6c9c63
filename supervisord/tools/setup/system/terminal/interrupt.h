/* SPDX-License-Identifier: GPL-2.0-or-later */
/* interrupt - Ctrl-C in setup and reset, both of which can be repeated after any step. */
#ifndef SUPERVISORD_SETUP_SYSTEM_TERMINAL_INTERRUPT_H
#define SUPERVISORD_SETUP_SYSTEM_TERMINAL_INTERRUPT_H

#include <signal.h>

#include "base/cleanup.h"

/* Makes SIGINT print how to continue before it ends the program. */
void setup_interrupt_init(void);

/* Delays the terminating signals during a few short steps that belong together. */
#define SETUP_INTERRUPT_BLOCK_IN_SCOPE()                                                           \
    CLEANUP(setup_interrupt_restore)                                                               \
    const sigset_t old_mask = setup_interrupt_block()

sigset_t setup_interrupt_block(void);
void setup_interrupt_restore(const sigset_t *old_mask);

#endif
