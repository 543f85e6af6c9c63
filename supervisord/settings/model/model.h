/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/model - the structs that hold a configuration, and the host callbacks used to complete it.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_MODEL_H
#define SUPERVISORD_SETTINGS_MODEL_MODEL_H

#include <net/if.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "base/net/address.h"
#include "probes/params.h"
#include "registry-launcher/params.h"
#include "supervisord/policy/run_policy.h"
#include "supervisord/settings/model/gc.h"
#include "vrrp/params.h"

/* Limits for the settings of a node. */

#define SETTINGS_NAME_BYTES     32
#define SETTINGS_NODE_ADDRESSES 8

/* One address of a node, with the local network that it is attached to. */
struct settings_attachment {
    struct address address;
    /*
     * Local interface that has the address; "" if the address belongs to another node or is not
     * assigned yet.
     */
    char interface[IFNAMSIZ];
    char network[IFNAMSIZ]; /* Local interface whose network contains the address, or "". */
};

struct settings_node {
    char name[SETTINGS_NAME_BYTES];
    struct address address;
    size_t address_count;
    struct address addresses[SETTINGS_NODE_ADDRESSES]; /* The node's addresses in other networks. */
    struct address link_local; /* Source address of the node's IPv6 adverts; family 0 if unknown. */
    int priority; /* Effective priority: configured, or derived from the position in the list. */
    /* "" selects the interface whose prefix contains the virtual address. */
    char interface[IFNAMSIZ];
    bool witness;
    int weight; /* Load-balancing weight for new connections. */
    size_t attachment_count;
    /* The local network of each of the node's addresses, starting with link_local. */
    struct settings_attachment attachments[SETTINGS_NODE_ADDRESSES + 2];
};

/* Overrides a node's priority for one virtual router. */
struct settings_priority {
    char node[SETTINGS_NAME_BYTES];
    int priority;
};

/* Maximum number of load-balanced ports. */

#define SETTINGS_SHARES_MAX 8 /* Each address family of a virtual router counts separately. */

/* A load-balanced port as configured on a virtual router. */
struct settings_port {
    int port;
    char probe[PROBE_NAME_BYTES];
};

/*
 * A load-balanced port for one address family. It is configured on a virtual router or derived from
 * a registry.
 */
struct settings_share {
    char router[SETTINGS_NAME_BYTES];
    uint8_t family;
    uint16_t port;
    /*
     * Name of the registry that serves the port. If "", the health probe named in `probe` shows
     * whether this node serves the port.
     */
    char registry[SETTINGS_NAME_BYTES];
    char probe[PROBE_NAME_BYTES];
};

/* Limits for the storage peers that the circuit breaker monitors. */

#define SETTINGS_BREAKER_PEERS      64
#define SETTINGS_BREAKER_PEER_BYTES 64
/*
 * Keyword in breaker.peers that stands for all nodes, at the port of the registries' S3 endpoint.
 */
#define SETTINGS_BREAKER_STORAGE "storage"

struct settings_breaker_peer {
    struct address address;
    uint16_t port;
};

struct settings_breaker {
    size_t peer_count;
    /* The entries of breaker.peers as written in regha.conf. */
    char peers[SETTINGS_BREAKER_PEERS][SETTINGS_BREAKER_PEER_BYTES];
    int64_t connect_timeout_ns;
    int64_t answer_timeout_ns;
    int64_t silence_ns;
    int max_open;
    int drives_per_node, drives_per_set; /* 0 if unknown. */
    /*
     * The storage peers to monitor, derived from `peers`. This host's own addresses are excluded.
     */
    size_t watched_peer_count;
    struct settings_breaker_peer watched_peers[SETTINGS_BREAKER_PEERS];
};

/* Limits for the on_transition hook programs. */

#define SETTINGS_HOOKS_BYTES 1024 /* Capacity for consecutive NUL-terminated paths. */
#define SETTINGS_HOOKS_MAX   4    /* Per list. A router runs its own hooks and the global ones. */

struct settings_hooks {
    uint16_t on_transition_bytes;
    char on_transition[SETTINGS_HOOKS_BYTES];
    /* User that runs the hooks. It reaches the launcher only through the root-owned allowlist. */
    char user[32];
    int64_t timeout_ns;
};

/* Values of policy.on_store_down: what a registry does while its storage cannot be read. */

enum settings_on_down {
    SETTINGS_ON_DOWN_KEEP,
    SETTINGS_ON_DOWN_STOP,
};

struct settings_policy {
    int64_t startup_hold_ns;
    int64_t forget_ns;
    int64_t orphan_grace_ns;
    unsigned on_store_readonly; /* An enum role_storage_failure_action. */
    unsigned on_store_down;     /* An enum settings_on_down. */
    int64_t readonly_hold_ns;
    unsigned on_isolated; /* An enum role_on_isolated. */
    int64_t handover_hold_ns;
    int64_t share_drain_ns;
    struct address gateway; /* Family 0 if none is configured. */
};

