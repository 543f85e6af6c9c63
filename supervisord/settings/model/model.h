/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/model - the structs that hold a configuration, and their lookups.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_MODEL_H
#define SUPERVISORD_SETTINGS_MODEL_MODEL_H

#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "base/net/address.h"
#include "base/net/allowed_networks.h"
#include "base/net/issuer_names.h"
#include "base/net/node_proxy.h"
#include "probes/params.h"
#include "registry-launcher/params.h"
#include "supervisord/policy/run_policy.h"
#include "supervisord/settings/model/backup.h"
#include "supervisord/settings/model/cache.h"
#include "supervisord/settings/model/gc.h"
#include "supervisord/settings/model/host_ops.h"
#include "supervisord/settings/model/store.h"
#include "vrrp/params.h"

#define SETTINGS_NAME_BYTES         32
#define SETTINGS_NODE_ADDRESSES_MAX 8

/* One address of a node, with the local network that it is attached to. */
struct settings_node_address_info {
    struct address address;
    /*
     * Local interface that has the address; "" if the address belongs to another node or is not
     * assigned yet.
     */
    char interface[IFNAMSIZ];
    /* Local interface whose network contains the address, or "". */
    char network_interface[IFNAMSIZ];
};

struct settings_node {
    char name[SETTINGS_NAME_BYTES];
    struct address address;
    size_t address_count;
    /* The node's addresses in other networks. */
    struct address addresses[SETTINGS_NODE_ADDRESSES_MAX];
    struct address link_local; /* Source address of the node's IPv6 adverts; family 0 if unknown. */
    /* VRRP priority: configured, or a default computed from the node's position in the list. */
    int priority;
    /* Interface for this node's VIPs; "" selects the one whose prefix contains the VIP. */
    char interface[IFNAMSIZ];
    bool is_witness;
    int lb_weight; /* Load-balancing weight for new connections. */
    size_t address_info_count;
    /* The local network of each of the node's addresses, starting with link_local. */
    struct settings_node_address_info address_infos[SETTINGS_NODE_ADDRESSES_MAX + 2];
};

/* Overrides a node's priority for one virtual router. */
struct settings_priority_override {
    char node[SETTINGS_NAME_BYTES];
    int priority;
};

/* Maximum number of load-balanced ports. */

#define SETTINGS_LB_PORTS_MAX 8 /* Each address family of a virtual router counts separately. */

/* A load-balanced port as configured on a virtual router. */
struct settings_lb_port_config {
    int port;
    char probe[PROBE_NAME_BYTES];
};

/*
 * A load-balanced port for one address family. It is configured on a virtual router, or is the port
 * of an active-active registry.
 */
struct settings_lb_port {
    char router[SETTINGS_NAME_BYTES];
    uint8_t family;
    uint16_t port;
    /* A node takes connections if this registry and this probe work. One of the names may be "". */
    char registry[SETTINGS_NAME_BYTES];
    char probe[PROBE_NAME_BYTES];
};

#define SETTINGS_HOOK_PATHS_BYTES 1024 /* Capacity for consecutive NUL-terminated paths. */
#define SETTINGS_HOOKS_MAX        4    /* Maximum number of hooks in one on_transition list. */

struct settings_hooks {
    uint16_t hook_paths_bytes;
    char hook_paths[SETTINGS_HOOK_PATHS_BYTES];
    /*
     * User that runs the hooks. regha-launcher takes this name only from its root-owned allowlist.
     */
    char user[32];
    int64_t timeout_ns;
};

/* Values of policy.on_store_down: what a registry does while its storage cannot be read. */

enum settings_storage_down_action {
    SETTINGS_STORAGE_DOWN_KEEP_RUNNING,
    SETTINGS_STORAGE_DOWN_STOP_REGISTRY,
};

struct settings_failover_policy {
    int64_t startup_wait_ns;
    int64_t failure_expiry_ns;
    int64_t supervisor_loss_grace_ns;
    unsigned on_storage_readonly; /* An enum storage_failure_action. */
    unsigned on_storage_down;     /* An enum settings_storage_down_action. */
    int64_t readonly_delay_ns;
    unsigned on_isolated; /* An enum isolation_action. */
    int64_t handover_max_syn_drop_ns;
    int64_t lb_drain_timeout_ns;
    /* Router that is pinged to detect isolation; family 0 if none is configured. */
    struct address gateway;
};

