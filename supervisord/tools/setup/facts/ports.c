/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/ports.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/net/port_owner.h"
#include "base/net/tcp_probe.h"
#include "base/strbuf.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/command.h"

#define DESCRIPTION_BYTES 192

static bool is_replaced_by_setup(const struct port_owner *owner)
{
    if (strcmp(owner->systemd_unit, SETUP_CONFIG_REGISTRY_UNIT) == 0 ||
        strcmp(owner->systemd_unit, "reghad.service") == 0 ||
        string_has_prefix(owner->systemd_unit, "regha-"))
        return true;
    /* Not every kernel and cgroup layout shows the unit of a socket. */
    return strcmp(owner->process_name, "docker-registry") == 0 &&
           setup_command_check_unit_state("is-active", SETUP_CONFIG_REGISTRY_UNIT);
}

static int check_port(const char *host, int port, const char *remedy, struct err *err)
{
    char description[DESCRIPTION_BYTES];
    struct port_owner owner;

    if (port == 0 || !port_owner_exists(host, (uint16_t)port))
        return 0;
    port_owner_find(host, (uint16_t)port, &owner);
    if (is_replaced_by_setup(&owner))
        return 0;
    port_owner_describe(&owner, description, sizeof(description));
    if (!setup_command_has_systemd()) {
        fprintf(stderr, "Warning: %s; stop that program, %s.\n", description, remedy);
        return 0;
    }
    return err_set(err, EADDRINUSE, "%s; stop that program, %s", description, remedy);
}

int setup_ports_check_registry(const struct settings *settings,
                               const struct registry_config_info *registry, struct err *err)
{
    if (settings_is_local_node_witness(settings))
        return 0;
    return check_port(registry->host, registry->port,
                      "or give the cluster another port with `reghactl setup --port`", err);
}

int setup_ports_check_nginx(struct err *err)
{
    if (access(REQUIREMENTS_NGINX_PATH, X_OK) < 0)
        return err_set(
            err, ENOENT,
            "this cluster serves port %d with nginx on every node, but " REQUIREMENTS_NGINX_PATH
            " is missing; install nginx",
            NODE_PROXY_PORT);
    return 0;
}

int setup_ports_check_node_proxy(const struct requirements *list, struct err *err)
{
    const char *unit = requirements_get_unit_name(REQUIREMENT_UNIT_PROXY);

    if (!requirements_has_unit(list, REQUIREMENT_UNIT_PROXY) ||
        setup_command_check_unit_state("is-active", unit))
        return 0;
    return check_port("", NODE_PROXY_PORT, "because regha-proxy needs that port", err);
}

static int check_required_port(const struct requirement *item, const struct settings *settings,
                               const struct registry_config_info *registry, struct err *err)
{
    static const char for_metrics[] = "because regha needs the port for metrics (metrics.port)";
    char own_address[ADDRESS_TEXT_BYTES] = "";
    int r;

    if (settings->self_index != SETTINGS_NO_NODE)
        address_format_host(&settings->nodes[settings->self_index].address, own_address);
    switch (item->service) {
    case REQUIREMENT_SERVICE_METRICS:
        r = check_port(own_address, item->port, for_metrics, err);
        return r < 0 ? r : check_port("127.0.0.1", item->port, for_metrics, err);
    case REQUIREMENT_SERVICE_CLUSTER:
        return check_port(own_address, item->port,
                          "because the nodes connect to that port (cluster.port)", err);
    case REQUIREMENT_SERVICE_LOGIN: /* The issuer also listens behind the proxy. */
        if (settings_is_local_node_witness(settings))
            return 0;
        return check_port("", registry->issuer_port, "because clients log in at that port", err);
    case REQUIREMENT_SERVICE_REGISTRY:  /* Checked even on loopback, where the list lacks it. */
    case REQUIREMENT_SERVICE_ISSUER:    /* Checked with the login. */
    case REQUIREMENT_SERVICE_GARAGE:    /* Checked with the server. */
    case REQUIREMENT_SERVICE_CUTOVER:   /* The old registry has it. */
    case REQUIREMENT_SERVICE_BALANCED:  /* The operator's program has it. */
    case REQUIREMENT_SERVICE_CHALLENGE: /* A conflict is only a gap. */
        break;
    }
    return 0;
}

int setup_ports_check_node(const struct settings *settings,
                           const struct registry_config_info *registry, struct err *err)
{
    const struct requirements_input input = {.settings = settings,
                                             .registries[0].config = registry};
    struct requirements list;
    int r = setup_ports_check_registry(settings, registry, err);

    requirements_derive(&input, &list);
    REQUIREMENTS_FOR_EACH (item, &list)
        if (r == 0 && item->kind == REQUIREMENT_PORT)
            r = check_required_port(item, settings, registry, err);
    return r < 0 ? r : setup_ports_check_node_proxy(&list, err);
}

int setup_ports_check_other_nodes(const struct setup_machine *machine,
                                  const struct setup_answers *answers, uint16_t port,
                                  struct err *err)
{
    struct address address;

    for (size_t i = 0; i < answers->node_count; i++) {
        const char *node = answers->nodes[i].address;

        if (!setup_check_is_local_address(machine, node) && address_parse(node, &address) == 0 &&
            tcp_probe_connect(&address, port) == TCP_PROBE_CONNECTED)
            return err_set(
                err, EADDRINUSE,
                "a program on node %s has port %u; stop it, or if that is the old registry, run this command there",
                node, port);
    }
    return 0;
}
