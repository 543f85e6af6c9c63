/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/requirements.h"

#include "base/net/url.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/distribution/registry_version.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/model/router_family.h"

#define HTTP_CHALLENGE_PORT 80 /* RFC 8555 section 8.3. */
#define OPTION_BYTES        40
#define BETWEEN_NODES       "between the nodes"
#define ON_EVERY_NODE       "from clients and nodes, on every node"

/* The registry's unit can write here without a drop-in. */
#define DEFAULT_IMAGE_DIRECTORY "/var/lib/docker-registry"
#define DROP_IN_PATTERN         "/etc/systemd/system/regha-registry@*.d/*.conf"

static const struct {
    const char *name, *purpose;
} units[REQUIREMENT_UNIT_COUNT] = {
    [REQUIREMENT_UNIT_REGHAD] = {"reghad.service", "which starts regha at boot"},
    [REQUIREMENT_UNIT_DRAIN] = {"regha-drain.service", "which drains this node at shutdown"},
    [REQUIREMENT_UNIT_PROXY] = {"regha-proxy.service", "the nginx on port 443"},
    [REQUIREMENT_UNIT_GARAGE] = {MANAGED_STORE_UNIT, "the storage server"},
};

const char *requirements_get_unit_name(enum requirement_unit unit)
{
    return units[unit].name;
}

const char *requirements_get_mount_purpose(enum requirement_mount mount)
{
    static const char *const purposes[REQUIREMENT_MOUNT_COUNT] = {
        [REQUIREMENT_MOUNT_IMAGES] = "the images",
        [REQUIREMENT_MOUNT_METADATA] = "Garage's metadata",
        [REQUIREMENT_MOUNT_BACKUP] = "the backup",
    };

    return purposes[mount];
}

static void add(struct requirements *list, struct requirement item, const char *name,
                const char *purpose)
{
    REQUIREMENTS_FOR_EACH (other, list)
        if (other->kind == item.kind && other->port == item.port &&
            address_is_same(&other->vip, &item.vip) && strcmp(other->name, name) == 0)
            return;
    strbuf_format_message(item.purpose, sizeof(item.purpose), "%s", purpose);
    if (list->count < REQUIREMENTS_MAX &&
        strbuf_format_exact(item.name, sizeof(item.name), "%s", name) == 0)
        list->items[list->count++] = item;
}

static void add_port(struct requirements *list, enum requirement_service service, int port,
                     const char *sources, const char *purpose)
{
    const struct requirement item = {
        .kind = REQUIREMENT_PORT,
        .service = service,
        .port = (uint16_t)port,
        .last_port =
            (uint16_t)(service == REQUIREMENT_SERVICE_GARAGE ? MANAGED_STORE_RPC_PORT : port)};

    if (port != 0)
        add(list, item, sources, purpose);
}

static void add_unit(struct requirements *list, enum requirement_unit unit)
{
    add(list, (struct requirement){.kind = REQUIREMENT_UNIT, .unit = unit}, units[unit].name,
        units[unit].purpose);
}

static void add_mount(struct requirements *list, enum requirement_mount mount, const char *path)
{
    if (path && path[0] == '/')
        add(list, (struct requirement){.kind = REQUIREMENT_MOUNT, .mount = mount}, path,
            requirements_get_mount_purpose(mount));
}

static void add_file(struct requirements *list, const char *pattern, const char *purpose)
{
    add(list, (struct requirement){.kind = REQUIREMENT_FILE}, pattern, purpose);
}

static struct requirements_vrrp derive_vrrp(const struct settings *settings, uint8_t family)
{
    struct requirements_vrrp vrrp = {.uses_multicast = false};

    for (size_t i = 0; i < settings->router_count; i++) {
        const struct vrrp_params *params = &settings->routers[i].params;

        if (router_family_count_addresses(params, family) == 0)
            continue;
        vrrp.uses_multicast |= params->transport == VRRP_TRANSPORT_MULTICAST;
        vrrp.uses_unicast |= params->transport == VRRP_TRANSPORT_UNICAST;
    }
    return vrrp;
}

bool requirements_is_loopback_only(const struct registry_config_info *config)
{
    return config->host[0] != '\0' && strcmp(config->host, "0.0.0.0") != 0 &&
           strcmp(config->host, "::") != 0 && registry_endpoint_is_loopback(config->host);
}

