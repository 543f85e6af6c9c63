/* SPDX-License-Identifier: GPL-2.0-or-later */
/* options - what the command line and the prompts request of regha-setup. */
#ifndef SUPERVISORD_SETUP_OPTIONS_H
#define SUPERVISORD_SETUP_OPTIONS_H

#include "supervisord/tools/setup/answers.h"

#define SETUP_OPTIONS_DNS_NAMES_MAX 16
#define SETUP_OPTIONS_USER_BYTES    128

enum setup_feature {
    SETUP_FEATURE_SHARED_CONFIG,
    SETUP_FEATURE_TLS,
    SETUP_FEATURE_LOGIN,
    SETUP_FEATURE_LOGIN_GUARD, /* `require_login` in regha.conf. */
    SETUP_FEATURE_ROLES,
    SETUP_FEATURE_UNDO,
    SETUP_FEATURE_GC_SCHEDULE,
    SETUP_FEATURE_COUNT,
};

enum setup_move_step {
    SETUP_MOVE_STEP_NONE,
    SETUP_MOVE_STEP_CREATE_STORE, /* Garage is created beside the store that is in use. */
    SETUP_MOVE_STEP_COPY,
    SETUP_MOVE_STEP_END, /* The store stays, but an interrupted move still refuses pushes. */
};

struct setup_options {
    struct setup_answers answers;
    const char *join_source; /* A join file, "-" for a token on standard input, or NULL. */
    /* The backup of a lost cluster, and the start of a snapshot's name; NULL if not given. */
    const char *restore_source, *restore_snapshot;
    /* The operator's certificate and key for the registry; NULL if not given. */
    const char *certificate_path, *private_key_path;
    const char *storage_ca_path;    /* The CA file to install for the storage; NULL if not given. */
    const char *garage_config_path; /* NULL selects /etc/garage.toml. */
    /* The directory of the Garage to create, or ""; and that program, or NULL to search for it. */
    char store_directory[SETTINGS_STORE_DIRECTORY_BYTES];
    const char *garage_program;
    bool recovers_store;
    bool moves_images;
    enum setup_move_step move_step; /* What this run does for `moves_images`. */
    bool adopts;                    /* The cluster takes over this machine's docker-registry. */
    bool is_move_pending; /* That registry keeps its storage in this run, and gets another later. */
    bool is_move_next;    /* That move follows at once, so this run prints no summary. */
    const char *dns_names[SETUP_OPTIONS_DNS_NAMES_MAX];
    size_t dns_name_count;
    char public_name[256];                     /* The DNS name that clients use, or "". */
    bool constrains_ca;                        /* A new CA gets name constraints. */
    bool requires_constrained_ca;              /* An existing CA must have them. */
    bool enables[SETUP_FEATURE_COUNT];         /* False leaves the feature as it is. */
    char login_user[SETUP_OPTIONS_USER_BYTES]; /* The user to add with SETUP_FEATURE_LOGIN. */
    char backup_location[SETUP_ANSWERS_DIRECTORY_BYTES]; /* For `backup init`, or "". */
    bool selects_recommended;
    bool opens_firewall;
    bool keeps_join_file;
    bool assume_yes; /* Never prompt. */
    bool dry_run;    /* Only list the changes. */
    bool prints_json;
    bool is_verbose;           /* Also list the files and units of a new node. */
    bool resets, forces_reset; /* The command is `reghactl reset`. */

    bool is_from_draft; /* The answers come from a draft, and are complete. */
    bool is_correction; /* That draft replaces another, which other nodes may still run. */
    bool is_confirmed;  /* The operator has accepted the correction of a draft. */
    /* The backup directory of a replaced draft, or "". This cluster may take its snapshots over. */
    char former_backup_location[SETUP_ANSWERS_DIRECTORY_BYTES];
};

#endif
