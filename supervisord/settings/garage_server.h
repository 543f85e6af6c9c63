/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * garage_server - finds the Garage server on this host, and reads its configuration file.
 *
 * That file holds secrets, and reghad may neither read it nor see Garage's process. So reghad
 * writes PROCESS_STORE_TRIGGER, and `regha-admin store` then saves a struct garage_server.
 */
#ifndef SUPERVISORD_SETTINGS_GARAGE_SERVER_H
#define SUPERVISORD_SETTINGS_GARAGE_SERVER_H

#include <stdio.h>

#include "supervisord/settings/check/garage.h"

struct settings;

/* Returns the number of nodes that should run Garage, or 0 if this node is not one of them. */
size_t garage_server_count_nodes(const struct settings *settings);

/*
 * Reads `path`, or if that is NULL the file of the running server, or else GARAGE_TOML_PATH.
 * Blocks. Returns 0, or a negative errno with the reason in `ret_server->error`.
 */
int garage_server_inspect(const char *path, struct garage_server *ret_server);

/* Prints each finding of check/garage.h as a line that starts with `prefix`. */
void garage_server_print_warnings(const struct garage_server *server, size_t node_count,
                                  const char *prefix, FILE *out);

/* Replaces Garage's directories with paths at which reghad can measure their free space. Blocks. */
void garage_server_replace_hidden_paths(struct garage_server *server);

/* Both return 0 or a negative errno. The file is on tmpfs, so they do not block. */
int garage_server_save(const struct garage_server *server);
int garage_server_load(struct garage_server *ret_server);

#endif
