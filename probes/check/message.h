/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check/message - public interface of the client check, which does what a registry's client does.
 *
 * transaction.c chooses each request and evaluates its response, check.c sends the requests, and
 * result.c summarizes the steps. Unlike a probe's result, the check's never causes a failover.
 */
#ifndef PROBES_CHECK_MESSAGE_H
#define PROBES_CHECK_MESSAGE_H

#include "base/loop.h"
#include "base/net/address.h"
#include "base/net/issuer_names.h"
#include "probes/params.h"

#define PROBE_CHECK_REPOSITORY "regha/any" /* Has setup's empty image, and gets the upload. */
#define PROBE_CHECK_IMAGE      PROBE_CHECK_REPOSITORY ":latest"
#define PROBE_CHECK_USER       "regha-check" /* The subject of the upload's token. */
#define PROBE_CHECK_TEXT_BYTES 200
#define PROBE_CHECK_VIPS_MAX   32

enum probe_check_step {
    PROBE_CHECK_NAME,
    PROBE_CHECK_CONNECTION,
    PROBE_CHECK_TLS,
    PROBE_CHECK_CHALLENGE,
    PROBE_CHECK_LOGIN,
    PROBE_CHECK_MANIFEST,
    PROBE_CHECK_BLOB,
    PROBE_CHECK_UPLOAD,
    PROBE_CHECK_STEP_COUNT,
};

enum probe_check_state { PROBE_CHECK_NOT_VERIFIED, PROBE_CHECK_WORKS, PROBE_CHECK_FAILS };

/* Why a step fails or is not verified. */
enum probe_check_cause {
    PROBE_CHECK_CAUSE_NONE,         /* The step works, or an earlier step has ended the check. */
    PROBE_CHECK_CAUSE_OMITTED,      /* The parameters exclude the step. */
    PROBE_CHECK_CAUSE_SIDE_EFFECT,  /* To avoid one, another read of the storage stands in. */
    PROBE_CHECK_CAUSE_INCONCLUSIVE, /* A rate limit, or a limit or an error of the check itself. */
    PROBE_CHECK_CAUSE_NO_LOGIN,     /* The check has no login, or must not send it. */
    PROBE_CHECK_CAUSE_UNTRUSTED,    /* This host cannot verify the server's certificate. */
    PROBE_CHECK_CAUSE_READ_ONLY,
    PROBE_CHECK_CAUSE_NO_IMAGE,
    PROBE_CHECK_CAUSE_REFUSED, /* Only with `excuses_refusals`; replaces the causes below. */
    PROBE_CHECK_CAUSE_UNREACHABLE,
    PROBE_CHECK_CAUSE_TIMEOUT, /* After the name lookup. */
    PROBE_CHECK_CAUSE_CERTIFICATE,
    PROBE_CHECK_CAUSE_DENIED,       /* The response is typical of an access rule. */
    PROBE_CHECK_CAUSE_REJECTED,     /* Status 401 for the password or the token. */
    PROBE_CHECK_CAUSE_OTHER_SERVER, /* A Location names another origin, or the name another host. */
    PROBE_CHECK_CAUSE_BAD_RESPONSE,
};

struct probe_check_step_result {
    enum probe_check_state state;
    enum probe_check_cause cause;
    char text[PROBE_CHECK_TEXT_BYTES]; /* Printable, and without secrets. */
};

struct probe_check_result {
    char url[PROBE_URL_BYTES];
    char realm[PROBE_URL_BYTES]; /* The start of the token server's URL, or "". Untrusted. */
    struct probe_check_step_result steps[PROBE_CHECK_STEP_COUNT];
    int64_t certificate_expiry_s, certificate_lifetime_s; /* 0 if unknown. */
    bool has_plain_redirect;    /* Downloads go from HTTPS to plain HTTP. */
    bool has_suspended_pushes;  /* The registry is read-only, although its configuration is not. */
    bool has_upload_with_login; /* See `uploads_with_login`. */
};