/* The default of a registry's `credentials`, if that file exists, from the registry's name. */
#define SETTINGS_PROBE_CREDENTIAL_FORMAT "%.25s-probe"

#define SETTINGS_PATH_BYTES          256
#define SETTINGS_NODES_MAX           32
#define SETTINGS_ROUTERS_MAX         255
#define SETTINGS_REQUIRED_PROBES_MAX 8
/* Maximum number of required probes over all virtual routers of a sync group. */
#define SETTINGS_GROUP_REQUIRED_PROBES_MAX 64
/* Limit for the probes in regha.conf; generated probes do not count. */
#define SETTINGS_PROBES_MAX 1024
/* Maximum number of probes with scope "shared" whose results are sent to other nodes. */
#define SETTINGS_SHARED_SCOPE_PROBES_MAX 24
#define SETTINGS_REGISTRIES_MAX          16
#define SETTINGS_NO_NODE                 (-1)

struct settings_cluster {
    char name[SETTINGS_NAME_BYTES];
    /* First entry of key_files; this key protects outgoing cluster messages. */
    char key_file[SETTINGS_PATH_BYTES];
    /* Second entry of key_files, or "". Must directly follow key_file. */
    char old_key_file[SETTINGS_PATH_BYTES];
    size_t key_file_count;
    int port;
    int64_t heartbeat_interval_ns;
};

/*
 * A virtual router as configured, with addresses of both families.
 * router_family_build_vrrp_instance() splits it into one VRRP instance per family.
 */
struct settings_router {
    /* VRRP parameters for this node. */
    struct vrrp_params params;
    /* VRRPv2 password from regha.conf; "" if there is none or it is in legacy_password_file. */
    char legacy_password[VRRP_PARAMS_PASSWORD_BYTES + 1];
    char legacy_password_file[SETTINGS_PATH_BYTES];
    /* regha guessed the router's interface, because no network of this host contains the VIPs. */
    bool is_interface_guessed;
    /*
     * The router has no usable interface: no local network contains its VIPs, and the interface
     * that regha guessed instead already has a router with this VRID. The router cannot run until
     * the network of its VIPs is configured.
     */
    bool interface_missing;
    size_t priority_count;
    struct settings_priority_override *priorities;
    size_t lb_port_count;
    struct settings_lb_port_config
        *lb_ports; /* Load-balanced ports, in addition to those of registries. */
    size_t required_probe_count;
    char required_probes[SETTINGS_REQUIRED_PROBES_MAX][PROBE_NAME_BYTES];
    bool requires_derived_probes;
    uint16_t hook_paths_bytes;
    /* Hook programs, as consecutive NUL-terminated paths. */
    char hook_paths[SETTINGS_HOOK_PATHS_BYTES];
};

enum settings_bundle_publish_mode {
    SETTINGS_PUBLISH_WHEN_ALL_AGREE,
    SETTINGS_PUBLISH_MANUAL,
};

