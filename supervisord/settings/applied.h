/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * applied - root's copy of the regha.conf that this node has installed from the shared configuration.
 *
 * While files have edits that were not applied, reghad reads the copy, so that neither a restart nor
 * another node's change puts the edits into effect. The copy starts with one comment for each shared
 * file that reghad may read, with the file's digest and path.
 */
#ifndef SUPERVISORD_SETTINGS_APPLIED_H
#define SUPERVISORD_SETTINGS_APPLIED_H

#include "base/os/process.h"

#define SETTINGS_APPLIED_PATH        PROCESS_RUNTIME_DIR "/applied.conf"
#define SETTINGS_APPLIED_FILE_FORMAT "# %s %s\n"

/* Whether a file that the copy lists has changed. */
bool settings_applied_has_edits(void);

/* Returns SETTINGS_APPLIED_PATH if `path` is the shared regha.conf and there are edits, else `path`. */
const char *settings_applied_select(const char *path);

#endif
