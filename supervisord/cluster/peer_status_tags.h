/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_status_tags - the items of a peer status, with the fields of each value and their sizes in
 * bytes. Tag numbers must never change; see peer_status.h.
 */
#ifndef SUPERVISORD_CLUSTER_PEER_STATUS_TAGS_H
#define SUPERVISORD_CLUSTER_PEER_STATUS_TAGS_H

enum tag {
    /* Sequence number (4 bytes), operator mode (1), paused flag (1), supports_extended_grants (1). */
    TLV_NODE_STATUS = 1,
    TLV_REGHA_VERSION = 2, /* The node's regha version, as a string. */
    /* Bitmap with one bit per VRID: the node may become Active for that virtual router. */
    TLV_VRIDS_ELIGIBLE_FOR_ACTIVE = 3,
    /*
     * Registry state (1 byte), flags (1), time since the last failure (4), configuration digest
     * (6), hash of the registry's name (4).
     */
    TLV_REGISTRY_STATUS = 4,
    /*
     * Hash of the probe's name (4 bytes), health (1), time since the last success (4), time since
     * the failures began (4), image_presence (1, only if known).
     */
    TLV_PROBE_RESULT = 5,
    /* Bitmap with one bit per VRID: the handover of that virtual router is forced. */
    TLV_FORCED_HANDOVERS = 6,
    /*
     * Hash of the name of the node that is to take over (4 bytes), number of VRIDs (1), each VRID
     * (1).
     */
    TLV_HANDOVER_TARGET = 7,
    TLV_SETTINGS_HASH = 8, /* Hash of the node's configuration text (4 bytes). */
    /* The source addresses of the node's adverts, each as its family (1 byte) and the address. */
    TLV_ADVERT_SOURCES = 9,
    TLV_WALL_CLOCK = 10, /* The node's wall clock in seconds since 1970 (4 bytes). */
    /*
     * Status of one load-balanced port: ID (4 bytes), is_serving (1), is_fallback_only (1), address
     * family (1), the node's address, hash of the VIPs (4), reset connections (4), and connections,
     * sent bytes and received bytes (8 each).
     */
    TLV_LB_PORT_STATUS = 11,
    /*
     * Why image pulls fail on the node. Fields: hash of the name of the probe that detected it (4
     * bytes), enum probe_pull_error (1). That probe's TLV_PROBE_RESULT comes earlier in the status.
     */
    TLV_IMAGE_PULL_ERROR = 12,
    /* Has no value; its presence means that the node cannot report its load-balanced ports yet. */
    TLV_LB_PORTS_NOT_READY = 13,
    /* 14 is reserved. */
    /* An enum free_space_level (1 byte) for each TLV_REGISTRY_STATUS that comes earlier. */
    TLV_SPACE_LEVELS = 15,
    TLV_GC_REMOVAL = 16, /* Hash of the name of the registry in which gc is deleting (4 bytes). */
    /* A boolean (1 byte) for each TLV_REGISTRY_STATUS that comes earlier. */
    TLV_GC_POSTPONEMENTS = 17,
    /*
     * Outlier detection for a port whose TLV_LB_PORT_STATUS comes earlier: port ID (4 bytes), all,
     * slow, retransmitting and refused transfers (4 each), MTU (2), handover block (2), test loss (1),
     * suspension (1), number of outliers (1), and for each its node ID (4), cause (1) and trial (1).
     * An enum lb_admission_state (1) follows, unless it is 0.
     */
    TLV_LB_PORT_QUALITY = 20,
    /* Port ID (4 bytes), and for each target the hash of the node's name (4) and the state (1). */
    TLV_CLIENT_PORT = 24,
    /*
     * The mount of a registry whose TLV_REGISTRY_STATUS comes earlier: hash of the registry's name
     * (4 bytes), is_checked (1), is_nfs (1), faults (1), is_sole_server (1).
     */
    TLV_STORAGE_MOUNT = 28,
    /*
     * enum replica_disk, enum replica_copies, is_disrupted, is_test_overdue (1 byte each),
     * catch_up_age_ms, wait_age_ms (4 each), is_disk_exhausted, is_stale, is_scanning,
     * scan_percent (1 each), scan_age_ms, sequence (4 each).
     */
    TLV_REPLICA = 30,
    /*
     * Level (1 byte), storage (1), spare (1), requests_spare_check (1), number of issues (2), number
     * of consequences among them (2).
     */
    TLV_HEALTH = 32,
    /*
     * ID of the issue (4 bytes), its text, NUL, its code, NUL, class of fault (1), hashes of host
     * and registry (4 each), flag for the hint's arguments (1), object, NUL, detail. Older releases
     * end the item after the text or the code, and stop reading at the NUL there.
     */
    TLV_HEALTH_ISSUE = 33,
    TLV_STORE_DISK = 34,      /* Used and free bytes (8 each). */
    TLV_REQUIREMENTS = 38,    /* separate_mounts, root_mounts, total_gap_count (1 byte each). */
    TLV_REQUIREMENT_GAP = 39, /* Text, NUL, remedy. */
    TLV_PUSH_TOKENS = 44,     /* No value. Present while a token of the node permits pushes. */
    TLV_SUPPORTS_PROXY = 48,  /* supports_node_proxy (1 byte, only if set). */
    /* Seconds since 1970 (4 bytes) for each TLV_REGISTRY_STATUS that comes earlier. */
    TLV_GC_TIMES = 49,
    TLV_BACKUP_TIMES = 50,      /* Like TLV_GC_TIMES. */
    TLV_FROZEN_REGISTRIES = 51, /* Like TLV_GC_POSTPONEMENTS. */
    TLV_FOLLOWED_TIMES = 52,    /* Like TLV_GC_TIMES. */
    TLV_PROXY_FILES = 57,       /* The members of struct proxy_report_hashes (4 bytes each). */
    TLV_BACKUP_FAILURES = 61,   /* Like TLV_GC_POSTPONEMENTS. */
    TLV_CERTBOT_FAILURES = 73,  /* Like TLV_GC_TIMES. */
    TLV_CACHE_SIZES = 84,       /* Like TLV_GC_TIMES, but in MiB. */
    TLV_CACHE_TIMES = 85,       /* Like TLV_GC_TIMES. */
    TLV_GC_COMPLETIONS = 86,    /* Like TLV_GC_TIMES. */
    TLV_ALLOWED_NETWORKS = 81,  /* No value. Present if the node can enforce that key. */
    /*
     * The clients of a registry whose TLV_REGISTRY_STATUS comes earlier: hash of its name (4 bytes),
     * the members of struct access_totals (4 each), has_counts (1), the level of each alarm (1).
     */
    TLV_ACCESS = 90,
    TLV_ACCESS_NOTE = 91, /* Hash of the registry's name (4 bytes), enum access_alarm (1), text. */
};

#endif