struct settings_registry {
    struct registry_params params;
    /*
     * User that runs the registry. regha-launcher takes this name only from its root-owned
     * allowlist, never from a message of the unprivileged reghad.
     */
    char user[SETTINGS_NAME_BYTES];
    char router_name[VRRP_PARAMS_NAME_BYTES];
    unsigned mode;
    bool is_load_balanced;
    uint16_t environment_bytes;
    /*
     * Environment variables from regha.conf. params.environment also includes those that regha
     * adds.
     */
    char environment[REGISTRY_STRING_LIST_BYTES];
    /* Name of the registry's readiness probe; "" if there is none. */
    char readiness_probe[PROBE_NAME_BYTES];
    /* Name of the file probe of the directory that holds the images, or "". */
    char directory_probe_name[PROBE_NAME_BYTES];
    /* Name of the probe that uses the virtual address as clients do, or "". */
    char vip_probe_name[PROBE_NAME_BYTES];
    struct address vip; /* The address that clients use; its family is 0 if there is none. */
    /* Name of the probe of a pull-through cache's upstream registry, or "". */
    char upstream_probe_name[PROBE_NAME_BYTES];
    /* Secret file with the credentials for the default readiness probe, or "". */
    char credential_name[PROBE_NAME_BYTES];
    bool has_proxy_rules;
    bool allows_anonymous_pull;
    uint16_t anonymous_repositories_bytes;
    char anonymous_repositories[1024];
    int64_t token_lifetime_ns;
    uint16_t issuer_port;               /* 0 if the registry has no roles. */
    bool is_behind_proxy;               /* Clients log in through a reverse proxy. */
    bool has_node_proxy;                /* That proxy runs on every node. */
    char public_name[PROBE_HOST_BYTES]; /* The DNS name at which clients log in, or "". */
    struct allowed_networks allowed_networks;
    size_t trusted_proxy_count;
    struct address trusted_proxies[ISSUER_TRUSTED_PROXIES_MAX];
    char client_url[PROBE_URL_BYTES]; /* The scheme, host and port that clients use, or "". */
    /* Names of the probes of the node's proxy, of `client_url` and of the realm, or "". */
    char proxy_probe_name[PROBE_NAME_BYTES];
    char public_probe_name[PROBE_NAME_BYTES];
    char realm_probe_name[PROBE_NAME_BYTES];
    int64_t start_timeout_ns;
    unsigned publish_mode;
    int64_t bundle_quorum_wait_ns;
    struct settings_gc gc;
    struct settings_backup backup;
    struct settings_store store;
    struct settings_cache cache;
    uint16_t local_files_bytes;
    /* Files that are specific to this node and are not replicated to other nodes. */
    char local_files[REGISTRY_STRING_LIST_BYTES];
    uint16_t hook_paths_bytes;
    char hook_paths[SETTINGS_HOOK_PATHS_BYTES]; /* Hook programs, as in struct settings_router. */
    /* The registry's config.yml has been read. Until then, the defaults from it are missing. */
    bool is_config_parsed;
    bool has_plain_command; /* The command is "PROGRAM serve {bundle}/registry.yml". */
    /* Of that program on this node; 0 if it is missing or unknown, or if this node never runs it. */
    int major_version;
    bool queues_uploads; /* That program makes uploads wait for memory. */
    /* A pull-through cache, which starts only while its upstream registry responds. */
    bool is_pull_through_cache;
    /* The marks from which cluster_state.h derives the state, together with `backup`. */
    bool is_readonly_for_move;
    char adopting_node[SETTINGS_NAME_BYTES]; /* "" unless `reghactl adopt` is unfinished there. */
    bool is_open;        /* Clients need neither a login nor a client certificate. */
    bool requires_login; /* Files with which the registry would be open are refused. */
    /* gc.every and backup.every are in regha.conf. An explicit "0s" declines the schedule. */
    bool is_gc_interval_set, is_backup_interval_set;
    /* Finishes in-flight requests on SIGTERM, because http.draintimeout is set. */
    bool has_drain_timeout;
    /* No http.secret is configured, so regha passes one that it computed from the cluster key. */
    bool has_generated_secret;
    /*
     * The registry's in-memory cache is disabled, because it would miss the deletions of gc, and with
     * load balancing those made through other nodes.
     */
    bool is_cache_disabled;
    /*
     * Redirects to the storage are disabled by an environment variable, because clients cannot
     * reach a loopback endpoint.
     */
    bool redirects_disabled;
};

/*
 * Minimum self-fencing timeout, after which a node that has stopped advertising stops using its
 * VIPs. Kernel timers tick every 4 ms, so a shorter timeout could expire between two adverts.
 */
#define SETTINGS_FENCING_TIMEOUT_MIN_NS (50 * NS_PER_MS)
/* The self-fencing timeout is at least 3 advert intervals, so that two adverts may be lost. */
#define SETTINGS_FENCING_TIMEOUT_IN_ADVERTS 3

