/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict/observation - input and output of the functions that evaluate a probe's response.
 *
 * The input, struct probe_observation, describes how one request went. The output, struct
 * probe_verdict, is the resulting success, failure or unknown outcome, with a message.
 */
#ifndef PROBES_VERDICT_OBSERVATION_H
#define PROBES_VERDICT_OBSERVATION_H

#include "probes/http/challenge.h"
#include "probes/http/redirect.h"
#include "probes/http/reply.h"
#include "probes/json.h"
#include "probes/message.h"

/* How a probe's request ended. */
enum probe_transfer_result {
    PROBE_TRANSFER_DONE,    /* Complete response; for a tcp probe, an established connection. */
    PROBE_TRANSFER_TIMEOUT, /* The deadline expired. */
    PROBE_TRANSFER_CONNECTION_REFUSED, /* Nothing listens on the port. */
    PROBE_TRANSFER_UNREACHABLE,        /* No route to the host. */
    PROBE_TRANSFER_DNS_ERROR,          /* The name could not be resolved. */
    PROBE_TRANSFER_TLS_ERROR,        /* The handshake failed, or the certificate is not trusted. */
    PROBE_TRANSFER_WRONG_KEY,        /* The server lacks the pinned key, so no request was sent. */
    PROBE_TRANSFER_CONNECTION_RESET, /* The connection was closed prematurely. */
    PROBE_TRANSFER_BAD_PROTOCOL,     /* The response is not in the expected protocol. */
    PROBE_TRANSFER_HEADERS_TOO_LONG, /* The headers exceeded the size limit. */
    PROBE_TRANSFER_LOCAL_ERROR,      /* The request could not be made because of a local problem. */
    PROBE_TRANSFER_OTHER_ERROR,
};

/* How far a probe's request got. */
enum probe_transfer_stage {
    PROBE_STAGE_DNS_LOOKUP,
    PROBE_STAGE_CONNECT,
    PROBE_STAGE_TLS_HANDSHAKE,  /* TLS handshake. */
    PROBE_STAGE_AWAIT_RESPONSE, /* Waiting for the status line. */
    PROBE_STAGE_READ_BODY,
    PROBE_STAGE_AWAIT_ECHO_REPLY, /* Waiting for an ICMP echo reply. */
    PROBE_STAGE_RUN_COMMAND,
    PROBE_STAGE_ACCESS_FILE, /* Waiting for the file system. */
    PROBE_STAGE_COUNT,
};

/* State of the credentials that are configured for the probe. */
enum probe_http_credential_state {
    PROBE_HTTP_CREDENTIALS_NONE, /* No credentials are configured. */
    PROBE_HTTP_CREDENTIALS_UNREADABLE,
    PROBE_HTTP_CREDENTIALS_LOADED,
};

enum probe_http_token_state {
    PROBE_HTTP_TOKEN_NONE,
    PROBE_HTTP_TOKEN_EXPIRING, /* The bearer token is still valid, but due for renewal. */
    PROBE_HTTP_TOKEN_VALID,
};

/* The result of reading the test object that an s3 probe has just written. */
enum probe_read_back {
    PROBE_READ_BACK_INCONCLUSIVE, /* Also if the attempt has not read the object. */
    PROBE_READ_BACK_INTACT,
    PROBE_READ_BACK_LOST,
};

/*
 * What an HTTP-based probe observed besides the response itself: the state of its credentials,
 * results of earlier steps, and the body check.
 */
struct probe_http_observation {
    enum probe_http_credential_state credential_state;
    /* Parsed WWW-Authenticate header of the first response in this attempt. */
    struct probe_auth_challenge auth_challenge;
    /* The challenge is from an earlier attempt, and the first request is for /v2 instead of /v2/. */
    bool reuses_challenge;
    enum probe_http_token_state token_state;
    bool token_requested; /* A token was requested in this attempt. */
    /* Result of the read step of an s3 probe. */
    int s3_read_status;
    int64_t read_duration_ns;
    char s3_read_error_code[PROBE_REPLY_HEADER_VALUE_BYTES];
    /* Result of the write step of an s3 probe. */
    int64_t write_duration_ns;
    /* Version ID of the written object; "" if the bucket keeps no versions. */
    char version_id[PROBE_REPLY_VERSION_ID_BYTES];
    /*
     * The S3 write had a wrong checksum on purpose, so that the storage checks the request but
     * stores nothing. The probe does this while it cannot delete an earlier version of its test
     * object, so that versions do not pile up.
     */
    bool is_dry_run_write;
    enum probe_read_back read_back;
    /* Progress of the image pull that a registry probe performs as a test. */
    /* What to fetch next: a manifest, a blob or nothing. */
    enum probe_json_next_pull_object next_pull_object;
    char digest[PROBE_JSON_DIGEST_BYTES]; /* Digest of the manifest or blob to fetch next. */
    struct probe_redirect redirect;       /* Target of the last redirect. */
    unsigned redirect_count;              /* Number of redirects followed. */
    /*
     * The certificate of the last handshake, possibly from an earlier attempt, does not match the
     * host name.
     */
    bool cert_name_mismatch;
    int64_t certificate_expiry_s; /* Expiry of that certificate as Unix time; 0 if unknown. */
    int64_t certificate_lifetime_s;
    struct probe_client_view client_view;
    bool expects_pinned_key; /* The registry's key is known, and all nodes should serve it. */
    /* Result of checking the body of this step. */
    enum probe_http_body_check body_check;
    char found_json_value[PROBE_JSON_VALUE_TEXT_BYTES];
};

