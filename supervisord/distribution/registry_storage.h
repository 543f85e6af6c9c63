/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_storage - where a registry stores its images, and how it accesses them.
 *
 * The health probes, `reghad -t`, regha-setup and regha-gc all use struct registry_storage, which
 * registry_yaml_parse_with_environment() fills in. It contains secrets. Source: Distribution's
 * s3-aws and filesystem drivers in v2.8.2 and v3.1.1, and the environment variables of the AWS SDK
 * for Go.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_STORAGE_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_STORAGE_H

#include "base/net/s3.h"
#include "supervisord/distribution/registry_validator.h"

#define REGISTRY_STORAGE_ERROR_TEXT_BYTES 200
/*
 * The string that the registry's storage drivers use for a missing region or a null rootdirectory.
 */
#define REGISTRY_STORAGE_GO_NIL_STRING "<nil>"

enum registry_storage_driver {
    REGISTRY_STORAGE_OTHER_DRIVER,
    REGISTRY_STORAGE_FILESYSTEM,
    REGISTRY_STORAGE_S3, /* The driver "s3" or "s3aws". */
};

/* The blob descriptor cache. */
enum registry_storage_cache {
    REGISTRY_STORAGE_CACHE_NONE,
    REGISTRY_STORAGE_CACHE_INMEMORY,
    REGISTRY_STORAGE_CACHE_REDIS,
};

struct registry_storage_redis {
    char address[S3_NAME_BYTES]; /* HOST:PORT; empty if the cache is not in Redis. */
    char user[S3_NAME_BYTES];
    char password[S3_URL_BYTES];
    char database[24];
    bool is_standalone_without_tls; /* Redis is used without TLS, Sentinel or cluster mode. */
};

struct registry_storage {
    enum registry_storage_driver driver;
    char directory[S3_PATH_BYTES]; /* Root directory of the filesystem driver. */
    struct s3_config s3;
    enum registry_storage_cache cache;
    struct registry_storage_redis redis;
    bool is_pull_through_cache;
    bool
        declines_path_style; /* `forcepathstyle: false` is explicit. Distribution 2.8 ignores it. */
    /* Distribution 2.8 also serves a manifest that is linked only below _layers. */
    bool may_serve_layer_as_manifest;
    int64_t upload_max_age_ns; /* storage.maintenance.uploadpurging.age, or its default. */
    /* Why regha cannot access the storage, even if the registry can; empty if regha has access. */
    char inaccessible_reason[REGISTRY_STORAGE_ERROR_TEXT_BYTES];
    /*
     * Name of a setting that registry versions 2.8 and 3 interpret differently, or NULL. Set only
     * if the version is unknown; this struct then reflects 2.8.
     */
    const char *version_dependent_setting;
};

/*
 * Records in `validator` the registry versions that fail to start with these AWS_* environment
 * variables.
 */
void registry_storage_validate(struct registry_validator *validator,
                               const char *const *environment);

/*
 * Extracts the storage settings from a validated registry configuration. `versions` is the mask of
 * registry versions that may be in use. `environment` is a NULL-terminated list of NAME=value, or
 * NULL.
 */
void registry_storage_extract(const struct registry_validator *validator,
                              const char *const *environment, unsigned versions,
                              struct registry_storage *ret_storage);

/*
 * Returns a hash of the storage's location, its account and its cache, without any secret. It is
 * never 0. Nodes compare it, so it must not change.
 */
uint64_t registry_storage_hash(const struct registry_storage *storage);

#endif
