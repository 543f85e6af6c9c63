/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * empty - warns of the empty words of a command that changes something.
 *
 * Such a word usually is an unset variable of a script. reghad never sees it, because reghactl joins
 * the words with spaces, and scripts rely on that.
 */
#ifndef SUPERVISORD_CTL_EMPTY_H
#define SUPERVISORD_CTL_EMPTY_H

#include "base/cli/line.h"
#include "supervisord/tools/ctl/session.h"

/* For a command of reghad: writes to standard error what it acts on without the blank words. */
void ctl_empty_warn_of_dropped_words(const struct ctl_session *session, char *const *words,
                                     size_t count);

/* For another program, which receives the empty words and rejects most of them. */
void ctl_empty_warn_of_values(const struct cli_line *line);

#endif