/* Limits for regha.conf as a whole. */

#define SETTINGS_PATH_BYTES         256
#define SETTINGS_NODES_MAX          32
#define SETTINGS_ROUTERS_MAX        255
#define SETTINGS_REQUIRES_MAX       8
#define SETTINGS_GROUP_REQUIRES_MAX 64   /* Total over all virtual routers of a group. */
#define SETTINGS_PROBES_MAX         1024 /* Limit for configured probes; derived ones are extra. */
/* Maximum number of probes with scope "shared" whose results are sent to other nodes. */
#define SETTINGS_SHARED_PROBES_MAX 24
#define SETTINGS_REGISTRIES_MAX    16
#define SETTINGS_NO_NODE           (-1)

struct settings_cluster {
    char name[SETTINGS_NAME_BYTES];
    /* First entry of key_files; this key is used for sending. */
    char key_file[SETTINGS_PATH_BYTES];
    /* Second entry of key_files, or "". Must directly follow key_file. */
    char old_key_file[SETTINGS_PATH_BYTES];
    size_t key_file_count;
    int port;
    int64_t heartbeat_ns;
};

/*
 * A virtual router as configured, with addresses of both families. model/router_family.h splits it
 * into one VRRP election per family.
 */
struct settings_router {
    /* VRRP parameters for this node. A witness node never becomes Active. */
    struct vrrp_params params;
    /* VRRPv2 password from regha.conf; "" if there is none or it is in legacy_password_file. */
    char legacy_password[VRRP_PARAMS_PASSWORD_BYTES + 1];
    char legacy_password_file[SETTINGS_PATH_BYTES];
    /* The interface is a guess, because no network of this host contains the addresses. */
    bool interface_guessed;
    /*
     * The guessed interface already has a virtual router with this VRID, so this router cannot run
     * until its own network appears.
     */
    bool interface_missing;
    size_t priority_count;
    struct settings_priority *priorities;
    size_t port_count;
    struct settings_port *ports; /* Load-balanced ports, in addition to those of registries. */
    size_t require_count;
    char requires[SETTINGS_REQUIRES_MAX][PROBE_NAME_BYTES]; /* Names of the required probes. */
    uint16_t on_transition_bytes;
    /* Hook programs, as consecutive NUL-terminated paths. */
    char on_transition[SETTINGS_HOOKS_BYTES];
};

enum settings_publish {
    SETTINGS_PUBLISH_WHEN_ALL_AGREE,
    SETTINGS_PUBLISH_MANUAL,
};

struct settings_registry {
    struct registry_params params;
    /*
     * User that runs the registry. It reaches the launcher only through the root-owned allowlist,
     * never in a message from reghad.
     */
    char user[SETTINGS_NAME_BYTES];
    char follows[VRRP_PARAMS_NAME_BYTES];
    unsigned mode;
    bool share;
    uint16_t environment_bytes;
    /* Environment variables from regha.conf. params.environment also includes the derived ones. */
    char environment[REGISTRY_STRING_LIST_BYTES];
    /* Name of the probe that shows whether the registry serves; "" if there is none. */
    char ready[PROBE_NAME_BYTES];
    /* Name of the probe that uses the virtual address as clients do, or "". */
    char vip_probe[PROBE_NAME_BYTES];
    char credentials[PROBE_NAME_BYTES]; /* Secret file for the derived read probe, or "". */
    int64_t start_timeout_ns;
    unsigned publish;
    int64_t bundle_wait_ns;
    struct settings_gc gc;
    uint16_t local_files_bytes;
    /* Files that are specific to this node and are not replicated to other nodes. */
    char local_files[REGISTRY_STRING_LIST_BYTES];
    uint16_t on_transition_bytes;
    char on_transition[SETTINGS_HOOKS_BYTES]; /* Hook programs, as in struct settings_router. */
    /*
     * The registry's config.yml has been read. Until then, the settings derived from it are
     * missing.
     */
    bool facts_known;
    /* A pull-through cache, which starts only while its upstream registry responds. */
    bool is_pull_through_cache;
    bool
        has_drain_timeout; /* Finishes in-flight requests on SIGTERM, because http.draintimeout is set. */
    /* No http.secret is configured, so the environment has one derived from the cluster key. */
    bool secret_derived;
    /* The registry's in-memory cache is disabled, because its port is load-balanced. */
    bool is_cache_disabled;
    /*
     * Redirects to the storage are disabled by an environment variable, because clients cannot
     * reach a loopback endpoint.
     */
    bool redirects_disabled;
};

/*
 * Minimum self-fencing timeout. Kernel timers tick every 4 ms, so a shorter timeout could expire
 * between two adverts.
 */
#define SETTINGS_GUARD_MIN_NS (50 * NS_PER_MS)
/* The self-fencing timeout is at least 3 advert intervals, so that two adverts may be lost. */
#define SETTINGS_GUARD_INTERVALS 3

