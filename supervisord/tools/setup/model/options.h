/* SPDX-License-Identifier: GPL-2.0-or-later */
/* options - the parsed command line of regha-setup. Only choices/arguments.c writes to it. */
#ifndef SUPERVISORD_SETUP_MODEL_OPTIONS_H
#define SUPERVISORD_SETUP_MODEL_OPTIONS_H

#include "supervisord/tools/setup/model/choices.h"
#include "supervisord/tools/setup/model/step.h"

/* Only for `reghactl adopt`. --yes implies none of the flags. */
struct setup_adopt_options {
    const char *source, *users_path; /* NULL if not given. */
    bool allows_open_access, keeps_apr1, uses_node_proxy, skips_broken_images, cuts_over;
    const char *proxy_url, *proxy_addresses, *proxy_login_path, *proxy_code, *allowed_networks;
    bool allows_bypass, changes_compose, drops_rules;
};

struct setup_options {
    const char *command; /* The words after "reghactl", such as "store move". */
    enum setup_request request;
    /* Why the options contradict each other, or NULL. That is a failure, not a usage error. */
    const char *conflict;
    struct setup_choices given;

    const char *join_source; /* A join file, "-" for a token on standard input, or NULL. */
    bool keeps_join_file;
    /* The backup of a lost cluster, and the start of a snapshot's name; NULL if not given. */
    const char *restore_source, *restore_snapshot;
    bool is_drill;
    bool forces_reset;
    struct setup_adopt_options adopt;

    bool prepares_node, checks_node; /* See actions/requirements/node.h. */
    bool opens_firewall;
    bool assume_yes; /* Never prompt. */
    bool dry_run;    /* Only list the changes. */
    bool prints_json;
    bool is_verbose; /* Also list the files and units of a new node. */
};

#endif
