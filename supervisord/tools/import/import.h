/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import - implements reghad --import, which converts the keepalived.conf files of one or more
 * nodes into one regha.conf.
 *
 * Each file is read with its includes (keepalived/text.h), its definitions are substituted (keepalived/expand.h), and it
 * is parsed into statements (keepalived/tree.h). The statements are translated into regha's settings
 * (translate.h). The settings of all nodes are then merged (merge.h) and printed. Every line that
 * is not converted exactly produces a diagnostic (keepalived/diag.h). All memory comes from one arena that
 * lasts for the run. No file is modified.
 */
#ifndef SUPERVISORD_IMPORT_H
#define SUPERVISORD_IMPORT_H

#include "supervisord/keepalived/host.h"
#include "supervisord/settings/model/model.h"

#define IMPORT_INPUT_FILES_MAX SETTINGS_NODES_MAX /* One file per node. */

#define IMPORT_EXIT_OK         0
#define IMPORT_EXIT_INCOMPLETE 1  /* Output was printed but needs manual completion or review. */
#define IMPORT_EXIT_FAILED     78 /* Nothing was printed because a file cannot be read. */

/*
 * `file_args` has one FILE, NAME=FILE or NAME@ADDRESS=FILE per node. The configuration goes to
 * streams[0], and the diagnostics also go to streams[1]. Returns the exit status.
 */
int import_run(const struct keepalived_host_ops *host, const char *const *file_args, size_t count,
               FILE *streams[2]);

#endif