static void add_client_ports(struct requirements *list, const struct settings *settings,
                             const struct settings_registry *registry,
                             const struct registry_config_info *config)
{
    const struct settings_router *router = settings_find_router(settings, registry->router_name);
    const bool uses_proxy = config->has_node_proxy || config->adoption.uses_node_proxy;
    const bool is_behind_proxy = config->has_node_proxy && registry->has_proxy_rules;
    char purpose[96];

    if (router && !requirements_is_loopback_only(config)) {
        const struct address *vip = vrrp_params_client_facing_address(&router->params);
        const struct requirement port = {.kind = REQUIREMENT_PORT,
                                         .service = REQUIREMENT_SERVICE_REGISTRY,
                                         .port = config->port,
                                         .last_port = config->port,
                                         .is_behind_proxy = is_behind_proxy,
                                         .vip = *vip};

        strbuf_format_message(purpose, sizeof(purpose), "registry \"%s\"", registry->params.name);
        if (config->port != 0)
            add(list, port, is_behind_proxy ? "from the nodes" : "from clients and nodes", purpose);
        if (registry->mode == RUN_MODE_ACTIVE_ACTIVE && settings->node_count > 1)
            add(list, (struct requirement){.kind = REQUIREMENT_VIP, .vip = *vip}, "",
                "load balancing");
    }
    strbuf_format_message(purpose, sizeof(purpose), "logins to registry \"%s\"",
                          registry->params.name);
    add_port(list, REQUIREMENT_SERVICE_LOGIN, uses_proxy ? NODE_PROXY_PORT : config->issuer_port,
             ON_EVERY_NODE, purpose);
    if (uses_proxy && config->issuer_port != 0) {
        const struct requirement port = {.kind = REQUIREMENT_PORT,
                                         .service = REQUIREMENT_SERVICE_ISSUER,
                                         .port = config->issuer_port,
                                         .last_port = config->issuer_port,
                                         .is_behind_proxy = is_behind_proxy};

        add(list, port, BETWEEN_NODES, "logins of the probes");
    }
    if (!uses_proxy && config->adoption.port != config->port)
        add_port(list, REQUIREMENT_SERVICE_CUTOVER, config->adoption.port, ON_EVERY_NODE,
                 "the registry after the cutover");
    if (config->adoption.port == 0 || config->adoption.port == config->port ||
        (config->adoption.uses_node_proxy && config->has_node_proxy))
        return;
    for (size_t i = 0; i < list->count; i++)
        list->items[i].is_for_cutover |= list->items[i].port == config->adoption.port;
}

static void add_balanced_port(struct requirements *list, const struct settings_lb_port *port)
{
    char sources[128];

    strbuf_format_message(sources, sizeof(sources),
                          "from clients to the IPv%d VIPs of \"%s\", on every node",
                          port->family == AF_INET6 ? 6 : 4, port->router);
    add_port(list, REQUIREMENT_SERVICE_BALANCED, port->port, sources, "load-balanced port");
}

static void add_node_proxy(struct requirements *list, const struct settings *settings,
                           const struct registry_config_info *config)
{
    /* On the adopting node, the old registry has the port until the cutover. */
    const bool is_adopting =
        strcmp(config->adoption.node, settings_get_local_node_name(settings)) == 0;

    if (!config->has_node_proxy && !config->adoption.uses_node_proxy)
        return;
    add(list, (struct requirement){.kind = REQUIREMENT_PROGRAM, .package = "nginx"},
        REQUIREMENTS_NGINX_PATH, "port 443");
    if (config->has_node_proxy || !is_adopting)
        add_unit(list, REQUIREMENT_UNIT_PROXY);
}

static void add_port_limit(struct requirements *list, const struct registry_config_info *config)
{
    const struct registry_adoption *adoption = &config->adoption;
    struct requirement item = {.kind = REQUIREMENT_PORT_LIMIT, .port = config->port};

    /* An adoption gives the registry another port later. */
    if (adoption->port != 0 && adoption->port < item.port && !adoption->uses_node_proxy)
        item.port = adoption->port;
    if (item.port != 0)
        add(list, item, "", "the registry");
}

/* Copies the word after "KEY =", which is safe as a part of a package's name; "" if there is none. */
static void find_option(const char *text, const char *key, char ret_value[OPTION_BYTES])
{
    struct strbuf value = strbuf_from_buffer(ret_value, OPTION_BYTES);

    for (const char *line = text; *line != '\0'; line += strcspn(line, "\n")) {
        line += strspn(line, " \t\n");
        if (strcspn(line, " \t=\n") != strlen(key) || !string_has_prefix(line, key))
            continue;
        line += strlen(key);
        line += strspn(line, " \t=");
        strbuf_add_bytes(&value, line, strspn(line, "abcdefghijklmnopqrstuvwxyz0123456789-"));
        return;
    }
}

static void add_certbot(struct requirements *list, const char *options)
{
    static const char purpose[] = "certificate renewal";
    struct requirement plugin = {.kind = REQUIREMENT_PLUGIN};
    char authenticator[OPTION_BYTES], port[OPTION_BYTES];

    add(list, (struct requirement){.kind = REQUIREMENT_PROGRAM, .package = "certbot"}, "certbot",
        purpose);
    find_option(options, "authenticator", authenticator);
    find_option(options, "http-01-port", port);
    if (string_has_prefix(authenticator, "dns-")) {
        strbuf_format_message(plugin.package, sizeof(plugin.package), "python3-certbot-%s",
                              authenticator);
        add(list, plugin, authenticator, purpose);
    } else if (strcmp(authenticator, "standalone") == 0) {
        add_port(list, REQUIREMENT_SERVICE_CHALLENGE,
                 port[0] != '\0' ? url_parse_port(port, strlen(port)) : HTTP_CHALLENGE_PORT,
                 "from the ACME server, on every node", purpose);
    }
}

