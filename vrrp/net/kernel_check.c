/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/kernel_check.h"

#include <string.h>
#include <sys/utsname.h>

#include "base/macro.h"
#include "vrrp/net/netlink/nft.h"

#define RELEASE_MIN "4.18" /* For the metric that marks regha's addresses. */

#define CHAIN(family, hook, rules)                                                                 \
    "table " family " regha_check { chain sample { type " hook " priority 0; " rules "\n}\n}\n"

#define MODULE_REMEDY "install the running kernel's modules, or load them on a container's host"

#define NO_FENCING "there is no self-fencing, and the node is degraded while it is Active"

struct feature {
    const char *name, *sample, *consequence, *remedy;
};

static const struct feature nftables = {
    .name = "nftables",
    .sample = CHAIN("ip", "filter hook input", ""),
    .consequence = "there is neither self-fencing nor load balancing",
    .remedy = MODULE_REMEDY "; a container also needs CAP_NET_ADMIN",
};

static const struct feature features[] = {
    {
        .name = "the egress hook of nftables",
        .sample = CHAIN("netdev", "filter hook egress device lo", ""),
        .consequence = NO_FENCING,
        .remedy = "boot Linux 5.16 or later, such as Ubuntu's HWE kernel",
    },
    {
        .name = "the module nft_fib_netdev",
        .sample = CHAIN("netdev", "filter hook ingress device lo", "fib saddr type local"),
        .consequence = NO_FENCING,
        .remedy = MODULE_REMEDY,
    },
    {
        .name = "one of the nftables expressions ct, dnat, dup, fib, jhash and socket",
        .sample = CHAIN("ip", "nat hook prerouting",
                        "ct state new fib daddr type local socket wildcard 0 "
                        "jhash ip saddr mod 2 0 dup to 127.0.0.1 dnat to 127.0.0.1"),
        .consequence = "there is no load balancing",
        .remedy = MODULE_REMEDY,
    },
    {
        .name = "the module nft_reject_inet",
        .sample = CHAIN("inet", "filter hook output", "reject with tcp reset"),
        .consequence = "the circuit breaker cannot cut off a storage node",
        .remedy = MODULE_REMEDY,
    },
    {
        .name = "the module nft_numgen or tables with an owner",
        .sample = "add table inet regha_check { flags owner; }\n"
                  "add chain inet regha_check sample\n"
                  "add rule inet regha_check sample numgen inc mod 2 0\n",
        .consequence = "simultaneous downloads are not limited",
        .remedy = "boot Linux 5.12 or later with that module",
    },
};

static bool check_release(FILE *out)
{
    struct utsname kernel;

    if (uname(&kernel) < 0 || strverscmp(kernel.release, RELEASE_MIN) >= 0)
        return true;
    fprintf(out, "this machine runs Linux %s, but regha needs " RELEASE_MIN " or later\n",
            kernel.release);
    return false;
}

static bool check_feature(const struct feature *feature, FILE *out)
{
    if (net_nft_would_accept(feature->sample))
        return true;
    fprintf(out, "this machine lacks %s, so %s; %s\n", feature->name, feature->consequence,
            feature->remedy);
    return false;
}

void net_kernel_check_run(FILE *out)
{
    if (!check_release(out) || !check_feature(&nftables, out))
        return;
    for (size_t i = 0; i < ARRAY_SIZE(features); i++)
        (void)check_feature(&features[i], out);
}
