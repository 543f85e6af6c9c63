/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup_store - asks the MinIO of the answers, with their keys, and waits for it.
 *
 * Returns 0 or a negative errno with a sentence that names the cause; never a secret in it.
 */
#ifndef SUPERVISORD_SETUP_STORE_H
#define SUPERVISORD_SETUP_STORE_H

#include "base/err.h"
#include "supervisord/setup/answers.h"

/* Is there a MinIO? Needs no keys. */
int setup_store_find(const struct setup_answers *answers, struct err *err);

/* A signed read: 1 if the bucket is there, 0 if not. */
int setup_store_read(const struct setup_answers *answers, struct err *err);

int setup_store_make_bucket(const struct setup_answers *answers, struct err *err);

/* Write a small object and remove it. */
int setup_store_write(const struct setup_answers *answers, struct err *err);

/* Whether the registry at `url` answers an HTTP request at all; its certificate is not judged. */
bool setup_store_registry_responds(const char *url);

/*
 * Push an empty image there that regha's probe can read: while there is none the registry logs an
 * error for each probe. Returns 1; 0: there is one already; or a negative errno: it was refused.
 */
int setup_store_push(const char *url);

#endif