static void add_storage(struct requirements *list, const struct requirements_input *input)
{
    const struct settings_registry *registry = &input->settings->registries[0];

    if (registry->store.managed_directory[0] != '\0') {
        if (input->garage_program)
            add(list, (struct requirement){.kind = REQUIREMENT_PROGRAM}, input->garage_program,
                "the storage");
        add_unit(list, REQUIREMENT_UNIT_GARAGE);
        add_file(list, GARAGE_TOML_PATH, "Garage");
        add_mount(list, REQUIREMENT_MOUNT_IMAGES, registry->store.managed_directory);
        add_mount(list, REQUIREMENT_MOUNT_METADATA, input->metadata_directory);
    } else if (input->image_directory) {
        add_mount(list, REQUIREMENT_MOUNT_IMAGES, input->image_directory);
        if (!string_has_prefix(input->image_directory, DEFAULT_IMAGE_DIRECTORY))
            add_file(list, DROP_IN_PATTERN, "write access to the images");
    }
}

static void add_registry(struct requirements *list, const struct settings_registry *registry,
                         const char *certbot_options)
{
    struct requirement program = {.kind = REQUIREMENT_PROGRAM};

    if (strcmp(registry->params.argv, REGISTRY_VERSION_2_PROGRAM) == 0)
        strbuf_format_message(program.package, sizeof(program.package), REGISTRY_VERSION_2_PACKAGE);
    add(list, program, registry->params.argv, "the registry");
    if (cluster_state_is(registry, CLI_STATE_DRILL))
        return;
    if (certbot_options)
        add_certbot(list, certbot_options);
    /* A shared file describes a bucket. */
    if (!string_has_prefix(registry->backup.location, "/etc/regha/"))
        add_mount(list, REQUIREMENT_MOUNT_BACKUP, registry->backup.location);
    STRING_LIST_FOR_EACH (path, registry->local_files, registry->local_files_bytes)
        add_file(list, path, "registries.local_files");
}

void requirements_derive(const struct requirements_input *input, struct requirements *ret_list)
{
    const struct settings *settings = input->settings;

    ret_list->count = 0;
    ret_list->ipv4 = derive_vrrp(settings, AF_INET);
    ret_list->ipv6 = derive_vrrp(settings, AF_INET6);
    add_unit(ret_list, REQUIREMENT_UNIT_REGHAD);
    add_unit(ret_list, REQUIREMENT_UNIT_DRAIN);
    add_port(ret_list, REQUIREMENT_SERVICE_METRICS, settings->metrics.port,
             "from monitoring and the other nodes", "metrics and status page");
    add_port(ret_list, REQUIREMENT_SERVICE_CLUSTER, settings->cluster.port, BETWEEN_NODES,
             "remote commands, configuration replication, garbage collection");
    for (size_t i = 0; i < settings->registry_count; i++)
        if (input->registries[i].config)
            add_client_ports(ret_list, settings, &settings->registries[i],
                             input->registries[i].config);
    for (size_t i = 0; i < settings->lb_port_count; i++)
        add_balanced_port(ret_list, &settings->lb_ports[i]);
    /* Setup has always given a witness these rules too, so they must follow the nodes there. */
    if (settings->registry_count > 0 && settings->registries[0].store.managed_directory[0] != '\0')
        add_port(ret_list, REQUIREMENT_SERVICE_GARAGE, MANAGED_STORE_S3_PORT, BETWEEN_NODES,
                 "Garage");
    if (settings->registry_count == 0 || settings_is_local_node_witness(settings))
        return;
    if (input->registries[0].config)
        add_node_proxy(ret_list, settings, input->registries[0].config);
    for (size_t i = 0; i < settings->registry_count; i++)
        if (input->registries[i].config)
            add_port_limit(ret_list, input->registries[i].config);
    add_storage(ret_list, input);
    for (size_t i = 0; i < settings->registry_count; i++)
        add_registry(ret_list, &settings->registries[i], input->registries[i].certbot_options);
}

bool requirements_has_unit(const struct requirements *list, enum requirement_unit unit)
{
    REQUIREMENTS_FOR_EACH (item, list)
        if (item->kind == REQUIREMENT_UNIT && item->unit == unit)
            return true;
    return false;
}

const struct requirement *requirements_find_port(const struct requirements *list,
                                                 enum requirement_service service)
{
    REQUIREMENTS_FOR_EACH (item, list)
        if (item->kind == REQUIREMENT_PORT && item->service == service)
            return item;
    return NULL;
}

uint16_t requirements_get_port(const struct requirements *list, enum requirement_service service)
{
    const struct requirement *item = requirements_find_port(list, service);

    return item ? item->port : 0;
}

bool requirements_is_only_for_nodes(const struct requirement *port)
{
    return port->service < REQUIREMENT_SERVICE_REGISTRY || port->is_behind_proxy;
}
