/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * params - one probe as the configuration describes it, and what follows from that alone.
 *
 * Pure.
 */
#ifndef PROBES_PARAMS_H
#define PROBES_PARAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define PROBE_NAME_BYTES        32
#define PROBE_URL_BYTES         256
#define PROBE_PATH_BYTES        256
#define PROBE_READ_BYTES        128
#define PROBE_VALUE_BYTES       128 /* what is wanted of an answer */
#define PROBE_HOST_BYTES        128
#define PROBE_STATUS_RANGES_MAX 8

enum probe_type {
    PROBE_TYPE_EXEC,
    PROBE_TYPE_FILE,
    PROBE_TYPE_HARBOR,
    PROBE_TYPE_HTTP,
    PROBE_TYPE_MINIO,
    PROBE_TYPE_PING,
    PROBE_TYPE_REDIS,
    PROBE_TYPE_REGISTRY,
    PROBE_TYPE_S3,
    PROBE_TYPE_TCP,
    PROBE_TYPES,
};

/*
 * A failure is this node's, or that of something all nodes share. A shared one moves no address,
 * for the other nodes see it fail, too, and clients would not be served better there.
 */
enum probe_scope {
    PROBE_SCOPE_LOCAL,
    PROBE_SCOPE_SHARED,
};

enum probe_check {
    PROBE_CHECK_LIVE,
    PROBE_CHECK_READY,
    PROBE_CHECK_CLUSTER,
    PROBE_CHECK_CLUSTER_READ,
    PROBE_CHECK_MAINTENANCE,
};

enum probe_method {
    PROBE_METHOD_GET,
    PROBE_METHOD_HEAD,
};

/* Status codes, both ends included. */
struct probe_status_range {
    uint16_t min, max;
};

/* More conditions of an http probe; "": none. */
struct probe_expectation {
    char header[PROBE_VALUE_BYTES]; /* "Name", or "Name: value" */
    char body[PROBE_VALUE_BYTES];   /* an extended regular expression */
    char json[PROBE_VALUE_BYTES];   /* where in a JSON body, as in RFC 6901 */
    char json_value[PROBE_VALUE_BYTES];
};

/* The objects that an s3 probe reads and, unless its key is "", writes. */
struct probe_bucket {
    char name[64];
    char region[32];
    char read_key[PROBE_VALUE_BYTES];
    char write_key[PROBE_VALUE_BYTES];
};

/* Conditions of a file probe besides that its path is there. */
struct probe_file_params {
    int64_t max_age_ns; /* since its content changed; 0: any */
    bool require_mount; /* something is mounted there */
    bool require_space; /* it takes more: there is room, and it is not mounted read-only */
};

#define PROBE_CREDENTIAL_BYTES 256

/* A secret: its owner wipes it, and never logs or shows it. */
struct probe_credential {
    char user[PROBE_CREDENTIAL_BYTES];     /* or an access key, */
    char password[PROBE_CREDENTIAL_BYTES]; /* and its secret */
};

struct probe_params {
    char name[PROBE_NAME_BYTES];
    uint8_t type;
    uint8_t scope;
    uint8_t check;             /* of a minio probe */
    char url[PROBE_URL_BYTES]; /* "http://127.0.0.1:9000", "tcp://host:port", "file:///path" */
    uint8_t method;            /* of an http or s3 probe */
    /*
     * For a registry probe: "repository:tag", whose manifest, or "repository@digest", which blob.
     */
    char read[PROBE_READ_BYTES];
    bool pull;                       /* of a registry probe: go on to a blob, as a client does */
    char debug_url[PROBE_URL_BYTES]; /* of a registry probe: its debug server; "": not asked */
    uint8_t status_count;            /* of an http probe: what is UP; 0: 200 to 399 */
    struct probe_status_range status[PROBE_STATUS_RANGES_MAX];
    struct probe_expectation expected;
    char host[PROBE_HOST_BYTES]; /* of an http probe: Host in place of the url's; "": that */
    struct probe_bucket bucket;
    size_t components_bytes;            /* of a harbor probe; 0: all of them */
    char components[PROBE_PATH_BYTES];  /* names one after the other, each with its NUL */
    char credentials[PROBE_NAME_BYTES]; /* the name of a secret file; "": none */
    /* The configuration of the registry whose keys an s3 probe shows; "": `credentials`. */
    char keys_of[PROBE_PATH_BYTES];
    char ca_file[PROBE_PATH_BYTES];     /* "": the system's */
    char cert_file[PROBE_PATH_BYTES];   /* what we show a TLS server; "": nothing */
    char key_file[PROBE_PATH_BYTES];    /* "": it is in cert_file */
    char server_name[PROBE_HOST_BYTES]; /* to ask for in TLS, in place of the url's; "": that */
    bool tls_verify;
    bool adds_ca; /* `ca_file` is trusted in addition to the system's CAs, as SSL_CERT_FILE is */
    char depends[PROBE_NAME_BYTES]; /* the storage read behind it; "": none */
    int64_t interval_ns;
    int64_t timeout_ns;
    uint16_t rise, fall;
    struct probe_file_params file;
    size_t arguments_bytes;           /* of an exec probe, behind the program in its url */
    char arguments[PROBE_PATH_BYTES]; /* one after the other, each with its NUL */
};

/*
 * The mistake in the parameters, as half a sentence ("its url has no port"), or NULL; a set
 * does not accept others. `timeout_ns` may exceed `interval_ns`.
 */
const char *probe_request_validate(const struct probe_params *params);
const char *probe_request_validate_url(const struct probe_params *params); /* of its url alone */

/* Whether the secret file of `credentials` can be read and is one; 0 or a negative errno. */
int probe_credential_check(const char *name, struct err *err);

/* Are two described alike? What lies between the fields and behind a text does not count. */
bool probe_params_are_equal(const struct probe_params *a, const struct probe_params *b);

/* "/usr/bin/check" of "exec:///usr/bin/check". */
const char *probe_locator_program(const struct probe_params *params);

/* How long it may be at most until so many attempts in a row, begun after now, have ended. */
int64_t probe_schedule_worst_case_ns(const struct probe_params *params, unsigned attempts);

const char *probe_params_type_name(enum probe_type type);
bool probe_params_are_storage(const struct probe_params *params); /* ask what registries store in */
const char *probe_params_scope_name(enum probe_scope scope);

#endif
