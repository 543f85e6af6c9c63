/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/gateway.h"

#include <net/if.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "base/net/address.h"

#define PING_TIMEOUT_MS 1000

/* Returns INADDR_ANY if there is no default route. The kernel lists the best route first. */
static struct in_addr read_default_gateway(const char *interface)
{
    CLEANUP(cleanup_fclose) FILE *routes = fopen("/proc/net/route", "re");
    char line[256], name[IFNAMSIZ];
    unsigned gateway, mask;
    struct in_addr result = {INADDR_ANY};

    while (routes && result.s_addr == INADDR_ANY && fgets(line, sizeof(line), routes))
        if (sscanf(line, "%15s %*x %x %*x %*d %*d %*d %x", name, &gateway, &mask) == 3 &&
            mask == 0 && strcmp(name, interface) == 0)
            result.s_addr = gateway;
    return result;
}

/* Uses an ICMP socket as the probe does, so the ping fails if the probe would. See icmp(7). */
static bool responds_to_ping(struct in_addr host)
{
    CLEANUP(cleanup_close) const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, IPPROTO_ICMP);
    const struct sockaddr_in target = {.sin_family = AF_INET, .sin_addr = host};
    struct icmphdr packet = {.type = ICMP_ECHO};
    struct pollfd reply = {.fd = fd, .events = POLLIN};

    return fd >= 0 && connect(fd, (const struct sockaddr *)&target, sizeof(target)) == 0 &&
           send(fd, &packet, sizeof(packet), 0) > 0 && poll(&reply, 1, PING_TIMEOUT_MS) > 0 &&
           recv(fd, &packet, sizeof(packet), MSG_DONTWAIT) > 0 && packet.type == ICMP_ECHOREPLY;
}

void setup_gateway_detect(const char *interface, struct setup_answers *answers)
{
    const struct in_addr gateway = read_default_gateway(interface);
    const struct address address = address_from_ipv4(gateway);
    char text[ADDRESS_TEXT_BYTES];

    address_format_host(&address, text);
    if (gateway.s_addr != INADDR_ANY && !setup_answers_find_address(answers, text) &&
        responds_to_ping(gateway))
        snprintf(answers->gateway, sizeof(answers->gateway), "%s", text);
}
