/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_merge - what the nodes' files say, as the one configuration of all nodes.
 *
 * Where they differ and may not, the first file's word is taken, and the difference is noted.
 */
#ifndef SUPERVISORD_IMPORT_MERGE_H
#define SUPERVISORD_IMPORT_MERGE_H

#include "supervisord/import/model.h"

/* `sources` share arena, notes and host; their routers and probes become the configuration's. */
void import_merge_all(struct import_source *sources, size_t count,
                      struct import_config *ret_config);

#endif
