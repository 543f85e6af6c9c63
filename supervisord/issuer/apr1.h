/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apr1 - the MD5 password scheme of htpasswd(1), which adopted users may have.
 *
 * The scheme is crypt(3)'s "$1$" with another prefix. The prefix is hashed too, so libcrypt cannot
 * compute it. apr-util can, but would add four libraries to the process that handles passwords.
 */
#ifndef SUPERVISORD_ISSUER_APR1_H
#define SUPERVISORD_ISSUER_APR1_H

/* Returns false if `hash` is no apr1 hash. The comparison takes constant time. */
bool issuer_apr1_matches(const char *password, const char *hash);

#endif
