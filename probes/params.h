/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - the configuration of one probe, and functions that depend only on it.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef PROBES_PARAMS_H
#define PROBES_PARAMS_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define PROBE_NAME_BYTES            32
#define PROBE_URL_BYTES             256
#define PROBE_PATH_BYTES            256
#define PROBE_IMAGE_REFERENCE_BYTES 128
/* Size of an expected header, pattern or value, and of an object key. */
#define PROBE_PARAM_VALUE_BYTES 128
#define PROBE_HOST_BYTES        128
#define PROBE_STATUS_RANGES_MAX 8

enum probe_type {
    PROBE_TYPE_EXEC,
    PROBE_TYPE_FILE,
    PROBE_TYPE_GARAGE,
    PROBE_TYPE_HARBOR,
    PROBE_TYPE_HTTP,
    PROBE_TYPE_MINIO,
    PROBE_TYPE_PING,
    PROBE_TYPE_REDIS,
    PROBE_TYPE_REGISTRY,
    PROBE_TYPE_S3,
    PROBE_TYPE_TCP,
    PROBE_TYPE_COUNT,
};

/*
 * Whether a probe's failure affects only this node (local) or all nodes (shared). A shared failure
 * causes no failover, because the other nodes would not serve clients any better.
 */
enum probe_failure_scope {
    PROBE_FAILURE_SCOPE_LOCAL,
    PROBE_FAILURE_SCOPE_SHARED,
};

enum probe_minio_check {
    PROBE_MINIO_CHECK_LIVE,
    PROBE_MINIO_CHECK_READY,
    PROBE_MINIO_CHECK_CLUSTER,
    PROBE_MINIO_CHECK_CLUSTER_READ,
    PROBE_MINIO_CHECK_MAINTENANCE,
};

enum probe_method {
    PROBE_METHOD_GET,
    PROBE_METHOD_HEAD,
};

/* An inclusive range of HTTP status codes. */
struct probe_status_range {
    uint16_t min, max;
};

/* Additional conditions on the response to an http probe. An empty string disables a condition. */
struct probe_expected_response {
    char header[PROBE_PARAM_VALUE_BYTES]; /* Required header: "Name" or "Name: value". */
    /* Extended regular expression that the body must match. */
    char body_pattern[PROBE_PARAM_VALUE_BYTES];
    /* JSON pointer (RFC 6901) that must exist in the body. */
    char json_pointer[PROBE_PARAM_VALUE_BYTES];
    char json_value[PROBE_PARAM_VALUE_BYTES];
};

/* The objects that an s3 probe reads and writes. It does not write if write_key is "". */
struct probe_bucket_params {
    char name[64];
    char region[32];
    char read_key[PROBE_PARAM_VALUE_BYTES];
    char write_key[PROBE_PARAM_VALUE_BYTES];
    /*
     * Appended to write_key, so that only this node writes the object. If it is "", other nodes may
     * replace or delete the object before the probe has read it back.
     */
    char writer_name[PROBE_NAME_BYTES];
};

/* Conditions that a file probe checks in addition to the existence of its path. */
struct probe_file_params {
    int64_t max_age_ns;       /* Maximum time since the last modification; 0 means no limit. */
    bool require_mount_point; /* The path must be a mount point. */
    bool require_free_space;  /* The file system must have free space and must not be read-only. */
};

#define PROBE_CREDENTIAL_BYTES 256

/* A secret: wipe it after use, and never log or display it. */
struct probe_credential {
    char user[PROBE_CREDENTIAL_BYTES];     /* User name, or S3 access key. */
    char password[PROBE_CREDENTIAL_BYTES]; /* Password, or S3 secret key. */
};

