/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * key - creates and checks the cluster key, a file of 64 hexadecimal digits.
 *
 * The key is never printed. Its fingerprint reveals nothing, and can be compared between nodes.
 */
#ifndef SUPERVISORD_CTL_KEY_H
#define SUPERVISORD_CTL_KEY_H

#include <stdio.h>

#include "base/err.h"

/*
 * Writes a new key to `path`, which must not exist, with mode 0600 and, if run as root, owner
 * regha. Prints a confirmation and the fingerprint to `out`. Returns 0 or a negative errno.
 */
int ctl_key_create(const char *path, bool as_json, FILE *out, struct err *err);

/* Checks that the file is a valid key that only its owner can read, and prints the fingerprint. */
int ctl_key_check(const char *path, bool as_json, FILE *out, struct err *err);

#endif
