/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * choices - the cluster that a step of setup is to bring about.
 *
 * A step copies the choices of the command line, and completes its copy from a draft, the existing
 * files and the prompts. They do not change once the plan is built.
 */
#ifndef SUPERVISORD_SETUP_MODEL_CHOICES_H
#define SUPERVISORD_SETUP_MODEL_CHOICES_H

#include "supervisord/tools/setup/model/answers.h"

#define SETUP_CHOICES_DNS_NAMES_MAX 16
#define SETUP_CHOICES_USER_BYTES    128

enum setup_feature {
    SETUP_FEATURE_SHARED_CONFIG,
    SETUP_FEATURE_TLS,
    SETUP_FEATURE_LOGIN,
    SETUP_FEATURE_ROLES,
    SETUP_FEATURE_GC_SCHEDULE,
    SETUP_FEATURE_COUNT,
};

enum setup_move_phase {
    SETUP_MOVE_PHASE_NONE,
    SETUP_MOVE_PHASE_CREATE_STORE, /* Garage is created beside the store that is in use. */
    SETUP_MOVE_PHASE_COPY,
    SETUP_MOVE_PHASE_END, /* The store stays, but an interrupted move still refuses pushes. */
};

/* For this node's server of a created Garage. Other modules pass them on to system/garage/server.h as a whole. */
struct setup_server_choices {
    const char *program; /* NULL selects the program in use, or an installed one. */
    char metadata_directory[SETTINGS_STORE_DIRECTORY_BYTES]; /* Or "". */
};

struct setup_adoption;
struct setup_drill;

struct setup_choices {
    struct setup_answers answers;

    const char *storage_ca_path;    /* The CA file to install for the storage; NULL if not given. */
    const char *garage_config_path; /* NULL selects /etc/garage.toml. */
    char store_directory[SETTINGS_STORE_DIRECTORY_BYTES]; /* Of the Garage to create, or "". */
    struct setup_server_choices server;
    enum setup_move_phase move_phase;

    /* The operator's certificate and key for the registry; NULL if not given. */
    const char *certificate_path, *private_key_path;
    const char *dns_names[SETUP_CHOICES_DNS_NAMES_MAX];
    size_t dns_name_count;
    char public_name[256];                     /* The DNS name that clients use, or "". */
    char login_user[SETUP_CHOICES_USER_BYTES]; /* The user to add with SETUP_FEATURE_LOGIN. */

    bool enables[SETUP_FEATURE_COUNT];  /* False leaves the feature as it is. */
    bool declines[SETUP_FEATURE_COUNT]; /* An option keeps setup from proposing the feature. */
    bool selects_recommended;
    bool uses_node_proxy;                                /* False leaves the proxy as it is. */
    char backup_location[SETUP_ANSWERS_DIRECTORY_BYTES]; /* For `backup init`, or "". */

    struct setup_adoption *adoption; /* NULL unless `reghactl adopt` founds the cluster. */
    const struct setup_drill *drill; /* NULL unless the new cluster is one. */
    bool is_correction; /* This cluster replaces a draft, which other nodes may still run. */
    /* The backup directory of that draft, or "". This cluster may take its snapshots over. */
    char former_backup_location[SETUP_ANSWERS_DIRECTORY_BYTES];
};

bool setup_choices_name_storage(const struct setup_choices *choices);

#endif