struct probe_check_options {
    /* Once /v2/ has responded, a refusal may concern only the check's user, address or repository. */
    bool excuses_refusals;
    bool requires_login;       /* A refused login is a failure nevertheless. */
    bool requires_image;       /* So is a refused or missing image. */
    bool reads_catalog;        /* Without an image: read a cache's storage, but not its upstream. */
    bool avoids_notifications; /* Read PROBE_CHECK_IMAGE conditionally, and no blob. */
    bool allows_plain_login;   /* Send credentials although the URL is plain HTTP. */
    bool accepts_any_name;     /* The name that clients expect in the certificate is unknown. */
    bool may_redirect;         /* Blobs may come from another server, so a manifest proves less. */
    bool has_plain_redirect;   /* config.yml requests redirects from HTTPS to plain HTTP. */
    bool is_read_only;
    bool hides_image;        /* No text names the image, unless it is PROBE_CHECK_IMAGE. */
    bool uploads_with_login; /* Without `upload_token`, upload with the pull's password or none. */
    /* Upload more than the 1 MiB that nginx accepts by default, and try a push's other methods. */
    bool tests_proxy_rules;
    /* Keep the previous run's challenge, because Distribution logs a warning with each. */
    bool reuses_challenge;
};

struct probe_check_vips {
    struct address items[PROBE_CHECK_VIPS_MAX];
    size_t count;
};

/* Only `url` is required. The check copies all strings. */
struct probe_check_params {
    char url[PROBE_URL_BYTES];      /* Without "/v2/". */
    char address[PROBE_HOST_BYTES]; /* Replaces the lookup of the URL's host; IPv6 in brackets. */
    const char *skip_reason;        /* Send nothing, and report this reason. */
    const char *image;              /* "repository:tag" or "repository@digest" of a manifest. */
    const char *user, *password;
    const char *credential_name;      /* Without `user`: a probe's secret file with the login. */
    const char *upload_token;         /* Permits pull, push and delete in PROBE_CHECK_REPOSITORY. */
    const char *certificate;          /* PEM. A server that has its key needs no trusted CA. */
    const char *ca_file;              /* Trusted in addition to the host's CAs. */
    const char *cert_file, *key_file; /* A client certificate. */
    const char *token_server; /* The only other origins for the password, separated by spaces. */
    const char *http_proxy;
    /* Another registry can have the name and the certificate. One of these three identifies ours. */
    struct probe_check_vips vips; /* If the name leads elsewhere, the check uses the first one. */
    const char *own_header;       /* The name of a header that no other registry sends. */
    const char *own_challenge;    /* A value in the registry's challenge. */
    char own_key_id[ISSUER_KEY_ID_BYTES]; /* With roles, all clusters have the same challenge. */
    struct probe_check_options options;
};

struct probe_check;

/* The callback must not free or start the check. */
typedef void probe_check_done_fn(void *owner, const struct probe_check_result *result,
                                 struct monotime now);

/* Also makes the process ignore SIGPIPE. */
int probe_check_new(struct loop *loop, probe_check_done_fn *on_done, void *owner,
                    struct probe_check **ret_check, struct err *err);
void probe_check_free(struct probe_check *check); /* Accepts NULL. */

/* Starts a run, unless the parameters are invalid. No other run may be in progress. */
int probe_check_start(struct probe_check *check, const struct probe_check_params *params,
                      struct monotime now, struct err *err);

/* Blocks for one run. A step that fails is a result, not an error. */
int probe_check_run(const struct probe_check_params *params, struct probe_check_result *ret_result,
                    struct err *err);

/* These return the step whose state is that of all pulls or pushes. A failure comes first. */
enum probe_check_step probe_check_result_find_pull_step(const struct probe_check_result *result);
enum probe_check_step probe_check_result_find_push_step(const struct probe_check_result *result);

/* Whether the name leads to another host, so that the check has continued at a VIP. */
bool probe_check_result_has_other_host(const struct probe_check_result *result);

struct probe_check_summary {
    enum probe_check_state pulls, pushes;
    /* Such as "Pulls work at URL; pushes fail (upload: CAUSE)". */
    char text[PROBE_URL_BYTES + 2 * PROBE_CHECK_TEXT_BYTES + 160];
};

struct probe_check_summary probe_check_result_summarize(const struct probe_check_result *result);

const char *probe_check_result_step_name(enum probe_check_step step);
const char *probe_check_result_state_name(enum probe_check_state state);

#endif
