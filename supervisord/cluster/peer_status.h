/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_status - encodes and decodes the status that reghad sends to the other nodes in heartbeats.
 *
 * Pure: no I/O, clock or global state. The format is a list of tag-length-value items, designed for
 * clusters with mixed versions. A reader skips unknown tags and trailing bytes of a value, and
 * treats missing fields as zero. Fields are therefore only ever added, at the end of a value or
 * under a new tag, and tags are never reused.
 *
 * The writer emits the most important items first and omits what does not fit. A heartbeat has
 * space for all virtual routers and registries that the settings allow. Names are sent as hashes.
 * Times are sent as ages, because the nodes' clocks are unrelated. The wall clock is sent only to
 * detect clock skew.
 */
#ifndef SUPERVISORD_CLUSTER_PEER_STATUS_H
#define SUPERVISORD_CLUSTER_PEER_STATUS_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "supervisord/policy/access/ledger.h"
#include "supervisord/policy/hang.h"
#include "supervisord/policy/nfs_policy.h"
#include "supervisord/settings/proxy_report.h"

#define PEER_STATUS_VERSION_TEXT_BYTES 32
/* Size of a hex digest prefix (12 digits and NUL), which suffices to compare digests. */
#define PEER_STATUS_DIGEST_PREFIX_BYTES 13
#define PEER_STATUS_REGISTRIES_MAX      16
#define PEER_STATUS_PROBES_MAX          24
#define PEER_STATUS_VRID_COUNT          256
#define PEER_STATUS_ADVERT_SOURCES_MAX  8
#define PEER_STATUS_LB_PORTS_MAX        8
#define PEER_STATUS_CLIENT_PORTS_MAX    8
#define PEER_STATUS_ISSUES_MAX          3
#define PEER_STATUS_ISSUE_TEXT_BYTES    176
#define PEER_STATUS_ISSUE_CODE_BYTES    40
#define PEER_STATUS_ISSUE_OBJECT_BYTES  64
#define PEER_STATUS_ISSUE_DETAIL_BYTES  112
#define PEER_STATUS_AGE_NEVER           (-1)

enum peer_status_flag {
    PEER_STATUS_REGISTRY_READONLY = 1 << 0, /* The registry is read-only and rejects pushes. */
    /* The registry's probe has succeeded since the registry started. */
    PEER_STATUS_REGISTRY_READY = 1 << 1,
    PEER_STATUS_REGISTRY_STOPPED = 1 << 2, /* An operator has stopped the registry. */
    PEER_STATUS_REGISTRY_HAS_PROBE_IMAGE = 1
                                           << 3, /* The last read of the probe's image found it. */
    /* No process of the registry has an in-memory cache, and none will start with one. */
    PEER_STATUS_REGISTRY_HAS_NO_CACHE = 1 << 4,
    PEER_STATUS_REGISTRY_HAS_ISSUER = 1 << 5, /* regha-issuer runs. An older release has none. */
    /* Bits 6 and 7 are taken; see PEER_STATUS_HANG_REPORT_SHIFT. */
    /* The node is eligible to become Active for this virtual router. */
    PEER_STATUS_MAY_BECOME_ACTIVE = 1 << 0,
    /*
     * The handover of this virtual router is forced, so the target node takes over even if it is
     * unhealthy.
     */
    PEER_STATUS_HANDOVER_FORCED = 1 << 1,
};

/* The two highest bits of a registry's flags are an enum hang_report. */
#define PEER_STATUS_HANG_REPORT_SHIFT 6

/* The results of a registry's clients on one node, for display. */
struct peer_status_access {
    struct access_totals recent;
    uint8_t levels[ACCESS_ALARM_COUNT]; /* Each is an enum access_level. */
    bool has_counts;                    /* The registry's program reports its requests. */
};

/* The description of one of those alarms. */
struct peer_status_access_note {
    uint32_t registry_hash;
    uint8_t alarm;
    char text[251]; /* Empty if there is none. Untrusted; sanitize it before display. */
};

