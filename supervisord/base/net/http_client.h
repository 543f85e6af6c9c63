/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/http_client - one blocking HTTP request of a tool, on a connection of its own.
 *
 * By default it verifies the server, follows no redirect, and ignores the proxies of the
 * environment. Every request appears in the trace of --verbose. Bulk transfers need reused
 * connections and concurrent requests, which tools/store/http.h provides.
 */
#ifndef SUPERVISORD_BASE_NET_HTTP_CLIENT_H
#define SUPERVISORD_BASE_NET_HTTP_CLIENT_H

#include "base/net/curl_options.h"
#include "base/net/s3.h"

enum http_client_verification {
    HTTP_CLIENT_VERIFY_ALL,
    HTTP_CLIENT_VERIFY_ISSUER, /* The certificate may have other names. */
    HTTP_CLIENT_VERIFY_NOTHING,
};

/* Only the timeout and either `url` or the S3 request are required. */
struct http_client_request {
    const char *url;
    const char *method;     /* NULL means GET, or POST if there is a body. */
    const char *headers[2]; /* "Name: value", NULL, or "Name:" to omit a default header. */
    const char *body;
    size_t body_bytes;                 /* 0 if `body` is a string. */
    const char *user_password, *token; /* A redirect to another host gets neither. */
    enum http_client_verification verification;
    const char *ca_path; /* Replaces the host's CA bundle. */

    /* A signed request replaces all members above, and uses the proxy of `s3_config`. */
    const struct s3_request *s3_request;
    const struct s3_config *s3_config;

    long timeout_s, connect_timeout_s, stall_timeout_s;
    long redirects_max;
    size_t response_bytes_max; /* A longer body ends the transfer with CURLE_WRITE_ERROR. */
    bool truncates_response;   /* Discard the rest of a longer body instead. */
    bool connects_only;
    curl_opensocket_callback open_socket; /* Can refuse an address. */
};

struct http_client_response {
    CURLcode result; /* CURLE_FAILED_INIT if the request could not be prepared. */
    long status;     /* 0 if none has arrived. A failed transfer can have one. */
    curl_off_t retry_after_s;
    char *body; /* Followed by a NUL. It may be NULL after a failure. */
    size_t body_bytes;
    char headers[32 * 1024]; /* Of the last response, as far as they fit. */
};

/*
 * Returns 0 for a complete response with any status, or a negative errno and the cause without the
 * URL. The caller frees the response in both cases.
 */
int http_client_send(const struct http_client_request *request,
                     struct http_client_response *ret_response, struct err *err);
void http_client_free_response(struct http_client_response *response);

/*
 * Copies the value of a header. Returns false and "" if it is absent or does not fit. Of several, the
 * last one counts, because a reverse proxy can put its own Server header before the backend's.
 */
bool http_client_get_header(const struct http_client_response *response, const char *name,
                            char *value, size_t size_bytes);

#endif
