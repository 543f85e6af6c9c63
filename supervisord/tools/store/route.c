/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/route.h"

#include <errno.h>
#include <netdb.h>

#include "base/macro.h"
#include "base/net/address.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/store/bucket.h"

#define PROXY_TEXT "the proxy in HTTP_PROXY or HTTPS_PROXY"
#define STYLE_TEXT "forcepathstyle: false"

/* RFC 1918 and RFC 4193. */
static bool is_private(const struct address *address)
{
    static const struct address networks[] = {{AF_INET, 8, {10}},
                                              {AF_INET, 12, {172, 16}},
                                              {AF_INET, 16, {192, 168}},
                                              {AF_INET6, 7, {0xfc}}};

    for (size_t i = 0; i < ARRAY_SIZE(networks); i++)
        if (address_network_contains(&networks[i], address))
            return true;
    return address_is_loopback(address);
}

static bool has_only_private_addresses(const char *url)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    const struct url_substring name = url_split(url).unbracketed_host;
    char host[S3_URL_BYTES];
    struct addrinfo *list;
    bool are_private = true;

    if (strbuf_format_exact(host, sizeof(host), "%.*s", (int)name.length, name.start) < 0 ||
        getaddrinfo(host, NULL, &hints, &list) != 0)
        return false;
    for (const struct addrinfo *entry = list; entry; entry = entry->ai_next) {
        struct sockaddr_storage sockaddr = {.ss_family = 0};

        memcpy(&sockaddr, entry->ai_addr, entry->ai_addrlen);
        const struct address address = address_from_sockaddr(&sockaddr);
        are_private &= is_private(&address);
    }
    freeaddrinfo(list);
    return are_private;
}

const char *store_route_describe(const struct s3_config *s3, const struct s3_config *direct)
{
    if (s3->use_virtual_hosted_style == direct->use_virtual_hosted_style)
        return s3_uses_proxy(s3) ? PROXY_TEXT : NULL;
    return s3_uses_proxy(s3) ? PROXY_TEXT ", and " STYLE_TEXT : STYLE_TEXT;
}

static bool is_unreachable(const struct s3_config *s3)
{
    const int r = store_bucket_test(s3);

    return r < 0 && r != -EKEYREJECTED;
}

bool store_route_needs_direct(const struct s3_config *s3, const struct s3_config *direct)
{
    if (!is_unreachable(s3) || (s3_uses_proxy(s3) && !has_only_private_addresses(s3->endpoint)))
        return false;
    /* The first failure may have been the storage's, and be over. */
    return store_bucket_test(direct) == 0 && is_unreachable(s3);
}
