/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <string.h>

#include "base/net/url.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/settings/model/router_family.h"

#define PEER_URL_SCHEME "tcp://"

/*
 * Returns true if the address belongs to this host. The circuit breaker never monitors this host,
 * because that could cut off all local programs from the storage.
 */
static bool is_local_address(const struct defaults_context *defaults, const struct address *address)
{
    char interface[IFNAMSIZ];

    return address_is_loopback(address) || defaults->host->find_interface_by_address(
                                               defaults->host->owner, address, interface) == 0;
}

static bool is_peer_monitored(const struct settings_circuit_breaker *breaker,
                              const struct settings_breaker_peer *peer)
{
    for (size_t i = 0; i < breaker->monitored_peer_count; i++)
        if (breaker->monitored_peers[i].port == peer->port &&
            address_is_same(&breaker->monitored_peers[i].address, &peer->address))
            return true;
    return false;
}

static size_t count_ports(const struct settings_breaker_peer *peer)
{
    size_t count = 1;

    for (size_t i = 0; i < STORE_KIND_PEER_PORTS_MAX; i++)
        count += peer->other_ports[i] != 0;
    return count;
}

static void add_monitored_peer(struct defaults_context *defaults,
                               const struct settings_breaker_peer *peer)
{
    struct settings_circuit_breaker *breaker = &defaults->settings->breaker;
    size_t port_count = count_ports(peer);
    char text[ADDRESS_TEXT_BYTES];

    if (is_local_address(defaults, &peer->address) || is_peer_monitored(breaker, peer))
        return;
    for (size_t i = 0; i < breaker->monitored_peer_count; i++)
        port_count += count_ports(&breaker->monitored_peers[i]);
    if (port_count <= SETTINGS_BREAKER_PEERS_MAX)
        breaker->monitored_peers[breaker->monitored_peer_count++] = *peer;
    else
        report_config_warning(defaults, breaker->peers,
                              "storage peer %s is not monitored: the limit is %d ports in total",
                              address_format_host(&peer->address, text),
                              SETTINGS_BREAKER_PEERS_MAX);
}

/* Gives the peer the store's kind and its ports between nodes. */
static void apply_store(const struct settings_store *store, struct settings_breaker_peer *peer)
{
    size_t count = 0;

    peer->store_kind = (enum store_kind)store->kind;
    for (size_t i = 0; i < store->peer_port_count; i++) {
        bool is_duplicate = store->peer_ports[i] == peer->port;

        for (size_t j = 0; j < count; j++)
            is_duplicate |= store->peer_ports[i] == peer->other_ports[j];
        if (!is_duplicate)
            peer->other_ports[count++] = store->peer_ports[i];
    }
}

/* A peer that breaker.peers lists belongs to the first registry that configures a store. */
static void add_listed_peer(struct defaults_context *defaults, struct settings_breaker_peer *peer)
{
    const struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_store *store = &settings->registries[i].store;

        if (store->kind != STORE_KIND_AUTO || store->peer_port_count > 0) {
            apply_store(store, peer);
            break;
        }
    }
    add_monitored_peer(defaults, peer);
}

static bool parse_peer(const char *text, struct settings_breaker_peer *ret_peer)
{
    char url_text[sizeof(PEER_URL_SCHEME) + SETTINGS_BREAKER_PEER_BYTES];
    struct settings_breaker_peer peer;
    struct url url;

    memset(&peer, 0, sizeof(peer));
    snprintf(url_text, sizeof(url_text), PEER_URL_SCHEME "%s", text);
    if (url_parse(url_text, &url) != URL_OK || url.port == 0 || url.has_path ||
        address_parse(url.host, &peer.address) < 0)
        return false;
    peer.port = url.port;
    *ret_peer = peer;
    return true;
}

bool settings_breaker_is_storage_on_nodes(const struct defaults_context *defaults, const char *host)
{
    struct address address;

    if (address_parse(host, &address) < 0)
        return registry_endpoint_is_loopback(host) ||
               settings_find_node(defaults->settings, host) != SETTINGS_NO_NODE;
    return is_local_address(defaults, &address) ||
           router_family_is_node_address(defaults->settings, &address) ||
           defaults_find_router_by_vip(defaults, &address) != NULL;
}

static void add_nodes_as_storage_peers(struct defaults_context *defaults,
                                       const struct settings_store *store, uint16_t port)
{
    const struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->node_count; i++) {
        struct settings_breaker_peer peer = {.address = settings->nodes[i].address, .port = port};

        apply_store(store, &peer);
        if (!settings->nodes[i].is_witness && peer.address.family != 0)
            add_monitored_peer(defaults, &peer);
    }
}

/*
 * Warns that the circuit breaker has no servers to monitor if the storage endpoint is a host name
 * with a non-standard port. Such a name may stand for the cluster's nodes, but regha does not
 * resolve it.
 */
static void warn_storage_hostname(struct defaults_context *defaults, const char *path,
                                  const struct url *url)
{
    struct address address;

    if (url->port == 0 || url->port == 80 || url->port == 443 ||
        address_parse(url->host, &address) == 0)
        return;
    report_config_warning(
        defaults, path,
        "%s uses the storage host name %s, so the circuit breaker cannot identify "
        "the storage servers: list them in breaker.peers as address:port, or set it "
        "to () to turn the breaker off",
        path, url->host);
}

static void add_peers_from_s3_endpoints(struct defaults_context *defaults)
{
    const struct settings *settings = defaults->settings;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        const char *path = params->config_path;
        const struct registry_config_info *info;
        struct url url;

        if (path[0] == '\0' ||
            defaults->host->get_registry_info(defaults->host->owner, params, &info) < 0 ||
            info->s3_url[0] == '\0' || url_parse(info->s3_url, &url) != URL_OK)
            continue;
        if (!settings_breaker_is_storage_on_nodes(defaults, url.host))
            warn_storage_hostname(defaults, path, &url);
        else if (url.port != 0)
            add_nodes_as_storage_peers(defaults, &settings->registries[i].store, url.port);
    }
}

void settings_breaker_resolve_peers(struct defaults_context *defaults)
{
    struct settings_circuit_breaker *breaker = &defaults->settings->breaker;

    breaker->monitored_peer_count = 0;
    for (size_t i = 0; i < breaker->peer_count; i++) {
        struct settings_breaker_peer peer;

        if (strcmp(breaker->peers[i], SETTINGS_BREAKER_ALL_NODES_KEYWORD) == 0)
            add_peers_from_s3_endpoints(defaults);
        else if (parse_peer(breaker->peers[i], &peer))
            add_listed_peer(defaults, &peer);
        else
            report_config_error(defaults, breaker->peers[i],
                                "must be address:port, such as \"10.0.0.11:9000\", or \"%s\"",
                                SETTINGS_BREAKER_ALL_NODES_KEYWORD);
    }
}
