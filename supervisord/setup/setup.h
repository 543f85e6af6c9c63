/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup - takes a node from installed packages to a working registry. It prompts for settings,
 * inspects the machine, lists and applies the changes, and prints instructions for clients and the
 * other nodes.
 */
#ifndef SUPERVISORD_SETUP_H
#define SUPERVISORD_SETUP_H

#include "base/err.h"
#include "supervisord/setup/answers.h"

struct setup_options {
    struct setup_answers answers; /* The values given as command-line options. */
    const char
        *join_path; /* Join file from another node, which supplies all values; otherwise NULL. */
    /* Paths of the registry's TLS files; NULL keeps the current TLS configuration. */
    const char *certificate_path, *private_key_path;
    bool assume_yes; /* Never prompt. */
    bool dry_run;    /* Only list the changes. */
};

/*
 * Returns 0, or a negative errno with `err` set. Changes made before a failure have already been
 * printed.
 */
int setup_run(struct setup_options *options, struct err *err);

#endif
