/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/s3 - builds and signs S3 requests (Signature Version 4) the way the registry's s3 driver
 * does.
 *
 * Probes, setup and garbage collection all use this module, so that they reach the same bucket with
 * the same addressing style, headers, proxy and CA as the registry. Code that calls the functions
 * must link the `s3` library; code that uses only the structs need not.
 */
#ifndef SUPERVISORD_BASE_NET_S3_H
#define SUPERVISORD_BASE_NET_S3_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define S3_URL_BYTES           1024
#define S3_NAME_BYTES          256
#define S3_PATH_BYTES          1024
#define S3_CREDENTIAL_BYTES    512
#define S3_SESSION_TOKEN_BYTES 8192
/* Size of the NO_PROXY list; as large as a whole environment file. */
#define S3_NO_PROXY_BYTES 8192

/*
 * The registry's S3 settings with the driver's defaults applied. An empty string means "not set".
 * The struct contains no pointers: copy it by assignment and wipe it with explicit_bzero().
 */
struct s3_config {
    /* [SCHEME://]HOST[:PORT][/PATH]; if empty, the AWS endpoint of `region` is used. */
    char endpoint[S3_URL_BYTES];
    char region[S3_NAME_BYTES];
    char bucket[S3_NAME_BYTES];
    /*
     * The s3 driver's "rootdirectory" setting, unchanged. Callers must prepend it to their object
     * keys.
     */
    char root_directory[S3_PATH_BYTES];
    /* Set by `secure: false` in config.yml; a scheme in `endpoint` overrides it. */
    bool use_plain_http;
    /* Use BUCKET.HOST URLs if the bucket name allows it; false means path-style URLs. */
    bool use_virtual_hosted_style;
    /* Select the accelerated, dual-stack or FIPS variant of the AWS endpoint (Distribution 3). */
    bool use_transfer_acceleration, use_dual_stack_endpoint, use_fips_endpoint;

    bool skip_tls_verify;
    /* Value of AWS_CA_BUNDLE or SSL_CERT_FILE in the registry's environment. */
    char ca_file[S3_PATH_BYTES];
    char ca_directory[S3_PATH_BYTES]; /* Value of SSL_CERT_DIR in the registry's environment. */

    /* From the registry's environment, unparsed. Proxy URLs can contain a password. */
    char http_proxy[S3_URL_BYTES];
    char https_proxy[S3_URL_BYTES];
    char no_proxy[S3_NO_PROXY_BYTES];

    char access_key[S3_CREDENTIAL_BYTES];
    char secret_key[S3_CREDENTIAL_BYTES];
    char session_token[S3_SESSION_TOKEN_BYTES];

    /* The following settings are sent as headers when an object is written. */
    bool server_side_encryption;
    char kms_key_id[S3_CREDENTIAL_BYTES];
    /* Canned ACL of new objects; the registry's s3 driver defaults to "private". */
    char object_acl[S3_NAME_BYTES];
    /*
     * The registry's s3 driver defaults to "STANDARD". For "NONE", no storage class header is sent.
     */
    char storage_class[S3_NAME_BYTES];
};

/* A query parameter, not percent-encoded. */
struct s3_parameter {
    const char *name;
    const char *value; /* "" means no value, as in ?versions; NULL omits the parameter. */
};

#define S3_QUERY_PARAMETERS_MAX 12

struct s3_request {
    const char *method;
    const char
        *object_key; /* Full object key, not percent-encoded; NULL addresses the bucket itself. */
    /* Query parameters in any order; unused entries are zero. */
    struct s3_parameter query[S3_QUERY_PARAMETERS_MAX];
    /* Request body, or NULL. The string must stay valid until the response arrives. */
    const char *body;
    const char *extra_header; /* An additional header such as "If-Match: VALUE", or NULL. */
    const char *copy_source;  /* Makes a PUT a copy of "/BUCKET/KEY", which is percent-encoded. */
    /*
     * Tests write access without writing: the request has a wrong Content-MD5, so a server that
     * would accept the write responds with BadDigest.
     */
    bool is_dry_run_write;
    int64_t signing_time_s; /* Unix time of the signature; 0 means the current time. */
    /*
     * If not 0, the request is presigned, and the S3 server rejects it this many seconds after
     * `signing_time_s`.
     */
    unsigned presigned_lifetime_s;
    size_t body_bytes; /* The length of a binary `body`; 0 if it is a string. */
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

/* True if `etag` is the MD5 of `content`. An encrypted or multipart object has another ETag. */
bool s3_is_etag_of(const char *etag, const char *content);

/* True if the registry's proxy settings apply to the bucket's host. */
bool s3_uses_proxy(const struct s3_config *config);

#endif
