/* SPDX-License-Identifier: GPL-2.0-or-later */
/* os/secrets - prepares a program for handling keys and passwords. */
#ifndef SUPERVISORD_BASE_OS_SECRETS_H
#define SUPERVISORD_BASE_OS_SECRETS_H

/*
 * Disables core dumps and initializes libsodium. Every program that uses libsodium calls this first
 * in main(), because no other function of that library may run earlier. Returns 0, or -EIO after
 * printing the error.
 */
int secrets_init(void);

#endif
