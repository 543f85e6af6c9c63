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

#define S3_URL_BYTES   1024
#define S3_NAME_BYTES  256
#define S3_PATH_BYTES  1024
#define S3_KEY_BYTES   512
#define S3_TOKEN_BYTES 8192
#define S3_LIST_BYTES  8192 /* as large as an environment file */

/*
 * The registry's S3 settings with the driver's defaults applied. An empty string means "not set".
 * The struct contains no pointers: copy it by assignment and wipe it with explicit_bzero().
 */
struct s3_config {
    char endpoint[S3_URL_BYTES]; /* [SCHEME://]HOST[:PORT][/PATH]; empty: AWS in `region` */
    char region[S3_NAME_BYTES];
    char bucket[S3_NAME_BYTES];
    char root_directory[S3_PATH_BYTES]; /* as configured; callers put it into their keys */
    bool plain_http;                    /* `secure: false`; a scheme in `endpoint` overrides it */
    bool virtual_host; /* BUCKET.HOST where the bucket name allows it; false: path style */
    bool accelerate, dual_stack, fips; /* variants of the AWS endpoint (Distribution 3) */

    bool skip_verify;
    char ca_file[S3_PATH_BYTES];      /* AWS_CA_BUNDLE or SSL_CERT_FILE */
    char ca_directory[S3_PATH_BYTES]; /* SSL_CERT_DIR */

    /* From the registry's environment, unparsed. Proxy URLs can contain a password. */
    char http_proxy[S3_URL_BYTES];
    char https_proxy[S3_URL_BYTES];
    char no_proxy[S3_LIST_BYTES];

    char access_key[S3_KEY_BYTES];
    char secret_key[S3_KEY_BYTES];
    char session_token[S3_TOKEN_BYTES];

    /* Sent when an object is written. */
    bool encrypt;
    char kms_key_id[S3_KEY_BYTES];
    char object_acl[S3_NAME_BYTES];    /* the driver's default is "private" */
    char storage_class[S3_NAME_BYTES]; /* the driver's default is "STANDARD"; "NONE" is not sent */
};

/* A query parameter, not percent-encoded. */
struct s3_parameter {
    const char *name;
    const char *value; /* "": no value, as in ?versions; NULL: the parameter is omitted */
};

#define S3_QUERY_MAX 12

struct s3_request {
    const char *method;
    const char *key; /* the full object key, not percent-encoded; NULL: the bucket itself */
    struct s3_parameter query[S3_QUERY_MAX]; /* in any order; unused entries are zero */
    const char *body;   /* a string that stays valid until the response; NULL: none */
    const char *header; /* one more header, "If-Match: VALUE"; NULL: none */
    /* Sends a wrong Content-MD5: a store that would accept the write answers BadDigest instead. */
    bool is_dry_run;
    int64_t time_s; /* Unix time of the signature; 0: now */
    /* Not 0: a presigned request, which the store rejects this many seconds after `time_s`. */
    unsigned expires_s;
};

struct curl_slist;

/*
 * Sets the URL, method, body, signed headers, proxy and TLS trust of the libcurl handle `easy`.
 * Timeouts and callbacks are left to the caller. The list in `*headers` (NULL at first) is freed
 * and replaced; the caller frees the last one with curl_slist_free_all() after the transfer.
 * Returns 0 or a negative errno. The message contains no secret.
 */
int s3_prepare(void *easy, const struct s3_config *config, const struct s3_request *request,
               struct curl_slist **headers, struct err *err);

/* True if the registry's proxy settings apply to the bucket's host. */
bool s3_uses_proxy(const struct s3_config *config);

#endif
