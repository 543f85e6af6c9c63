/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup - from installed programs to the first pull: asks, looks, lists what it would change, does it,
 * and says what clients and the other nodes need.
 */
#ifndef SUPERVISORD_SETUP_H
#define SUPERVISORD_SETUP_H

#include "base/err.h"
#include "supervisord/setup/answers.h"

struct setup_options {
    struct setup_answers answers; /* as far as options give them */
    const char *join;             /* a file of another node, which answers all; else NULL */
    const char *certificate, *private_key; /* files; NULL: as it is */
    bool assume_yes;                       /* nobody is asked */
    bool dry_run;                          /* nothing is changed */
};

/* Returns 0, or a negative errno with the cause; then what was done before has been told. */
int setup_run(struct setup_options *options, struct err *err);

#endif
