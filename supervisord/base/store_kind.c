/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/store_kind.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* MinIO answers this request without touching a drive, and any other HTTP server also replies. */
#define MINIO_LIVENESS_REQUEST "GET /minio/health/live HTTP/1.0\r\n\r\n"

#define MINIO_WARM_UP_S 15
/* Sources: api.delete_cleanup_interval, and diskFillFraction in cmd/globals.go. */
#define MINIO_DISK_USE .reclaim_delay_minutes = 5, .unusable_percent = 1

/*
 * For a store whose CopyObject only adds references to the data, while a copy by parts reads the
 * data. 5 GiB is the most that Distribution accepts, and the limit of CopyObject on Ceph.
 */
#define COPIES_BY_REFERENCE .copy_threshold_bytes = INT64_C(5) << 30

const char *const store_kind_names[STORE_KIND_COUNT] = {
    [STORE_KIND_AUTO] = "auto",           [STORE_KIND_MINIO] = "minio",
    [STORE_KIND_SILO] = "silo",           [STORE_KIND_GARAGE] = "garage",
    [STORE_KIND_SEAWEEDFS] = "seaweedfs", [STORE_KIND_AMAZON_S3] = "amazon-s3",
    [STORE_KIND_OTHER_S3] = "s3",         [STORE_KIND_DIRECTORY] = "directory",
    [STORE_KIND_CEPH] = "ceph",
};

static const struct store_kind_info kinds[STORE_KIND_COUNT] = {
    [STORE_KIND_AUTO] = {.product = "the storage",
                         .health_api = STORE_HEALTH_API_MINIO,
                         .liveness_request = MINIO_LIVENESS_REQUEST,
                         .warm_up_s = MINIO_WARM_UP_S,
                         MINIO_DISK_USE,
                         .may_hide_directories = true},
    [STORE_KIND_MINIO] = {.product = "MinIO",
                          .server_header = "MinIO",
                          .s3_port = 9000,
                          .health_api = STORE_HEALTH_API_MINIO,
                          .liveness_request = MINIO_LIVENESS_REQUEST,
                          .warm_up_s = MINIO_WARM_UP_S,
                          MINIO_DISK_USE,
                          .listing = STORE_LISTING_CONSISTENT,
                          .conditional_writes = STORE_CONDITIONAL_WRITES_ENFORCED,
                          .may_hide_directories = true,
                          .process_name = "minio",
                          .units = {"minio.service"}},
    [STORE_KIND_SILO] = {.product = "Silo",
                         .server_header = "Silo",
                         .s3_port = 9000,
                         .health_api = STORE_HEALTH_API_MINIO,
                         .liveness_request = MINIO_LIVENESS_REQUEST,
                         .warm_up_s = MINIO_WARM_UP_S,
                         MINIO_DISK_USE,
                         .listing = STORE_LISTING_CONSISTENT,
                         .conditional_writes = STORE_CONDITIONAL_WRITES_ENFORCED,
                         .may_hide_directories = true,
                         .process_name = "silo",
                         .units = {"silo.service"}},
    [STORE_KIND_GARAGE] = {.product = "Garage",
                           .anonymous_error = "Garage does not support anonymous access",
                           .s3_port = 3900,
                           .health_api = STORE_HEALTH_API_GARAGE,
                           .health_path = "/health",
                           .health_port = 3903,
                           .peer_ports = {3901},
                           .reclaim_delay_minutes = 10,
                           COPIES_BY_REFERENCE,
                           .listing = STORE_LISTING_CONSISTENT_IF_CONFIRMED,
                           .conditional_writes = STORE_CONDITIONAL_WRITES_IGNORED,
                           .failed_writes_may_persist = true,
                           .reuses_damaged_blocks = true,
                           .keeps_aborted_uploads = true,
                           .reads_whole_pages = true,
                           .process_name = "garage",
                           .units = {"garage.service"}},
    /* Filers with their own metadata replicate asynchronously, so a listing may be stale. */
    [STORE_KIND_SEAWEEDFS] = {.product = "SeaweedFS",
                              .server_header = "SeaweedFS",
                              .s3_port = 8333,
                              .health_api = STORE_HEALTH_API_LIVENESS,
                              .health_path = "/healthz",
                              /* HTTP and gRPC of the volume server, the filer and the master. */
                              .peer_ports = {8080, 18080, 8888, 18888, 9333, 19333},
                              .may_hide_directories = true,
                              .process_name = "weed",
                              .units = {"seaweedfs.service", "seaweedfs-master.service",
                                        "seaweedfs-volume.service", "seaweedfs-filer.service",
                                        "seaweedfs-s3.service"}},
    [STORE_KIND_AMAZON_S3] = {.product = "Amazon S3",
                              .server_header = "AmazonS3",
                              .listing = STORE_LISTING_CONSISTENT,
                              .conditional_writes = STORE_CONDITIONAL_WRITES_ENFORCED},
    [STORE_KIND_OTHER_S3] = {.product = "the storage", .may_hide_directories = true},
    [STORE_KIND_DIRECTORY] = {.product = "the storage directory",
                              .listing = STORE_LISTING_CONSISTENT},
    /* A request ID of the gateway starts with a 64-bit number that is padded to 21 hex digits. */
    [STORE_KIND_CEPH] = {.product = "Ceph",
                         .server_header = "Ceph",
                         .anonymous_error = "<RequestId>tx00000",
                         .s3_port = 7480,
                         COPIES_BY_REFERENCE,
                         .listing = STORE_LISTING_CONSISTENT,
                         .conditional_writes = STORE_CONDITIONAL_WRITES_ENFORCED_UNLESS_VERSIONED,
                         .process_name = "radosgw"},
};

const struct store_kind_info *store_kind_get(enum store_kind kind)
{
    assert((unsigned)kind < STORE_KIND_COUNT);
    return &kinds[kind];
}

enum store_kind store_kind_recognize(const char *server_header, const char *body)
{
    const size_t length = strcspn(server_header, "/ ");

    for (enum store_kind kind = 0; kind < STORE_KIND_COUNT; kind++) {
        const struct store_kind_info *info = &kinds[kind];

        if (info->server_header && strlen(info->server_header) == length &&
            strncasecmp(info->server_header, server_header, length) == 0)
            return kind;
        if (info->anonymous_error && strstr(body, info->anonymous_error))
            return kind;
    }
    return STORE_KIND_AUTO;
}

bool store_kind_is_unit(const char *unit_name)
{
    for (unsigned kind = 0; kind < STORE_KIND_COUNT; kind++) {
        const char *const *units = store_kind_get(kind)->units;

        for (size_t i = 0; i < STORE_KIND_UNITS_MAX && units[i]; i++)
            if (strcmp(unit_name, units[i]) == 0)
                return true;
    }
    return false;
}
