/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timex.h>

#include "base/file.h"
#include "base/monotime.h"
#include "base/net/tcp_probe.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/settings/networks.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/setup/model/nodes.h"

#define GARAGE_MEMORY_MIB 1800 /* What the kernel leaves of 2 GiB. */
#define CLOCK_TOLERANCE_S 30
#define MUST_BE_FREE      "the virtual IP must be unused, because it moves between the nodes"

bool setup_check_is_local_address(const struct setup_machine *machine, const char *text)
{
    char interface[IFNAMSIZ];
    struct address address;

    return address_parse(text, &address) == 0 &&
           machine->host_ops.find_interface_by_address(machine->host_ops.owner, &address,
                                                       interface) == 0;
}

int setup_check_subnet(const struct setup_machine *machine, const struct setup_answers *answers,
                       struct err *err)
{
    char interface[IFNAMSIZ];
    struct address address;

    for (size_t i = 0; i < answers->node_count; i++) {
        const char *text = answers->nodes[i].address;

        if (setup_check_is_local_address(machine, text) || address_parse(text, &address) < 0)
            continue;
        if (machine->host_ops.find_interface_by_prefix(machine->host_ops.owner, &address,
                                                       interface) < 0)
            return err_set(
                err, ENETUNREACH,
                "node %s is not in any subnet of this machine, whose address is %s; all nodes must be in one subnet",
                text, machine->local_address);
        if (networks_is_reserved_address(&address))
            return err_set(err, EINVAL, "node %s is a network or broadcast address", text);
    }
    return 0;
}

int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err)
{
    const int r = setup_machine_resolve_nodes(machine, answers, err);
    bool has_this_machine = false;

    if (r < 0)
        return r;
    setup_nodes_assign_names(answers, &machine->configured_values);
    for (size_t i = 0; i < answers->node_count; i++) {
        const struct setup_answers_node *node = &answers->nodes[i];

        if (setup_answers_find_address(answers, node->address) != node)
            return err_set(err, EINVAL, "two nodes have the address %s", node->address);
        if (setup_answers_find_node(answers, node->name) != node)
            return err_set(err, EINVAL, "two nodes have the name %s", node->name);
        has_this_machine |= setup_check_is_local_address(machine, node->address);
    }
    if (!has_this_machine)
        return err_set(
            err, EADDRNOTAVAIL,
            "none of the nodes is this machine, whose address is %s; the list must contain all nodes",
            machine->local_address);
    return 0;
}

bool setup_check_is_running_peer(const struct setup_machine *machine, const char *text)
{
    struct address address;

    return !setup_check_is_local_address(machine, text) && address_parse(text, &address) == 0 &&
           tcp_probe_connect(&address, SETUP_CHECK_CLUSTER_PORT) == TCP_PROBE_CONNECTED;
}

/* Returns another node that runs regha already, or NULL. */
static const char *find_running_node(const struct setup_machine *machine,
                                     const struct setup_answers *answers)
{
    for (size_t i = 0; i < answers->node_count; i++)
        if (setup_check_is_running_peer(machine, answers->nodes[i].address))
            return answers->nodes[i].address;
    return NULL;
}

static int check_address_unused(const struct setup_machine *machine,
                                const struct setup_answers *answers, const struct address *address,
                                bool *ret_must_join, struct err *err)
{
    if (setup_check_is_local_address(machine, answers->virtual_address))
        return err_set(err, EADDRINUSE,
                       "%s is already an address of this machine; " MUST_BE_FREE
                       ". If keepalived has added it, see regha-migrate(7)",
                       answers->virtual_address);
    if (tcp_probe_connect(address, (uint16_t)strtoul(answers->port, NULL, 10)) ==
        TCP_PROBE_NO_RESPONSE)
        return 0;
    const char *node = machine->settings ? NULL : find_running_node(machine, answers);
    *ret_must_join = node != NULL;
    if (node)
        return err_set(
            err, EADDRINUSE,
            "%s already runs regha; to join its cluster, paste the `reghactl setup "
            "--join` command that setup printed there. If that cluster is no longer needed, run `reghactl reset` on its nodes",
            node);
    return err_set(
        err, EADDRINUSE,
        "another host uses %s; choose a free address. If that host runs regha, use `reghactl join`; if it runs keepalived, see regha-migrate(7)",
        answers->virtual_address);
}

int setup_check_virtual_address(const struct setup_machine *machine, struct setup_answers *answers,
                                bool *ret_must_join, struct err *err)
{
    char interface[IFNAMSIZ];
    struct address address;

    *ret_must_join = false;
    if (address_parse(answers->virtual_address, &address) < 0)
        return err_set(err, EINVAL, "\"%s\" is not an IP address, such as 10.0.0.100",
                       answers->virtual_address);
    address_format_host(&address, answers->virtual_address);
    const struct setup_answers_node *node =
        setup_answers_find_address(answers, answers->virtual_address);
    if (node)
        return err_set(err, EINVAL, "%s is node %s's own address; " MUST_BE_FREE,
                       answers->virtual_address, node->name);
    /* A node may be serving the address that regha.conf already has. */
    if (strcmp(machine->configured_values.virtual_address, answers->virtual_address) == 0)
        return 0;
    if (machine->host_ops.find_interface_by_prefix(machine->host_ops.owner, &address, interface) <
        0)
        return err_set(err, ENETUNREACH,
                       "%s is not in any subnet of this machine, whose address is %s",
                       answers->virtual_address, machine->local_address);
    if (networks_is_reserved_address(&address))
        return err_set(err, EINVAL, "%s is a network or broadcast address",
                       answers->virtual_address);
    return check_address_unused(machine, answers, &address, ret_must_join, err);
}

