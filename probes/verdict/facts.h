/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict/facts - input and output of the probe evaluators. The input, struct probe_facts, is what
 * the prober observed in one step. The output, struct probe_verdict, is the resulting outcome.
 */
#ifndef PROBES_VERDICT_FACTS_H
#define PROBES_VERDICT_FACTS_H

#include "probes/http/challenge.h"
#include "probes/http/redirect.h"
#include "probes/http/reply.h"
#include "probes/json.h"
#include "probes/message.h"

/* How the transfer ended. */
enum probe_transfer {
    PROBE_TRANSFER_DONE,        /* Complete response; for a tcp probe, an established connection. */
    PROBE_TRANSFER_TIMEOUT,     /* The deadline expired. */
    PROBE_TRANSFER_REFUSED,     /* Nothing listens on the port. */
    PROBE_TRANSFER_UNREACHABLE, /* No route to the host. */
    PROBE_TRANSFER_RESOLVE,     /* The name could not be resolved. */
    PROBE_TRANSFER_TLS,         /* The handshake failed, or the certificate is not trusted. */
    PROBE_TRANSFER_RESET,       /* The connection was closed prematurely. */
    PROBE_TRANSFER_BAD_PROTOCOL,     /* The response is not in the expected protocol. */
    PROBE_TRANSFER_HEADERS_TOO_LONG, /* The headers exceeded the size limit. */
    PROBE_TRANSFER_LOCAL_ERROR,      /* The request could not be made because of a local problem. */
    PROBE_TRANSFER_OTHER,
};

/* How far the transfer got. */
enum probe_stage {
    PROBE_STAGE_LOOKUP,
    PROBE_STAGE_CONNECT,
    PROBE_STAGE_HANDSHAKE, /* TLS handshake. */
    PROBE_STAGE_RESPONSE,  /* Waiting for the status line. */
    PROBE_STAGE_BODY,
    PROBE_STAGE_ECHO, /* Waiting for an ICMP echo reply. */
    PROBE_STAGE_COMMAND,
    PROBE_STAGE_FILE, /* Waiting for the file system. */
    PROBE_STAGE_COUNT,
};

/* State of the credentials that the parameters name. */
enum probe_web_credentials {
    PROBE_WEB_ANONYMOUS, /* No credentials are configured. */
    PROBE_WEB_CREDENTIALS_UNREADABLE,
    PROBE_WEB_CREDENTIALS_LOADED,
};

enum probe_web_token {
    PROBE_WEB_TOKEN_NONE,
    PROBE_WEB_TOKEN_EXPIRING, /* Still valid, but due for renewal. */
    PROBE_WEB_TOKEN_VALID,
};

enum probe_web_body {
    PROBE_WEB_BODY_MATCHES,  /* The body matches, or there is no condition on it. */
    PROBE_WEB_BODY_TOO_LONG, /* The body is longer than the part that is checked. */
    PROBE_WEB_BODY_DIFFERS,
    PROBE_WEB_BODY_NO_JSON,
    PROBE_WEB_BODY_NO_MEMBER,
    PROBE_WEB_BODY_OTHER_VALUE,
    PROBE_WEB_BODY_UNCHECKED, /* The body could not be checked for lack of memory. */
};

/*
 * What an HTTP-based probe observed besides the response itself: the state of its credentials,
 * results of earlier steps, and the body check.
 */
