/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/ca_store.h"

#include <unistd.h>

#include "base/macro.h"

#define USUAL_DIRECTORY "/etc/ssl/certs"
#define DEBIAN_BUNDLE   USUAL_DIRECTORY "/ca-certificates.crt"
#define DEBIAN_SETTINGS "/etc/ca-certificates.conf"

/* Debian's layout is last, because other systems may have a link with the name of its bundle. */
static const struct ca_store layouts[] = {
    /* The RHEL family and Fedora. Older releases lack the directory. */
    {"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
     "/etc/pki/ca-trust/extracted/pem/directory-hash"},
    /* SUSE. */
    {"/var/lib/ca-certificates/ca-bundle.pem", "/var/lib/ca-certificates/pem"},
    /* Debian, Ubuntu and most others. */
    {DEBIAN_BUNDLE, USUAL_DIRECTORY},
};

struct ca_store ca_store_find(void)
{
    /* As in the registry, a stray file of another layout does not replace Debian's store. */
    if (access(DEBIAN_SETTINGS, F_OK) == 0 && access(DEBIAN_BUNDLE, F_OK) == 0)
        return (struct ca_store){DEBIAN_BUNDLE, USUAL_DIRECTORY};
    for (size_t i = 0; i < ARRAY_SIZE(layouts); i++) {
        struct ca_store store = layouts[i];

        if (access(store.bundle, F_OK) < 0)
            continue;
        if (access(store.directory, F_OK) < 0)
            store.directory = NULL;
        return store;
    }
    /* OpenSSL accepts a missing directory, but not a missing file. */
    return (struct ca_store){.directory = USUAL_DIRECTORY};
}