struct peer_status_registry {
    uint32_t name_hash;
    /* Digest of the configuration with which the registry would start; empty if unknown. */
    char digest[PEER_STATUS_DIGEST_PREFIX_BYTES];
    uint8_t state; /* An enum registry_state. */
    uint8_t flags;
    uint8_t space_level;  /* An enum free_space_level. */
    bool is_gc_postponed; /* A scheduled gc is due but cannot start. */
    bool cannot_back_up;  /* The last backup on this node has written no snapshot. */
    bool is_frozen;       /* See core/state/freeze.h. */
    /* Time since the registry last failed on the reporting node, or PEER_STATUS_AGE_NEVER. */
    int64_t last_failure_age_ns;
    struct nfs_policy_report mount;
    uint32_t cache_size_mib, cache_measured_s; /* See struct world_cache. */
    uint32_t gc_success_s;     /* End of the cluster's last successful collection; 0 if unknown. */
    uint32_t gc_completed_s;   /* See struct gc_schedule_lag. */
    uint32_t followed_s;       /* Time of the snapshot that a second site serves; 0 if unknown. */
    uint32_t backup_success_s; /* Start of the cluster's last successful backup; 0 if unknown. */
    /* When certbot last failed on this node for the current certificate, or 0. */
    uint32_t certbot_failure_s;
    struct peer_status_access access;
};

/* A node's result for a probe of a resource that all nodes use, such as the storage. */
struct peer_status_probe {
    uint32_t name_hash;
    uint8_t health; /* An enum probe_health. */
    /* Time since the last successful attempt started, or PEER_STATUS_AGE_NEVER. */
    int64_t last_success_age_ns;
    /*
     * Time since the current run of failed attempts began, or PEER_STATUS_AGE_NEVER if the last
     * attempt did not fail.
     */
    int64_t failure_streak_age_ns;
    /*
     * Why image pulls fail although the registry responds: an enum probe_pull_error, or a value
     * from a later version.
     */
    uint8_t image_pull_error;
    uint8_t image_presence; /* An enum probe_image_presence, from a harbor probe's last attempt. */
};

struct peer_status_router {
    /* Name hash of the node that a handover moves the VIPs to; 0 if none. */
    uint32_t handover_target_hash;
    uint8_t flags;
};

#define PEER_STATUS_LB_OUTLIERS_MAX 16

/* The inputs and results of outlier detection for one load-balanced port. Has no padding. */
struct peer_status_lb_quality {
    /* Running totals, as in struct net_lb_transfers. */
    uint32_t transfer_count, slow_transfer_count, retransmitting_transfer_count, refused_count;
    uint16_t mtu; /* 0 if the node reports no quality, for example because it is older. */
    /* Seconds for which no outlier may hand over, because this node has done so. */
    uint16_t handover_blocked_s;
    uint8_t test_loss_percent;
    uint8_t suspension_cause; /* An enum lb_suspension_cause. */
    uint8_t admission_state;  /* An enum lb_admission_state. */
    uint8_t outlier_count;
    struct peer_status_lb_outlier {
        uint32_t node_id;
        uint16_t cause; /* An enum lb_outlier_cause. */
        uint16_t is_on_trial;
    } outliers[PEER_STATUS_LB_OUTLIERS_MAX];
};

/*
 * Status of a load-balanced port on the reporting node. The struct has no padding, because statuses
 * are compared bytewise.
 */
struct peer_status_lb_port {
    uint64_t connection_count, sent_bytes, received_bytes;
    uint32_t id;
    /*
     * Number of load-balanced client connections that this node has reset because no node had a
     * socket for them.
     */
    uint32_t orphaned_connection_reset_count;
    struct address address; /* The node's own address on the virtual router's link. */
    bool is_serving;
    /*
     * The node is only a fallback: it gets new connections only if no other node accepts them. This
     * applies while it is degraded or still runs the previous registry configuration.
     */
    bool is_fallback_only;
    uint32_t vips_hash; /* Hash of the virtual IP addresses on which the port is load-balanced. */
    struct peer_status_lb_quality quality;
};

enum peer_status_port_target {
    PEER_STATUS_PORT_TARGET_VIP,        /* Its node is the one that was Active during the checks. */
    PEER_STATUS_PORT_TARGET_FIRST_NODE, /* This and the rest are nodes' own addresses. */
    PEER_STATUS_PORT_TARGET_COUNT = 4,
};