int setup_check_numbers(struct setup_answers *answers, struct err *err)
{
    const unsigned long vrid = strtoul(answers->vrid, NULL, 10);
    const uint16_t port = url_parse_port(answers->port, strlen(answers->port));

    if (port == 0)
        return err_set(err, EINVAL, "the port \"%s\" must be 1 to 65535", answers->port);
    if (answers->vrid[strspn(answers->vrid, "0123456789")] != '\0' || vrid < 1 || vrid > 255)
        return err_set(err, EINVAL, "the VRID \"%s\" must be 1 to 255", answers->vrid);
    /* Drop leading zeros, so that the values compare equal to those in the files. */
    snprintf(answers->port, sizeof(answers->port), "%u", port);
    snprintf(answers->vrid, sizeof(answers->vrid), "%u", (uint8_t)vrid);
    return 0;
}

int setup_check_storage_options(const struct setup_machine *machine,
                                const struct setup_answers *answers, struct err *err)
{
    const struct setup_answers *configured = &machine->configured_values;
    const char *problem = setup_answers_validate_bucket(answers->bucket);
    struct url url;

    if (problem && strcmp(answers->bucket, configured->bucket) != 0)
        return err_set(err, EINVAL, "the bucket name \"%s\" %s", answers->bucket, problem);
    if ((problem = setup_answers_validate_region(answers->region)) != NULL)
        return err_set(err, EINVAL, "the region \"%s\" %s", answers->region, problem);
    if (url_parse(answers->minio_url, &url) != URL_OK || url.scheme[0] != 'h' ||
        (url.has_path && strcmp(answers->minio_url, configured->minio_url) != 0))
        return err_set(err, EINVAL,
                       "invalid storage URL \"%s\"; an example is http://127.0.0.1:9000",
                       answers->minio_url);
    if (url.port == strtoul(answers->port, NULL, 10) &&
        (registry_endpoint_is_loopback(url.host) ||
         setup_check_is_local_address(machine, url.host)))
        return err_set(err, EADDRINUSE, "the storage uses port %u; choose another --port",
                       url.port);
    return 0;
}

void setup_check_warn_single_storage_node(const struct setup_machine *machine,
                                          const struct setup_answers *answers)
{
    char address[ADDRESS_TEXT_BYTES];
    struct url url;

    if (answers->node_count < 2 || url_parse(answers->minio_url, &url) != URL_OK ||
        registry_endpoint_is_loopback(url.host) ||
        !setup_machine_resolve(machine, url.host, address))
        return;
    const struct setup_answers_node *node = setup_answers_find_address(answers, address);
    if (node)
        fprintf(stderr,
                "Warning: all nodes use the storage on %s, which is a single point of failure.\n"
                "With the URL %s://127.0.0.1:%u each node uses its own.\n",
                node->name, url.scheme, url.port);
}

void setup_check_warn_silent_nodes(const struct setup_machine *machine,
                                   const struct setup_answers *answers)
{
    struct address address;

    for (size_t i = 0; i < answers->node_count; i++) {
        const struct setup_answers_node *node = &answers->nodes[i];

        if (!setup_check_is_local_address(machine, node->address) &&
            address_parse(node->address, &address) == 0 &&
            tcp_probe_connect(&address, SETUP_CHECK_CLUSTER_PORT) == TCP_PROBE_NO_RESPONSE)
            fprintf(stderr,
                    "Note: %s (%s) does not answer. Check the address; a node that is off or "
                    "behind a firewall can join later.\n",
                    node->name, node->address);
    }
}

/* Unlike sysinfo(2), /proc/meminfo shows the limit of an LXC container. */
void setup_check_warn_memory(void)
{
    char text[64];

    if (file_read_start("/proc/meminfo", text, sizeof(text)) <= 0 ||
        !string_has_prefix(text, "MemTotal:"))
        return;
    const unsigned long long total_mib = strtoull(text + strlen("MemTotal:"), NULL, 10) / 1024;
    if (total_mib < GARAGE_MEMORY_MIB)
        fprintf(stderr,
                "Warning: this machine has %llu MiB of memory, but a node with Garage needs 2 GiB "
                "if three nodes should serve 100 clients.\n",
                total_mib);
}

bool setup_check_has_clock_skew(const struct admin_join *join, int64_t now_s)
{
    const int64_t remaining_s = join->token_expires_at_s - now_s;

    return join->token_server.family != 0 &&
           (remaining_s < -CLOCK_TOLERANCE_S ||
            remaining_s > ADMIN_INVITE_LIFETIME_MINUTES * 60 + CLOCK_TOLERANCE_S);
}

void setup_check_warn_clock(const struct setup_machine *machine)
{
    struct timex query = {.modes = 0};

    if (machine->join && setup_check_has_clock_skew(machine->join, wall_clock_ns() / NS_PER_S))
        fputs(
            "Warning: this machine's clock differs from that of the node that printed the join line.\n"
            "Logins and certificates need the right time, so turn on NTP on all nodes.\n",
            stderr);
    else if (adjtimex(&query) == TIME_ERROR)
        fputs("Note: this machine's clock is not synchronized. Turn on NTP, because logins and "
              "certificates need the right time.\n",
              stderr);
}

bool setup_check_are_all_nodes_reachable(const struct settings *settings)
{
    struct err ignored_err;

    for (size_t i = 0; i < settings->node_count; i++)
        if ((int)i != settings->self_index &&
            admin_daemon_command(settings, NULL, &ignored_err, "wait 1s heard %s",
                                 settings->nodes[i].name) < 0)
            return false;
    return true;
}