struct probe_params {
    char name[PROBE_NAME_BYTES];
    uint8_t type;
    uint8_t failure_scope;
    uint8_t minio_check; /* minio probes: an enum probe_minio_check. */
    /* For example "http://127.0.0.1:9000", "tcp://host:port" or "file:///path". */
    char url[PROBE_URL_BYTES];
    uint8_t method; /* http and s3 probes: an enum probe_method. */
    /*
     * Registry probes: what to read, "repository:tag" for a manifest or "repository@digest" for a
     * blob. Harbor probes: a manifest, or "".
     */
    char image_reference[PROBE_IMAGE_REFERENCE_BYTES];
    bool test_image_pull;            /* Registry probes: also fetch a blob, as a client does. */
    char debug_url[PROBE_URL_BYTES]; /* Registry probes: URL of the debug server; "" to skip it. */
    /* http probes: number of accepted status ranges; 0 means 200 to 399. */
    uint8_t status_range_count;
    struct probe_status_range status_ranges[PROBE_STATUS_RANGES_MAX];
    struct probe_expected_response expected;
    char host_header[PROBE_HOST_BYTES]; /* http probes: overrides the Host header, unless "". */
    struct probe_bucket_params bucket;
    /* Harbor probes: bytes used in `harbor_components`; 0 selects all components. */
    size_t harbor_components_bytes;
    char harbor_components[PROBE_PATH_BYTES]; /* Consecutive NUL-terminated names. */
    /* Name of the secret file that holds the credentials, or "". */
    char credential_name[PROBE_NAME_BYTES];
    /*
     * s3 probes: path of the registry configuration whose S3 credentials to use; "" to use
     * `credential_name`.
     */
    char registry_config_path[PROBE_PATH_BYTES];
    /* File of trusted CA certificates; "" selects the system's CAs. */
    char ca_file[PROBE_PATH_BYTES];
    char cert_file[PROBE_PATH_BYTES]; /* TLS client certificate, or "". */
    /* Private key of the client certificate; "" if it is in cert_file. */
    char key_file[PROBE_PATH_BYTES];
    /* TLS server name that overrides the URL's host, unless "". */
    char server_name[PROBE_HOST_BYTES];
    bool tls_verify;
    /* A registry's readiness probe and its copies: the registry's name. They compare the server with that registry. */
    char registry_name[PROBE_NAME_BYTES];
    /* The server may be another host, so it gets a login only if it has the registry's TLS key. */
    bool pins_registry_key;
    /*
     * Read setup's empty image with If-None-Match. Distribution then still reads the tag from its
     * storage, but responds with 304, and sends no pull notification.
     */
    bool avoids_notifications;
    /* Where regha-issuer listens, if the realm names a reverse proxy; otherwise 0. */
    uint16_t issuer_port;
    /* Trust `ca_file` in addition to the system's CAs instead of replacing them. */
    bool also_trust_system_cas;
    /*
     * Name of another probe, which checks the storage that the probed service depends on; "" if
     * none.
     */
    char storage_probe_name[PROBE_NAME_BYTES];
    int64_t interval_ns;
    int64_t timeout_ns;
    bool rests_when_idle; /* See probe_set_update_rest(). */
    /* The probe sends nothing itself; see probe_set_deliver_passive_result(). */
    bool is_passive;
    /* A failure counts only after a success, and a failed name lookup never does. */
    bool may_be_out_of_reach;
    uint16_t rise, fall;
    struct probe_file_params file;
    /* Exec probes: bytes used in `arguments`. The program itself is in the URL. */
    size_t arguments_bytes;
    char arguments[PROBE_PATH_BYTES]; /* Consecutive NUL-terminated arguments. */
};

/*
 * Validates the parameters. Returns the error as a sentence fragment ("its url has no port"), or
 * NULL. A probe set accepts only valid parameters. `timeout_ns` may exceed `interval_ns`.
 */
const char *probe_request_validate_params(const struct probe_params *params);
/* Validates only the URL. */
const char *probe_request_validate_url(const struct probe_params *params);

/* Checks that the named secret file is readable and well-formed. Returns 0 or a negative errno. */
int probe_credential_check(const char *name, struct err *err);

/* Compares field by field, ignoring padding and bytes after the end of a string. */
bool probe_params_are_equal(const struct probe_params *a, const struct probe_params *b);

/* Returns the program of an exec probe: "/usr/bin/check" for "exec:///usr/bin/check". */
const char *probe_target_url_get_program(const struct probe_params *params);

/* Returns the worst-case time from now until `attempts` consecutive new attempts have completed. */
int64_t probe_schedule_max_time_for_attempts_ns(const struct probe_params *params,
                                                unsigned attempts);

/* Allowed in repository names, tags and digests; none of it needs escaping in a URL. */
#define PROBE_IMAGE_REFERENCE_PUNCTUATION "._-/:@"

const char *probe_params_type_name(enum probe_type type);
/* True for a harbor probe with an image. It reads that after the health API. */
bool probe_params_reads_harbor_image(const struct probe_params *params);
/* True if the probe checks a registry's storage. */
bool probe_params_is_storage_probe(const struct probe_params *params);
/* True for MinIO's checks that respond only after all its nodes have replied, or after 10 s. */
bool probe_params_is_minio_cluster_check(const struct probe_params *params);
const char *probe_params_scope_name(enum probe_failure_scope scope);

#endif
