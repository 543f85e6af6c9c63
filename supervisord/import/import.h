/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import - reghad --import: keepalived.conf files of one or more nodes as one regha.conf.
 *
 * For each file an import_source: import_text reads it and what it includes, import_expand replaces
 * its definitions, import_tree keeps the statements, import_translate says them in regha's words.
 * Then import_merge makes one import_config of all sources, and import_write prints it. Each line
 * that is not carried as it was leaves an import_note. All memory is in one arena, which lives as
 * long as the run; no file is changed.
 */
#ifndef SUPERVISORD_IMPORT_H
#define SUPERVISORD_IMPORT_H

#include "supervisord/import/host.h"

#define IMPORT_SOURCES_MAX 32 /* files, one of each node */

#define IMPORT_DONE       0
#define IMPORT_INCOMPLETE 1  /* printed, but something is left to be completed or decided by hand */
#define IMPORT_FAILED     78 /* nothing printed: a file cannot be read */

/*
 * `requests` are FILE, NAME=FILE or NAME@ADDRESS=FILE, one per node. The configuration goes to
 * `out`, what is not carried to `err`, too. Returns the exit status.
 */
int import_run(const struct import_host *host, const char *const *requests, size_t count,
               FILE *streams[2]);

#endif