/* The reporting node's checks of a port that clients need. Has no padding. */
struct peer_status_client_port {
    uint32_t id;
    uint32_t node_hashes[PEER_STATUS_PORT_TARGET_COUNT]; /* 0 if the target is unused. */
    uint8_t states[PEER_STATUS_PORT_TARGET_COUNT];       /* Each is an enum yield_port_state. */
};

/* The values of the next three enums are sent between nodes. */
enum peer_status_health_level {
    PEER_STATUS_HEALTH_UNKNOWN, /* The node runs a release that does not report its health. */
    PEER_STATUS_HEALTH_WELL,
    PEER_STATUS_HEALTH_DEGRADED,
    PEER_STATUS_HEALTH_DOWN,
    PEER_STATUS_HEALTH_COUNT,
};

/* The combined result of a node's storage probes, from best to worst. */
enum peer_status_storage {
    PEER_STATUS_STORAGE_UNKNOWN,
    PEER_STATUS_STORAGE_UP,
    PEER_STATUS_STORAGE_HEALING,
    PEER_STATUS_STORAGE_DOWN,
    PEER_STATUS_STORAGE_COUNT,
};

/* Whether the storage keeps working without the reporting node. */
enum peer_status_spare {
    PEER_STATUS_SPARE_UNKNOWN, /* The storage has not been queried yet. */
    PEER_STATUS_SPARE_YES,
    PEER_STATUS_SPARE_NOT_APPLICABLE, /* The node runs no storage server that can be queried. */
    PEER_STATUS_SPARE_NO_QUORUM,
    PEER_STATUS_SPARE_HEALING,
    PEER_STATUS_SPARE_NO_REPLY,
    PEER_STATUS_SPARE_COUNT,
};

struct peer_status_issue {
    uint32_t id;                             /* See health_issue.id. */
    char text[PEER_STATUS_ISSUE_TEXT_BYTES]; /* Untrusted; sanitize it before display. */
    /* Has only lowercase letters, digits and '-'. Empty if the node's release has no codes. */
    char code[PEER_STATUS_ISSUE_CODE_BYTES];
    /* See struct health_symptom. All are 0 if the node's release does not send them. */
    uint8_t fault;
    uint32_t host_hash, registry_hash;
    /* What replaces {name} and {detail} in the code's hint. Untrusted, like `text`. */
    bool has_hint_arguments;
    char object_name[PEER_STATUS_ISSUE_OBJECT_BYTES];
    char hint_detail[PEER_STATUS_ISSUE_DETAIL_BYTES];
};

#define PEER_STATUS_GAPS_MAX 4

/* The result of checking a node against settings/model/requirements.h. */
struct peer_status_requirements {
    /* A bit for each enum requirement_mount, by the file system that has the directory. */
    uint8_t separate_mounts, root_mounts;
    uint8_t total_gap_count, gap_count;
    uint8_t blocking_gaps; /* A bit for each gap that keeps all clients out. Not sent to peers. */
    /* The first unmet requirements. Untrusted; sanitize them before display. */
    struct peer_status_gap {
        char text[160], remedy[96];
    } gaps[PEER_STATUS_GAPS_MAX];
};

/* A node's health, for display and `reghactl wait`. Failover decisions must not use it. */
struct peer_status_health {
    uint8_t level;   /* An enum peer_status_health_level. Problems of other hosts do not count. */
    uint8_t storage; /* An enum peer_status_storage. */
    uint8_t spare;   /* An enum peer_status_spare. */
    bool requests_spare_check;  /* All nodes are to query their storage and report `spare`. */
    uint16_t total_issue_count; /* Includes the issues that are not in `issues`. */
    uint16_t consequence_count; /* The part of the total that other issues explain. */
    uint16_t issue_count;
    struct peer_status_issue issues[PEER_STATUS_ISSUES_MAX]; /* The most severe; causes first. */
};

/* The store's disk with the least free space, for display. All zero if none is measured. */
struct peer_status_disk {
    uint64_t used_bytes, free_bytes;
};