struct probe_web_facts {
    enum probe_web_credentials credentials;
    /* WWW-Authenticate challenge from the first step of this attempt. */
    struct probe_challenge challenge;
    enum probe_web_token token;
    bool token_requested; /* A token was requested in this attempt. */
    bool token_missing;   /* The token server's response contained no token. */
    /* Result of the read step of an s3 probe. */
    int read_status;
    int64_t read_ns;
    char read_code[PROBE_REPLY_VALUE_BYTES];
    /* Result of the write step of an s3 probe. */
    int64_t write_ns;
    /* Version ID of the written object; "" if the bucket keeps no versions. */
    char version[PROBE_REPLY_VERSION_BYTES];
    /*
     * The write was only checked and not stored, because an earlier object version is still
     * undeleted; see probes/bucket.h.
     */
    bool is_dry_write;
    /* State of the image pull of a registry probe. */
    enum probe_json_part next_part;       /* What to fetch next. */
    char digest[PROBE_JSON_DIGEST_BYTES]; /* Digest of `part`. */
    struct probe_redirect redirect;       /* Target of the last redirect. */
    unsigned redirect_count;              /* Number of redirects followed. */
    /*
     * The certificate of the last handshake, possibly from an earlier attempt, does not match the
     * host name.
     */
    bool cert_name_mismatch;
    /* Result of checking the body of this step. */
    enum probe_web_body body;
    char found_value[PROBE_JSON_TEXT_BYTES];
};

struct probe_file_facts {
    int error; /* errno of statx(). The other members are valid only if this is 0. */
    bool is_mount;
    bool is_readonly; /* The file system is read-only. */
    bool is_full;
    /* Wall-clock time since the last modification; negative if that is in the future. */
    int64_t age_ns;
};

struct probe_redis_reply;

struct probe_facts {
    const struct probe_params *params;
    unsigned step; /* An enum probe_request_step. */
    enum probe_transfer transfer;
    enum probe_stage stage;
    int64_t elapsed_ns;
    int64_t stall_ns;   /* How long after the timeout reghad handled it. */
    bool answers_arp;   /* Ping probes: no echo reply, but the target has an ARP entry. */
    const char *detail; /* Error message for a failed transfer, or "". */
    const struct probe_reply *reply; /* HTTP response received so far; NULL for non-HTTP probes. */
    const struct probe_web_facts *web;     /* Additional facts of an HTTP-based probe, or NULL. */
    const struct probe_redis_reply *redis; /* Redis probes only. */
    const struct probe_file_facts *file;   /* File probes only. */
    const struct probe_exec_result *exec;  /* Exec probes only. */
};

struct probe_verdict {
    enum probe_outcome outcome;
    enum probe_reason reason;
    char text[PROBE_TEXT_BYTES];
    size_t cause_offset; /* Offset in `text` at which the cause starts. */
    enum probe_fault fault;
    enum probe_blocker blocker;
    /* A server responded, so the values below that come from the server are valid. */
    bool server_responded;
    bool storage_untested;
    unsigned next_step; /* Step to run next, if the verdict is not final yet. */
    int write_quorum, read_quorum, healing_drives;
    char server_status[PROBE_REPLY_VALUE_BYTES];
    /* Whether the storage could be read and written; UNKNOWN if this attempt did not test that. */
    enum probe_ability readable, writable;
    /* The failure was caused by a lack of space in the registry's bucket or directory. */
    bool is_storage_full;
};

/*
 * Evaluates a response; there is one such function per probe type. Returns true if the verdict is
 * final, or false if step `next_step` has to run first.
 *
 * verdict/verdict.c has the dispatch table, and evaluates most failed transfers itself.
 */

typedef bool probe_verdict_evaluator(const struct probe_facts *facts,
                                     struct probe_verdict *verdict);

probe_verdict_evaluator probe_verdict_page_harbor;
probe_verdict_evaluator probe_verdict_page_http;
probe_verdict_evaluator probe_verdict_plain_exec;
probe_verdict_evaluator probe_verdict_plain_file;
probe_verdict_evaluator probe_verdict_plain_ping;
probe_verdict_evaluator probe_verdict_plain_redis;
probe_verdict_evaluator probe_verdict_plain_tcp;
probe_verdict_evaluator probe_verdict_registry_evaluate;
probe_verdict_evaluator probe_verdict_store_minio;
probe_verdict_evaluator probe_verdict_store_s3;

#endif
