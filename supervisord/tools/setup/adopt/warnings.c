/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/warnings.h"

#include <netdb.h>

#include "base/net/tcp_probe.h"
#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"

/* Returns why some node cannot deliver notifications, or NULL. */
static const char *test_endpoint(const char *host, uint16_t port, size_t node_count)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    const char *problem = "accepts no connection from this machine";
    struct addrinfo *list;

    if (getaddrinfo(host, NULL, &hints, &list) != 0)
        return "does not resolve on this machine, as is usual for a container's name";
    for (const struct addrinfo *entry = list; entry && problem; entry = entry->ai_next) {
        struct sockaddr_storage sockaddr = {.ss_family = 0};

        memcpy(&sockaddr, entry->ai_addr, entry->ai_addrlen);
        const struct address address = address_from_sockaddr(&sockaddr);
        if (node_count > 1 && address_is_loopback(&address))
            problem = "is on loopback, which the other nodes cannot reach";
        else if (tcp_probe_connect(&address, port) == TCP_PROBE_CONNECTED)
            problem = NULL;
    }
    freeaddrinfo(list);
    return problem;
}

static void warn_about_endpoint(const struct setup_facts *facts,
                                const struct registry_endpoint *endpoint)
{
    const uint16_t port = endpoint->port != 0 ? endpoint->port : endpoint->default_port;
    const char *problem = test_endpoint(endpoint->host, port, facts->settings->node_count);

    if (problem)
        fprintf(
            stderr,
            "Warning: the notification endpoint %s %s.\n"
            "Before the cutover, put a URL that every node reaches into %s, and run `reghactl apply`.\n",
            url_format_authority(endpoint->host, port).text, problem,
            facts->machine->registry_path);
}

/* That port has no login, and is often private to a container, so the cluster does not inherit it. */
static void warn_about_debug_server(const struct setup_facts *facts, const char *address)
{
    fprintf(
        stderr,
        "Warning: the old registry's debug and Prometheus port (%s) ends at the cutover.\n"
        "regha has its own metrics; see regha-metrics(7). To keep the port, copy http.debug to %s.\n",
        address, facts->machine->registry_path);
}

static bool warn_about_link(void *owner, const char *engine, struct setup_inspect *container)
{
    const struct setup_adopt_record *record = owner;

    (void)engine;
    if (setup_inspect_has_link(container, record->source_name))
        fprintf(stderr,
                "Warning: the container %s cannot start while the old registry is stopped.\n"
                "Remove the link: give it the new address, and recreate it without `--link %s`.\n",
                container->name, record->source_name);
    return true;
}

void setup_adopt_warnings_print_links(struct setup_adopt_record *record)
{
    if (record->is_process && record->compose.relay == SETUP_COMPOSE_RELAY_NONE)
        setup_containers_for_each(warn_about_link, record);
}

void setup_adopt_warnings_print(const struct setup_facts *facts)
{
    const struct registry_config_info *old = &facts->choices->adoption->source.config.info;

    for (size_t i = 0; i < old->endpoint_count; i++)
        if (old->endpoints[i].kind == REGISTRY_ENDPOINT_NOTIFICATION)
            warn_about_endpoint(facts, &old->endpoints[i]);
    setup_adopt_warnings_print_links(&facts->choices->adoption->record);
    if (old->debug_port != 0)
        warn_about_debug_server(facts, old->debug_address);
    REQUIREMENTS_FOR_EACH (item, &facts->needs.list)
        if (item->kind == REQUIREMENT_PORT && setup_gap_warn(item))
            fputs(
                "Do that after the cutover. Your own `certbot renew` does not renew the cluster's certificate.\n",
                stderr);
}
