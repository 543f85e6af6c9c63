/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/net/url.h"
#include "supervisord/setup/nodes.h"
#include "supervisord/setup/tcp_probe.h"

static bool is_local_address(const struct setup_machine *machine, const char *text)
{
    char interface[IFNAMSIZ];
    struct address address;

    return address_parse(text, &address) == 0 &&
           machine->host_ops.find_interface_by_address(machine->host_ops.owner, &address,
                                                       interface) == 0;
}

size_t setup_check_find_local_node(const struct setup_machine *machine,
                                   const struct setup_answers *answers)
{
    size_t i = 0;

    while (i < answers->node_count && !is_local_address(machine, answers->nodes[i].address))
        i++;
    return i;
}

int setup_check_nodes(const struct setup_machine *machine, struct setup_answers *answers,
                      struct err *err)
{
    setup_nodes_assign_names(answers, &machine->configured_values);
    if (setup_check_find_local_node(machine, answers) < answers->node_count)
        return 0;
    return err_set(err, EADDRNOTAVAIL,
                   "none of the nodes is this machine, whose address is %s: the list must have the "
                   "addresses of all nodes, and of this one",
                   machine->guessed_values.nodes[0].address);
}

/*
 * Checks that no host uses the virtual IP address. The check is skipped if regha.conf already has
 * the address, because a regha node may then be serving it.
 */
static int check_address_unused(const struct setup_machine *machine,
                                const struct setup_answers *answers, const struct address *address,
                                struct err *err)
{
    if (strcmp(machine->configured_values.virtual_address, answers->virtual_address) == 0)
        return 0;
    if (is_local_address(machine, answers->virtual_address))
        return err_set(err, EADDRINUSE,
                       "%s is an address of this machine already: the one that clients use must be "
                       "free, for it moves from node to node",
                       answers->virtual_address);
    if (setup_tcp_probe_connect(address, (uint16_t)strtoul(answers->port, NULL, 10)) ==
        SETUP_TCP_PROBE_NO_RESPONSE)
        return 0;
    return err_set(err, EADDRINUSE,
                   "%s answers already, so another host has it: choose a free one, or, where "
                   "keepalived holds it, begin with reghad --import",
                   answers->virtual_address);
}

int setup_check_virtual_address(const struct setup_machine *machine, struct setup_answers *answers,
                                struct err *err)
{
    char interface[IFNAMSIZ];
    struct address address;

    if (address_parse(answers->virtual_address, &address) < 0)
        return err_set(err, EINVAL, "\"%.60s\" is no address; it must be one as in 10.0.0.100",
                       answers->virtual_address);
    address_format_host(&address, answers->virtual_address);
    for (size_t i = 0; i < answers->node_count; i++)
        if (strcmp(answers->nodes[i].address, answers->virtual_address) == 0)
            return err_set(
                err, EINVAL,
                "%s is node %s's own address: the one that clients use must be free, for "
                "it moves from node to node",
                answers->virtual_address, answers->nodes[i].name);
    if (machine->host_ops.find_interface_by_prefix(machine->host_ops.owner, &address, interface) <
        0)
        return err_set(
            err, ENETUNREACH,
            "%s is in no network of this machine, whose address is %s: nobody would find "
            "it here",
            answers->virtual_address, machine->guessed_values.nodes[0].address);
    return check_address_unused(machine, answers, &address, err);
}

/*
 * Validates the bucket, port, VRID, endpoint and region. These have defaults and are never prompted
 * for.
 */
int setup_check_options(const struct setup_machine *machine, struct setup_answers *answers,
                        struct err *err)
{
    const char *problem = setup_answers_validate_bucket(answers->bucket);
    const unsigned long vrid = strtoul(answers->vrid, NULL, 10);
    struct url url;

    (void)machine;
    if (problem)
        return err_set(err, EINVAL, "the bucket's name \"%s\" %s", answers->bucket, problem);
    if (url_parse_port(answers->port, strlen(answers->port)) == 0)
        return err_set(err, EINVAL, "the port is \"%s\", must be 1 to 65535", answers->port);
    if (answers->vrid[strspn(answers->vrid, "0123456789")] != '\0' || vrid < 1 || vrid > 255)
        return err_set(err, EINVAL, "the VRID is \"%s\", must be 1 to 255", answers->vrid);
    if (url_parse(answers->minio_url, &url) != URL_OK || url.has_path || url.scheme[0] != 'h')
        return err_set(err, EINVAL, "MinIO is at \"%.80s\", must be a URL as http://127.0.0.1:9000",
                       answers->minio_url);
    if (answers->region[strspn(answers->region, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0')
        return err_set(err, EINVAL, "the region is \"%s\", must be a word as us-east-1",
                       answers->region);
    return 0;
}
