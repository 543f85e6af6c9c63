/* SPDX-License-Identifier: GPL-2.0-or-later */
/* model/store - the settings of a registry's store, and of the circuit breaker for its servers. */
#ifndef SUPERVISORD_SETTINGS_MODEL_STORE_H
#define SUPERVISORD_SETTINGS_MODEL_STORE_H

#include "base/net/address.h"
#include "base/store_kind.h"
#include "probes/params.h"
#include "supervisord/settings/model/upload_cleanup.h"

#define SETTINGS_STORE_DISKS_BYTES 2048
#define SETTINGS_STORE_DISKS_MAX   64

/* The product that stores a registry's images. */
#define SETTINGS_STORE_DIRECTORY_BYTES 200

struct settings_store {
    unsigned kind; /* An enum store_kind. */
    bool is_consistent;
    bool has_single_copy;
    int spare_node_count;
    char health_url[PROBE_URL_BYTES];
    size_t peer_port_count;
    uint16_t peer_ports[STORE_KIND_PEER_PORTS_MAX];
    char managed_directory[SETTINGS_STORE_DIRECTORY_BYTES]; /* See settings/managed_store.h. */
    uint16_t disks_bytes;
    char disks[SETTINGS_STORE_DISKS_BYTES]; /* Consecutive NUL-terminated paths. */
    bool needs_disk_discovery; /* The disks are those of the server that runs on this node. */
    int download_mib;          /* The memory that is reserved for each busy connection, or 0. */
    int reserve_mib, warning_percent; /* See struct free_space_limits. */
    struct upload_cleanup_registry uploads;
    bool is_directory;
    bool
        is_on_nodes; /* The S3 endpoint is loopback, a node or a VIP, so the nodes run the store. */
};

#define SETTINGS_BREAKER_PEERS_MAX  64
#define SETTINGS_BREAKER_PEER_BYTES 64
/*
 * Keyword in breaker.peers. It means that each node is a storage server, at the port of the
 * registries' S3 endpoint.
 */
#define SETTINGS_BREAKER_ALL_NODES_KEYWORD "storage"

/* A storage server. */
struct settings_breaker_peer {
    struct address address;
    uint16_t port; /* The port that is probed. */
    /* Ports that are blocked together with `port`. Unused entries are 0. */
    uint16_t other_ports[STORE_KIND_PEER_PORTS_MAX];
    enum store_kind store_kind;
};

struct settings_circuit_breaker {
    size_t peer_count;
    /* The entries of breaker.peers as written in regha.conf. */
    char peers[SETTINGS_BREAKER_PEERS_MAX][SETTINGS_BREAKER_PEER_BYTES];
    int64_t connect_timeout_ns;
    int64_t response_timeout_ns;
    int64_t min_host_unreachable_ns;
    int max_blocked_peers;
    /* Drives of one MinIO erasure set, per node and in total; 0 if unknown. */
    int drives_per_node, drives_per_set;
    /*
     * The storage servers to monitor, computed from `peers`. This host's own addresses are
     * excluded.
     */
    size_t monitored_peer_count;
    struct settings_breaker_peer monitored_peers[SETTINGS_BREAKER_PEERS_MAX];
};

#endif
