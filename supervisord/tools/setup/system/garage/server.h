/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server - installs and starts this node's server of the Garage that regha creates.
 *
 * It never touches a server, a file or a directory of a different origin, and deletes nothing.
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_GARAGE_SERVER_H
#define SUPERVISORD_SETUP_SYSTEM_GARAGE_SERVER_H

#include <limits.h>

#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/setup/model/choices.h"

#define SETUP_GARAGE_UNIT_PATH    "/etc/systemd/system/" MANAGED_STORE_UNIT
#define SETUP_GARAGE_ID_FILE_NAME "regha-store-id"

struct setup_garage_server {
    /* Set by the caller. */
    const struct settings *settings;
    struct setup_server_choices requested;
    bool is_founder;   /* This node founds or rebuilds the cluster. */
    bool may_be_empty; /* This node founds or joins the cluster. */
    bool is_for_move;  /* The registry uses another store, and the move creates the bucket. */

    struct admin_garage_files files;
    char program[PATH_MAX], unit_script[PATH_MAX];
    char
        metadata_directory[PATH_MAX]; /* Has "meta". The store's directory unless it is separate. */
    bool creates_directories, writes_config, writes_unit, starts;
    bool has_new_peers; /* garage.toml lists other servers than the cluster has. */
};

/* `directory` is that of the Garage, and NULL or "" without one. */
int setup_garage_server_validate(const struct setup_server_choices *choices, const char *directory,
                                 struct err *err);

/* Makes the choices the default for the nodes that join later. */
int setup_garage_server_stage_defaults(const struct setup_server_choices *choices,
                                       struct admin_change *change, struct err *err);

/* Finds out what setup_garage_server_install() has to do. Changes nothing. */
int setup_garage_server_inspect(struct setup_garage_server *server,
                                const struct admin_snapshot *files, struct err *err);

/* The part of the plan that names a new, separate metadata directory. `server` may be all zero. */
void setup_garage_server_print_metadata_plan(const struct setup_garage_server *server, FILE *out);

/* Warns if a new server gets a slow disk. */
void setup_garage_server_warn(const struct setup_garage_server *server);

/* Waits until the server answers, and returns its status. */
int setup_garage_server_install(const struct setup_garage_server *server,
                                struct admin_layout_status *ret_status, struct err *err);

/* Saves the servers of `server->files.record` for the next start. */
int setup_garage_server_save_peers(const struct setup_garage_server *server, struct err *err);

/* Finds the directory of a server whose garage.toml is from setup. Needs no regha.conf. */
bool setup_garage_server_find_directory(char ret_directory[PATH_MAX]);

/* Whether setup has prepared `directory`, for any cluster. */
bool setup_garage_server_has_id_file(const char *directory);

#endif
