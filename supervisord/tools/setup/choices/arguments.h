/* SPDX-License-Identifier: GPL-2.0-or-later */
/* arguments - turns a command line of regha-setup into its options. */
#ifndef SUPERVISORD_SETUP_CHOICES_ARGUMENTS_H
#define SUPERVISORD_SETUP_CHOICES_ARGUMENTS_H

#include "supervisord/tools/setup/model/options.h"

#define SETUP_ARGUMENTS_CONTINUE (-1)

/*
 * Arguments that begin with no other command are those of `reghactl setup`. Also reads the S3 secret
 * key. Returns SETUP_ARGUMENTS_CONTINUE, or the exit status after it has printed the help or an error.
 */
int setup_arguments_parse(int argc, char **argv, struct setup_options *ret_options);

#endif