struct settings_guard {
    bool enabled;
    int64_t timeout_ns; /* 0 derives the timeout from each virtual router's advert interval. */
};

struct settings_control {
    char socket[SETTINGS_PATH_BYTES];
};

struct settings_metrics {
    int port;        /* 0 disables the listener. */
    unsigned compat; /* 0 is "none", 1 is "keepalived". */
};

struct settings {
    struct settings_cluster cluster;
    struct settings_policy policy;
    struct settings_breaker breaker;
    struct settings_guard guard;
    struct settings_hooks hooks;
    struct settings_control control;
    struct settings_metrics metrics;
    int self; /* Index of this node, or SETTINGS_NO_NODE while no node address is local. */
    /* One of this node's addresses is still missing, or this node is not identified yet. */
    bool is_address_missing;
    size_t node_count;
    struct settings_node *nodes;
    size_t router_count;
    struct settings_router *routers;
    size_t probe_count;
    struct probe_params *probes; /* Configured probes, followed by derived ones. */
    size_t registry_count;
    struct settings_registry *registries;
    size_t share_count;
    struct settings_share shares[SETTINGS_SHARES_MAX];
    uint32_t host_hash;      /* Hash of this host's networks at load time; 0 if unknown. */
    uint32_t text_hash;      /* Hash of the configuration text without comments; never 0. */
    struct origins *origins; /* Where each value comes from, for the dump. */
    struct arena *arena;
};

/* Values read from a registry's config.yml; see distribution/registry_yaml.h. */
struct registry_info;

/*
 * Callbacks that query this host. Tests replace them to fake the kernel and the disk. Unless noted
 * otherwise, they return 0 or a negative errno.
 */
struct settings_host {
    void *owner;
    /* Finds the interface that has `address`. */
    int (*find_address)(void *owner, const struct address *address, char interface[IFNAMSIZ]);
    /* Finds the interface with an on-link prefix that contains `address`. */
    int (*find_prefix)(void *owner, const struct address *address, char interface[IFNAMSIZ]);
    /* Resolves an interface name, possibly an alternative one, to its primary name. Optional. */
    int (*find_interface)(void *owner, const char *name, char ret_name[IFNAMSIZ]);
    /*
     * Excludes the addresses of these virtual routers from network lookups. Returns a hash of the
     * host's networks, or 0 if unknown. May be NULL if the host has no virtual addresses.
     */
    uint32_t (*exclude_vips)(void *owner, const struct settings *settings);
    /*
     * Gets the values from a registry's config.yml and environment. Returns -EAGAIN if they are not
     * available yet.
     */
    int (*find_facts)(void *owner, const struct registry_params *params,
                      const struct registry_info **ret_facts);
    /*
     * Returns the message for a find_facts() error other than -EAGAIN, or NULL if only the errno is
     * known.
     */
    const char *(*facts_error)(void *owner, const char *path);
    /*
     * Reads the cluster key, from which http.secret is derived. Returns -ENOENT if there is none,
     * -EACCES if this user may not read it, -EPERM if it is readable by others, or -EINVAL if it is
     * malformed.
     */
    int (*read_key)(void *owner, const char *path, uint8_t key[32]);
    /* Reads a password of 1 to 8 characters from a file, or sets `err`. Optional. */
    int (*read_password)(void *owner, const char *path,
                         char password[VRRP_PARAMS_PASSWORD_BYTES + 1], struct err *err);
    /*
     * Checks the secret file for a probe's `credentials`. On failure sets `err` and returns, for
     * example, -EPERM if others may read it or -EINVAL if it is malformed. Optional.
     */
    int (*find_credential)(void *owner, const char *name, struct err *err);
    /* Checks that a file used by a probe is readable, or sets `err`. Optional. */
    int (*find_file)(void *owner, const char *path, struct err *err);
    /*
     * Checks that `user` can read a file of the registry. Returns 0, -ENOENT, -EACCES, -EISDIR, or
     * -ENOSYS if the check is not possible. `ret_remaining_s` is a certificate's remaining
     * validity, or INT64_MAX. Optional.
     */
    int (*check_file_as_user)(void *owner, const char *user, const char *path,
                              int64_t *ret_remaining_s);
    /*
     * find_user checks that the user exists, and returns -EPERM for root. find_binary checks that
     * the path is an executable file.
     */
    int (*find_user)(void *owner, const char *name);
    int (*find_binary)(void *owner, const char *path);
    /*
     * Returns true if the permissions of the program and its directories let `user` execute it.
     * Optional.
     */
    bool (*may_run)(void *owner, const char *user, const char *path);
    /* Returns the registry version of a binary: 2, 3, or 0 if unknown. Optional. */
    int (*find_release)(void *owner, const char *path);
    /* Returns true if a registry binary includes the storage driver. Optional. */
    bool (*has_driver)(void *owner, const char *path, const char *driver);
    /* Returns the number in /proc/sys/`name`, or a negative errno. */
    int (*find_sysctl)(void *owner, const char *name);
};

#endif
