/* SPDX-License-Identifier: GPL-2.0-or-later */
/* destination - the storage that a rebuilt cluster will use, which production may still be using. */
#ifndef SUPERVISORD_SETUP_CHOICES_REBUILD_DESTINATION_H
#define SUPERVISORD_SETUP_CHOICES_REBUILD_DESTINATION_H

#include "supervisord/tools/admin/nodes/join.h"
#include "supervisord/tools/setup/model/options.h"

/* Names the storage of each registry, and prompts if one has images. Writes nothing. */
int setup_destination_confirm(const struct setup_options *options, const struct admin_join *saved,
                              struct err *err);

#endif