struct settings_self_fencing {
    bool enabled;
    /* 0 selects a default computed from each virtual router's advert interval. */
    int64_t timeout_ns;
};

struct settings_control_socket {
    char socket_path[SETTINGS_PATH_BYTES];
};

struct settings_metrics {
    int port; /* 0 disables the listener. */
    /* Whose metrics are also exported for compatibility: 0 is "none", 1 is "keepalived". */
    unsigned compat_mode;
    bool shows_names;
};

struct settings {
    struct settings_cluster cluster;
    struct settings_failover_policy policy;
    struct settings_circuit_breaker breaker;
    struct settings_self_fencing guard;
    struct settings_hooks hooks;
    struct settings_control_socket control;
    struct settings_metrics metrics;
    int self_index; /* Index of this node, or SETTINGS_NO_NODE while no node address is local. */
    /* One of this node's addresses is still missing, or this node is not identified yet. */
    bool is_own_address_missing;
    size_t node_count;
    struct settings_node *nodes;
    size_t router_count;
    struct settings_router *routers;
    size_t probe_count;
    struct probe_params *probes; /* The probes from regha.conf, followed by the generated ones. */
    size_t registry_count;
    struct settings_registry *registries;
    size_t lb_port_count;
    struct settings_lb_port lb_ports[SETTINGS_LB_PORTS_MAX];
    uint32_t networks_hash;    /* Hash of this host's networks at load time; 0 if unknown. */
    const char *text;          /* regha.conf with its includes, and without comments. */
    uint32_t config_text_hash; /* Hash of the configuration text without comments; never 0. */
    /* Where each value comes from, for error messages and the configuration dump. */
    struct value_origin_table *origins;
    struct arena *arena;
};

/* Returns the index of the node `name`, or SETTINGS_NO_NODE. */
static inline int settings_find_node(const struct settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->node_count; i++)
        if (strcmp(settings->nodes[i].name, name) == 0)
            return (int)i;
    return SETTINGS_NO_NODE;
}

/* Returns the virtual router `name`, or NULL. */
static inline struct settings_router *settings_find_router(const struct settings *settings,
                                                           const char *name)
{
    for (size_t i = 0; i < settings->router_count; i++)
        if (strcmp(settings->routers[i].params.name, name) == 0)
            return &settings->routers[i];
    return NULL;
}

/* Returns the probe `name`, or NULL. */
static inline struct probe_params *settings_find_probe(const struct settings *settings,
                                                       const char *name)
{
    for (size_t i = 0; i < settings->probe_count; i++)
        if (strcmp(settings->probes[i].name, name) == 0)
            return &settings->probes[i];
    return NULL;
}

/* Whether the probe checks the registry's `client_url` or its realm. */
static inline bool settings_is_public_probe(const struct settings_registry *registry,
                                            const char *name)
{
    return strcmp(name, registry->public_probe_name) == 0 ||
           strcmp(name, registry->realm_probe_name) == 0;
}

/* Returns the port of the nodes at which logins arrive, or 0 without roles. */
static inline uint16_t settings_get_login_port(const struct settings_registry *registry)
{
    return registry->has_node_proxy ? NODE_PROXY_PORT : registry->issuer_port;
}

/* Returns this node, or NULL if it is not listed. */
static inline const struct settings_node *settings_get_local_node(const struct settings *settings)
{
    return settings->self_index == SETTINGS_NO_NODE ? NULL : &settings->nodes[settings->self_index];
}

/* Returns the name of this node, or "" if it is not listed or `settings` is NULL. */
static inline const char *settings_get_local_node_name(const struct settings *settings)
{
    const struct settings_node *node = settings ? settings_get_local_node(settings) : NULL;

    return node ? node->name : "";
}

static inline bool settings_is_local_node_witness(const struct settings *settings)
{
    return settings->self_index != SETTINGS_NO_NODE &&
           settings->nodes[settings->self_index].is_witness;
}

/* Whether this node is listed and is not a witness. */
static inline bool settings_may_local_node_serve(const struct settings *settings)
{
    return settings->self_index != SETTINGS_NO_NODE && !settings_is_local_node_witness(settings);
}

#endif
