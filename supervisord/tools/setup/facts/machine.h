/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine - what is already configured on this machine, or on the node that it joins. */
#ifndef SUPERVISORD_SETUP_FACTS_MACHINE_H
#define SUPERVISORD_SETUP_FACTS_MACHINE_H

#include "base/cli/state.h"
#include "supervisord/settings/host.h"
#include "supervisord/tools/admin/nodes/join.h"
#include "supervisord/tools/setup/model/answers.h"

/* Exists while setup brings a node into service, whose files look complete before the last action. */
#define SETUP_MACHINE_UNFINISHED_PATH "/run/regha/setup-unfinished"

struct setup_machine {
    const struct admin_join *join; /* The other node's files; NULL without --join. */
    struct host *host;
    struct settings_host_ops host_ops;      /* Looks up this machine's addresses and interfaces. */
    char local_address[ADDRESS_TEXT_BYTES]; /* An IPv4 address, for messages and guesses. */

    struct settings *settings; /* regha.conf; NULL if there is none. */
    bool is_reghad_running, was_interrupted;
    char registry_path[REGISTRY_PATH_BYTES]; /* The first registry's config.yml. */
    struct registry_config_info registry;    /* Parsed from that file; zero if there is none. */
    bool has_login;                          /* That file requires a login that can work. */
    /* That file is missing or is a package's example, so setup generates a new one. */
    bool needs_new_registry_config;
    int storage_ca_fd; /* Holds the CA file of a join; otherwise -1. */

    struct setup_answers configured_values; /* From regha.conf and config.yml. */
    /* Defaults for the other values: the nodes of MinIO, and the usual port, bucket and region. */
    struct setup_answers guessed_values;
    const char *minio_volumes_problem; /* Why MINIO_VOLUMES yields no nodes; may be NULL. */
};

/* Call setup_machine_free() even after a failure. */
int setup_machine_inspect(struct setup_machine *machine, const struct admin_join *join,
                          struct err *err);
void setup_machine_free(struct setup_machine *machine);

/* Returns true if regha.conf exists and has a registry. */
bool setup_machine_is_configured(const struct setup_machine *machine);

/* Whether the first registry is in that special state. */
bool setup_machine_has_state(const struct setup_machine *machine, enum cli_state state);

/* Whether the answers name another directory, or another URL, region, bucket or key. */
bool setup_machine_has_other_storage(const struct setup_machine *machine,
                                     const struct setup_answers *answers);

/* Returns true if a program accepts connections on this loopback port. */
bool setup_machine_is_listening(uint16_t port);

/* Resolves a node's host name or address. A name of this machine yields `local_address`. */
bool setup_machine_resolve(const struct setup_machine *machine, const char *host,
                           char ret_address[ADDRESS_TEXT_BYTES]);

/* Sets the address of each node that was given by its host name. */
int setup_machine_resolve_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                                struct err *err);

/* Copies the values that setup manages from a parsed config.yml. */
void setup_machine_copy_registry_values(const struct registry_config_info *info,
                                        const struct registry_storage *storage,
                                        struct setup_answers *answers);

/* Returns true if the files are from a backup, and no cluster runs with them yet. */
bool setup_machine_is_being_rebuilt(const struct setup_machine *machine);

/* Returns true if those files have a policy.gateway outside this machine's subnets. */
bool setup_machine_has_foreign_gateway(const struct setup_machine *machine);

#endif
