/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/terminal/interrupt.h"

#include <unistd.h>

#include "base/file.h"

static void handle_interrupt(int signal_number)
{
    static const char text[] = "\nInterrupted. To continue, run the same command again.\n";

    (void)file_write_all(STDERR_FILENO, text, sizeof(text) - 1);
    (void)raise(signal_number);
}

void setup_interrupt_init(void)
{
    const struct sigaction action = {.sa_handler = handle_interrupt, .sa_flags = (int)SA_RESETHAND};
    struct sigaction inherited;

    /* A shell starts its background jobs with SIGINT ignored. */
    if (sigaction(SIGINT, NULL, &inherited) == 0 && inherited.sa_handler != SIG_IGN)
        sigaction(SIGINT, &action, NULL);
}

sigset_t setup_interrupt_block(void)
{
    sigset_t signals, old_mask;

    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGPIPE);
    sigprocmask(SIG_BLOCK, &signals, &old_mask);
    return old_mask;
}

void setup_interrupt_restore(const sigset_t *old_mask)
{
    sigprocmask(SIG_SETMASK, old_mask, NULL);
}
