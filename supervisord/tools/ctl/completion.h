/* SPDX-License-Identifier: GPL-2.0-or-later */
/* completion - `reghactl complete`, which etc/bash-completion/reghactl runs. */
#ifndef SUPERVISORD_CTL_COMPLETION_H
#define SUPERVISORD_CTL_COMPLETION_H

#include <stddef.h>

/*
 * Prints each word that can follow `words` on a line of its own. "@files" stands for a path, and
 * "@TOPIC" for the names that `show TOPIC` lists. Returns the exit status.
 */
int ctl_completion_print(char *const *words, size_t count);

#endif
