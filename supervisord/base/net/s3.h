/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/s3 - builds and signs S3 requests (Signature Version 4) the way the registry's s3 driver does.
 *
 * Probes, setup and gc all use this module, so that they reach the same bucket with the same
 * addressing style, headers, proxy and CA as the registry. The functions are in the library `s3`;
 * the structs need no library.
 */
#ifndef SUPERVISORD_BASE_NET_S3_H
#define SUPERVISORD_BASE_NET_S3_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define S3_URL_BYTES        1024
#define S3_NAME_BYTES       256
#define S3_PATH_BYTES       1024
#define S3_CREDENTIAL_BYTES 512
#define S3_TOKEN_BYTES      8192
#define S3_NO_PROXY_BYTES   8192 /* as large as an environment file */

/*
 * The registry's S3 settings with the driver's defaults applied. An empty string means "not set".
 * The struct contains no pointers: copy it by assignment and wipe it with explicit_bzero().
 */
struct s3_config {
    /* [SCHEME://]HOST[:PORT][/PATH]; if empty, the AWS endpoint of `region` is used. */
    char endpoint[S3_URL_BYTES];
    char region[S3_NAME_BYTES];
    char bucket[S3_NAME_BYTES];
    /* As configured. Callers must prepend it to their object keys. */
    char root_directory[S3_PATH_BYTES];
    /* Set by `secure: false` in config.yml; a scheme in `endpoint` overrides it. */
    bool plain_http;
    /* Use BUCKET.HOST URLs if the bucket name allows it; false means path-style URLs. */
    bool use_virtual_hosted_style;
    bool use_acceleration, dual_stack, fips; /* variants of the AWS endpoint (Distribution 3) */

    bool skip_tls_verify;
    char ca_file[S3_PATH_BYTES];      /* AWS_CA_BUNDLE or SSL_CERT_FILE */
    char ca_directory[S3_PATH_BYTES]; /* SSL_CERT_DIR */

    /* From the registry's environment, unparsed. Proxy URLs can contain a password. */
    char http_proxy[S3_URL_BYTES];
    char https_proxy[S3_URL_BYTES];
    char no_proxy[S3_NO_PROXY_BYTES];

    char access_key[S3_CREDENTIAL_BYTES];
    char secret_key[S3_CREDENTIAL_BYTES];
    char session_token[S3_TOKEN_BYTES];

    /* The following settings are sent as headers when an object is written. */
    bool server_side_encryption;
    char kms_key_id[S3_CREDENTIAL_BYTES];
    char object_acl[S3_NAME_BYTES];    /* the driver's default is "private" */
    char storage_class[S3_NAME_BYTES]; /* the driver's default is "STANDARD"; "NONE" is not sent */
};

/* A query parameter, not percent-encoded. */
struct s3_parameter {
    const char *name;
    const char *value; /* "" means no value, as in ?versions; NULL omits the parameter. */
};

#define S3_QUERY_PARAMETERS_MAX 12

struct s3_request {
    const char *method;
    const char *key; /* Full object key, not percent-encoded; NULL addresses the bucket itself. */
    struct s3_parameter query[S3_QUERY_PARAMETERS_MAX]; /* in any order; unused entries are zero */
    /* Request body, or NULL. The string must stay valid until the response arrives. */
    const char *body;
    const char *header; /* An additional header such as "If-Match: VALUE", or NULL. */
    /*
     * Tests write access without writing: the request has a wrong Content-MD5, so a server that
     * would accept the write responds with BadDigest.
     */
    bool is_dry_run;
    int64_t signing_time_s; /* Unix time of the signature; 0 means the current time. */
    /*
     * If not 0, the request is presigned, and the S3 server rejects it this many seconds after
     * `time_s`.
     */
    unsigned expires_s;
};

struct curl_slist;

/*
 * Sets the URL, method, body, signed headers, proxy and TLS trust of the libcurl handle `easy`.
 * Timeouts and callbacks are left to the caller.
 *
 * The header list in `*headers` (NULL at first) is freed and replaced. After the last transfer the
 * caller frees it with curl_slist_free_all(). Returns 0 or a negative errno; the message in `err`
 * contains no secret.
 */
int s3_prepare_request(void *easy, const struct s3_config *config, const struct s3_request *request,
                       struct curl_slist **headers, struct err *err);

/* True if the registry's proxy settings apply to the bucket's host. */
bool s3_uses_proxy(const struct s3_config *config);

#endif