/* The node's Garage server. Has no padding. */
struct peer_status_replica {
    uint8_t disk;                       /* An enum replica_disk. */
    uint8_t copies;                     /* An enum replica_copies. */
    bool is_disrupted, is_test_overdue; /* See struct world_replica. */
    /* Since the start of the last finished catch-up, and of the last `wait redundant`; 0 if none. */
    uint32_t catch_up_age_ms, wait_age_ms;
    bool is_disk_exhausted, is_stale, is_scanning; /* See policy/replica.h. */
    uint8_t scan_percent;
    uint32_t scan_age_ms; /* Since the end of the last check of all blocks; 0 if none. */
    uint32_t sequence;    /* See struct garage_monitor_report. */
};

struct peer_status {
    /*
     * Sequence number that changes with each update of the status. The *_age_ns fields are relative
     * to the moment at which the receiver first saw this number.
     */
    uint32_t sequence_number;
    char version[PEER_STATUS_VERSION_TEXT_BYTES];
    /* The mode that an operator has set on the node, such as maintenance (enum operator_mode). */
    uint8_t operator_mode;
    bool is_paused;
    /* Always set, because a node of 0.7.0 otherwise refuses some changes. */
    bool supports_proxy, supports_node_proxy, supports_extended_grants, supports_allowed_networks;
    struct proxy_report_hashes proxy;
    /* The node has just started and cannot report its load-balanced ports yet. */
    bool lb_ports_not_ready;
    bool has_push_tokens;   /* A token that the node has issued still permits pushes. */
    uint32_t settings_hash; /* Hash of the node's configuration text; 0 if unknown. */
    uint32_t wall_clock_s;  /* The node's clock in seconds since 1970; 0 if not reported. */
    /*
     * Number of entries in `advert_source_addresses`; 0 if they were not reported or do not all
     * fit.
     */
    size_t advert_source_count;
    /* All source addresses of the node's adverts. */
    struct address advert_source_addresses[PEER_STATUS_ADVERT_SOURCES_MAX];
    size_t registry_count;
    struct peer_status_registry registries[PEER_STATUS_REGISTRIES_MAX];
    size_t lb_port_count;
    struct peer_status_lb_port lb_ports[PEER_STATUS_LB_PORTS_MAX];
    size_t client_port_count;
    struct peer_status_client_port client_ports[PEER_STATUS_CLIENT_PORTS_MAX];
    size_t probe_count;
    struct peer_status_probe probes[PEER_STATUS_PROBES_MAX];
    /*
     * Status of each virtual router, indexed by world_sync_group_router_id(), which is normally the
     * VRID.
     */
    struct peer_status_router routers[PEER_STATUS_VRID_COUNT];
    uint32_t gc_removal_name_hash; /* The registry in which gc has begun to delete; 0 if none. */
    struct peer_status_replica replica;
    struct peer_status_requirements requirements;
    struct peer_status_health health;
    struct peer_status_disk disk;
    struct peer_status_access_note access_note;
};

/* Whether the probe is UP and its last attempt succeeded. */
bool peer_status_is_probe_healthy(const struct peer_status_probe *probe);

/* Returns the number of bytes written, at most `size_bytes`. */
size_t peer_status_encode(const struct peer_status *status, uint8_t *bytes, size_t size_bytes);

/*
 * Returns whether the bytes are a peer status. On success `ret_status` holds all items up to the
 * first truncated item.
 */
bool peer_status_decode(const uint8_t *bytes, size_t length_bytes, struct peer_status *ret_status);

/* Hashes a name for use in a peer status. Never returns 0. */
uint32_t peer_status_hash_name(const char *name);

/*
 * Whether the peer reported a different configuration digest for the registry. Peers send only a
 * prefix, so only that part of `digest` is compared.
 */
bool peer_status_config_digest_differs(const struct peer_status_registry *registry,
                                       const char *digest);

/* These functions look up an entry by name or ID, and return NULL if the status has none. */
const struct peer_status_probe *peer_status_probe(const struct peer_status *status,
                                                  const char *name);
const struct peer_status_registry *peer_status_registry(const struct peer_status *status,
                                                        const char *name);
const struct peer_status_lb_port *peer_status_lb_port(const struct peer_status *status,
                                                      uint32_t id);

enum hang_report peer_status_get_hang_report(const struct peer_status_registry *registry);

/* A stopping registry keeps PEER_STATUS_REGISTRY_READY, although it has closed its port. */
bool peer_status_is_registry_serving(const struct peer_status_registry *registry);

#endif
