/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verdict_facts - how an attempt ended and what was answered, and the verdict on it.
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
    PROBE_TRANSFER_DONE,             /* a whole answer; of a tcp probe: a connection */
    PROBE_TRANSFER_TIMEOUT,          /* the deadline came first */
    PROBE_TRANSFER_REFUSED,          /* no program listens there */
    PROBE_TRANSFER_UNREACHABLE,      /* there is no way to the host */
    PROBE_TRANSFER_RESOLVE,          /* the name has no address */
    PROBE_TRANSFER_TLS,              /* no agreement, or a certificate that is not trusted */
    PROBE_TRANSFER_RESET,            /* the connection ended early */
    PROBE_TRANSFER_BAD_PROTOCOL,     /* not HTTP */
    PROBE_TRANSFER_HEADERS_TOO_LONG, /* headers without end */
    PROBE_TRANSFER_LOCAL_ERROR,      /* we could not even ask */
    PROBE_TRANSFER_OTHER,
};

/* How far it came. */
enum probe_stage {
    PROBE_STAGE_LOOKUP,
    PROBE_STAGE_CONNECT,
    PROBE_STAGE_HANDSHAKE, /* of TLS */
    PROBE_STAGE_RESPONSE,  /* waits for the status */
    PROBE_STAGE_BODY,
    PROBE_STAGE_ECHO, /* of a ping probe */
    PROBE_STAGE_COMMAND,
    PROBE_STAGE_FILE, /* a file system answers, or does not */
    PROBE_STAGE_COUNT,
};

/* The credentials that the parameters name. */
enum probe_web_credentials {
    PROBE_WEB_ANONYMOUS, /* they name none */
    PROBE_WEB_CREDENTIALS_UNREADABLE,
    PROBE_WEB_CREDENTIALS_LOADED,
};

enum probe_web_token {
    PROBE_WEB_TOKEN_NONE,
    PROBE_WEB_TOKEN_EXPIRING, /* still good, but it is time for another one */
    PROBE_WEB_TOKEN_VALID,
};

enum probe_web_body {
    PROBE_WEB_BODY_MATCHES,  /* or nothing is wanted of it */
    PROBE_WEB_BODY_TOO_LONG, /* longer than what is looked at */
    PROBE_WEB_BODY_DIFFERS,
    PROBE_WEB_BODY_NO_JSON,
    PROBE_WEB_BODY_NO_MEMBER,
    PROBE_WEB_BODY_OTHER_VALUE,
    PROBE_WEB_BODY_UNCHECKED, /* it could not be looked at: no memory */
};

/* Facts about an HTTP server besides its answer: with what it was asked, and what the body has. */
struct probe_web_facts {
    enum probe_web_credentials credentials;
    struct probe_challenge challenge; /* of this attempt's first step */
    enum probe_web_token token;
    bool token_requested; /* in this attempt */
    bool token_missing;   /* the token server's answer had none */
    /* The first step of an s3 probe. */
    int read_status;
    int64_t read_ns;
    char read_code[PROBE_REPLY_VALUE_BYTES];
    /* The second one, which wrote. */
    int64_t write_ns;
    char version[PROBE_REPLY_VERSION_BYTES]; /* "": the bucket does not keep it */
    bool is_dry_write; /* `version` is from an earlier attempt: see probes/bucket.h */
    /* A pull. */
    enum probe_json_part part;            /* to be asked for next, */
    char digest[PROBE_JSON_DIGEST_BYTES]; /* by this name */
    struct probe_redirect redirect;       /* of the last redirect */
    unsigned redirect_count;              /* followed */
    bool cert_name_mismatch; /* the certificate of the last handshake, in this attempt or before */
    /* The result of the search in the body of this step. */
    enum probe_web_body body;
    char found[PROBE_JSON_TEXT_BYTES];
};

struct probe_file_facts {
    int error; /* errno of looking at it; 0: it is there, and the rest counts */
    bool is_mount;
    bool is_readonly; /* its file system */
    bool is_full;
    int64_t age_ns; /* by the wall clock, as its time of change is; below 0: from the future */
};

struct probe_redis_reply;

struct probe_facts {
    const struct probe_params *params;
    unsigned step; /* enum probe_request_step */
    enum probe_transfer transfer;
    enum probe_stage stage;
    int64_t elapsed_ns;
    int64_t stall_ns;                      /* how late we noticed the deadline */
    bool answers_arp;                      /* of a ping probe: no echo, but a neighbour */
    const char *detail;                    /* the library's words on a failed transfer; "" none */
    const struct probe_reply *reply;       /* as far as it came; NULL if HTTP is not asked */
    const struct probe_web_facts *web;     /* what is known besides; NULL: nothing */
    const struct probe_redis_reply *redis; /* of a redis probe */
    const struct probe_file_facts *file;   /* of a file probe */
    const struct probe_exec_result *exec;  /* of an exec probe */
};

struct probe_verdict {
    enum probe_outcome outcome;
    enum probe_reason reason;
    char text[PROBE_TEXT_BYTES];
    size_t cause_offset; /* in the text: where the words of the cause begin */
    enum probe_fault fault;
    enum probe_blocker blocker;
    bool responded; /* by a server; what follows is its word */
    bool shallow;
    unsigned next_step; /* the step to ask, if this is no verdict yet */
    int write_quorum, read_quorum, healing_drives;
    char server_status[PROBE_REPLY_VALUE_BYTES];
    enum probe_ability readable, writable; /* UNKNOWN: this attempt did not test it */
    bool is_full;                          /* see struct probe_state */
};

/*
 * the judges of the answers, one for each type of probe; verdict.c has the table.
 *
 * Each returns true with the verdict, or false if step `next` has to be asked first. They judge
 * whole answers; a transfer that broke off is judged in verdict.c, alike for all types but for the
 * exceptions there.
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
