/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * merge - merges the files of all nodes into one cluster configuration.
 *
 * If the files disagree on a setting that must be identical, the first file wins and a diagnostic
 * is added.
 */
#ifndef SUPERVISORD_IMPORT_MERGE_H
#define SUPERVISORD_IMPORT_MERGE_H

#include "supervisord/tools/import/model.h"

/*
 * Merges the nodes, virtual routers and probes of all `sources` into `ret_config`. All sources must
 * use the same arena, diagnostics list and host.
 */
void import_merge_node_configs(struct import_source_file *sources, size_t count,
                               struct import_merged_config *ret_config);

#endif
