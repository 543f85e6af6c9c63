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

/* Writes to standard error what the command acts on instead. */
void ctl_empty_warn(const struct ctl_session *session, const struct cli_line *line);

#endif
