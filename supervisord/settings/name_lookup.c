/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/name_lookup.h"

#include <netdb.h>
#include <string.h>

#include "supervisord/settings/model/router_family.h"

enum name_lookup_result name_lookup_run(const struct settings *settings, const char *name)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *entries = NULL;
    bool has_vip = false;

    if (getaddrinfo(name, NULL, &hints, &entries) != 0)
        return NAME_LOOKUP_FAILED;
    for (const struct addrinfo *entry = entries; entry; entry = entry->ai_next) {
        struct sockaddr_storage storage = {.ss_family = AF_UNSPEC};

        memcpy(&storage, entry->ai_addr, entry->ai_addrlen);
        const struct address address = address_from_sockaddr(&storage);
        has_vip |= router_family_is_vip(settings, &address);
    }
    freeaddrinfo(entries);
    return has_vip ? NAME_LOOKUP_VIP : NAME_LOOKUP_OTHER_HOST;
}
