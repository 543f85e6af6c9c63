/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_kind - the table of storage products, and what regha can rely on for each.
 *
 * Pure: no I/O, clock or global state. Code elsewhere reads a property from this table instead of
 * testing for a product.
 */
#ifndef BASE_STORE_KIND_H
#define BASE_STORE_KIND_H

#include <stdint.h>

enum store_kind {
    /* Neither configured nor recognized. regha tries MinIO's health endpoints. */
    STORE_KIND_AUTO,
    STORE_KIND_MINIO,
    STORE_KIND_SILO, /* The maintained fork of MinIO. */
    STORE_KIND_GARAGE,
    STORE_KIND_SEAWEEDFS,
    STORE_KIND_AMAZON_S3,
    STORE_KIND_OTHER_S3,
    STORE_KIND_DIRECTORY,
    STORE_KIND_CEPH,
    STORE_KIND_COUNT,
};

/* The store's own health endpoints. They also determine how to query whether a node may leave. */
enum store_health_api {
    /* Only the bucket is probed. A node may leave if store.spare_nodes allows it. */
    STORE_HEALTH_API_NONE,
    /* `health_path` shows only that the server runs. A node may leave as above. */
    STORE_HEALTH_API_LIVENESS,
    /* `health_path` also reports offline nodes. While there is one, no other node may leave. */
    STORE_HEALTH_API_GARAGE,
    /* /minio/health/. The local server reports whether its node may leave. */
    STORE_HEALTH_API_MINIO,
};

/* Whether a listing on any node shows every completed write and deletion. */
enum store_listing {
    STORE_LISTING_NOT_GUARANTEED,
    /* Depends on a server setting that no API reports. store.consistent confirms the setting. */
    STORE_LISTING_CONSISTENT_IF_CONFIRMED,
    STORE_LISTING_CONSISTENT,
};

enum store_conditional_writes {
    STORE_CONDITIONAL_WRITES_UNKNOWN, /* The caller must test them. */
    STORE_CONDITIONAL_WRITES_IGNORED, /* If-Match and If-None-Match have no effect on a PUT. */
    STORE_CONDITIONAL_WRITES_ENFORCED,
    STORE_CONDITIONAL_WRITES_ENFORCED_UNLESS_VERSIONED,
};

#define STORE_KIND_PEER_PORTS_MAX 7
#define STORE_KIND_UNITS_MAX      5

struct store_kind_info {
    const char *product; /* For messages: "Garage", or "the storage" if there is no product name. */
    /* Product name in the Server header; NULL if there is none. */
    const char *server_header;
    /* Text in the error response to an unsigned request; NULL if it is not distinctive. */
    const char *anonymous_error;
    uint16_t s3_port; /* Default port of the S3 API; 0 if there is none. */
    enum store_health_api health_api;
    const char *health_path;
    uint16_t health_port; /* Default port of `health_path`; 0 if it is the S3 port. */
    /* Default ports between nodes, in addition to the S3 port. Unused entries are 0. */
    uint16_t peer_ports[STORE_KIND_PEER_PORTS_MAX];
    /*
     * What the circuit breaker sends to test a server. If NULL, it sends only a FIN, to which any
     * running server responds by closing the connection.
     */
    const char *liveness_request;
    /* How long a restarted server may report good health before it works with all its peers. */
    unsigned warm_up_s;
    unsigned reclaim_delay_minutes; /* How long deleted objects keep their disk space. */
    unsigned unusable_percent;      /* The store refuses all writes to this last part of a disk. */
    /*
     * The registry's multipartcopythresholdsize; 0 leaves its default. A push ends with a copy of
     * the layer, by one CopyObject request up to this size and by parts above it.
     */
    int64_t copy_threshold_bytes;
    enum store_listing listing;
    enum store_conditional_writes conditional_writes;
    /* A write that failed for lack of a quorum stays on some nodes, and can spread later. */
    bool failed_writes_may_persist;
    /* A write does not replace a stored block with the same hash, even if that block is damaged. */
    bool reuses_damaged_blocks;
    /* An aborted multipart upload leaves an unlisted row, until its key is deleted. */
    bool keeps_aborted_uploads;
    bool may_hide_directories; /* Delete markers can hide a directory from a plain listing. */
    bool reads_whole_pages;    /* A listing costs as much as a full page, however few keys match. */
    const char *process_name;  /* As in /proc/PID/comm; NULL if unknown. */
    /* Usual systemd units, which regha-drain.service lists in After=. Unused entries are NULL. */
    const char *units[STORE_KIND_UNITS_MAX];
};

/* The values of store.kind in regha.conf. */
extern const char *const store_kind_names[STORE_KIND_COUNT];

const struct store_kind_info *store_kind_get(enum store_kind kind);

/*
 * Recognizes a store by the Server header and the body of a response; either may be "". Garage, and
 * Ceph without that header, are recognized by their error response to an unsigned request. Returns
 * STORE_KIND_AUTO if nothing matches.
 */
enum store_kind store_kind_recognize(const char *server_header, const char *body);

/* Whether this is a usual systemd unit of any product. */
bool store_kind_is_unit(const char *unit_name);

#endif
