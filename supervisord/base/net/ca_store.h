/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/ca_store - finds the CA certificates that the host trusts.
 *
 * The paths that are compiled into libcurl and OpenSSL do not suffice, because the self-contained
 * package brings Debian's libraries to other systems.
 */
#ifndef SUPERVISORD_BASE_NET_CA_STORE_H
#define SUPERVISORD_BASE_NET_CA_STORE_H

/* Two forms of the same certificates. One of the paths may be NULL. */
struct ca_store {
    const char *bundle;    /* One PEM file. */
    const char *directory; /* Indexed by openssl-rehash(1). */
};

struct ca_store ca_store_find(void);

#endif