struct probe_file_observation {
    int error; /* errno of statx(). The other members are valid only if this is 0. */
    bool is_mount_point;
    bool is_readonly; /* The file system is read-only. */
    bool is_full;
    struct probe_disk_usage disk_usage;
    /* Wall-clock time since the last modification; negative if that is in the future. */
    int64_t age_ns;
    struct probe_mount mount; /* Also valid if `error` is set. */
};

struct probe_redis_reply;

struct probe_observation {
    const struct probe_params *params;
    unsigned step; /* An enum probe_request_step. */
    enum probe_transfer_result transfer;
    enum probe_transfer_stage stage;
    int64_t elapsed_ns;
    /* Time by which reghad's timer for the attempt's timeout fired late. */
    int64_t timeout_lateness_ns;
    bool is_image_expected; /* Harbor probes: other nodes can read the image. */
    bool has_arp_entry;     /* Ping probes: no echo reply, but the target has an ARP entry. */
    const char *detail;     /* Error message for a failed transfer, or "". */
    const struct probe_reply *reply; /* HTTP response received so far; NULL for non-HTTP probes. */
    /* Additional observations of an HTTP-based probe; NULL for other probes. */
    const struct probe_http_observation *http;
    const struct probe_redis_reply *redis;     /* Redis probes only. */
    const struct probe_file_observation *file; /* File probes only. */
    const struct probe_exec_result *exec;      /* Exec probes only. */
};

struct probe_verdict {
    enum probe_outcome outcome;
    enum probe_failure_reason reason;
    char text[PROBE_RESULT_TEXT_BYTES];
    /* Offset in the message `text` at which the description of a failure's cause starts. */
    size_t cause_text_offset;
    enum probe_failure_origin failure_origin;
    enum probe_pull_error pull_error;
    /* A server responded, so `storage_test_skipped` and the MinIO values below are valid. */
    bool server_responded;
    bool storage_test_skipped;
    bool has_token_server_failed;
    bool are_credentials_rejected;
    unsigned next_step; /* Step to run next, if the verdict is not final yet. */
    int write_quorum, read_quorum, healing_drive_count;
    char minio_server_status[PROBE_REPLY_HEADER_VALUE_BYTES];
    /* Whether the storage could be read and written; UNKNOWN if this attempt did not test that. */
    enum probe_storage_access read_access, write_access;
    bool is_write_throttled;
    /* The failure was caused by a lack of space in the registry's bucket or directory. */
    bool is_storage_full;
    bool is_quota_reached;
    struct probe_disk_usage disk_usage;
    enum probe_read_back read_back;
    /* These three are documented in struct probe_state. */
    enum store_kind store_kind;
    bool has_offline_storage_nodes;
    enum probe_image_presence image_presence;
    struct probe_mount mount; /* Valid if `server_responded` is set. */
    bool is_arp_only; /* Ping probes: the target has an ARP entry, but sent no echo reply. */
};

/*
 * Evaluates a response; there is one such function per probe type. Returns true if the outcome of
 * the attempt is decided, or false if step `next_step` has to run first.
 *
 * verdict/verdict.c has the dispatch table, and evaluates most failed requests itself.
 */

typedef bool probe_verdict_evaluator(const struct probe_observation *observation,
                                     struct probe_verdict *verdict);

probe_verdict_evaluator probe_verdict_harbor_evaluate;
probe_verdict_evaluator probe_verdict_http_evaluate_harbor;
probe_verdict_evaluator probe_verdict_http_evaluate;
probe_verdict_evaluator probe_verdict_non_http_evaluate_exec;
probe_verdict_evaluator probe_verdict_non_http_evaluate_file;
probe_verdict_evaluator probe_verdict_non_http_evaluate_ping;
probe_verdict_evaluator probe_verdict_non_http_evaluate_redis;
probe_verdict_evaluator probe_verdict_non_http_evaluate_tcp;
probe_verdict_evaluator probe_verdict_registry_evaluate;
probe_verdict_evaluator probe_verdict_storage_evaluate_garage;
probe_verdict_evaluator probe_verdict_storage_evaluate_minio;
probe_verdict_evaluator probe_verdict_storage_evaluate_s3;

enum probe_read_back probe_verdict_storage_classify_read_back(const struct probe_params *params,
                                                              enum probe_transfer_result transfer,
                                                              const struct probe_reply *reply,
                                                              bool is_written_content);

#endif
