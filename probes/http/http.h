/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/http - the HTTP client of one probe. It makes one HTTP or HTTPS request at a time, or only
 * opens a connection.
 *
 * It never blocks, never follows a redirect, and uses no proxy by default. It reads headers and
 * bodies only up to a size limit. It has no timeout; the caller stops a request that takes too
 * long. A connection is reused for 6 to 10 s and then replaced, so that the probe notices a server
 * that accepts no new connections.
 *
 * libcurl resolves names in a thread that cannot be cancelled. If a request is stopped during the
 * lookup, the thread keeps running, and the next request waits for it instead of starting another
 * thread.
 */
#ifndef PROBES_HTTP_HTTP_H
#define PROBES_HTTP_HTTP_H

#include "base/net/address.h"
#include "base/net/s3.h"
#include "probes/prober/prober.h"

struct probe_http_client;

/* Authentication method of a request. */
enum probe_http_auth {
    PROBE_HTTP_AUTH_NONE,
    PROBE_HTTP_AUTH_BASIC,
    PROBE_HTTP_AUTH_BEARER,
};

/* The strings of a request must stay valid until the request has completed or been stopped. */
struct probe_http_request {
    const char *url;
    enum probe_method method;
    const char *write_method; /* Unless it is NULL, replaces `method` and sends `body`. */
    const char *body;
    size_t body_bytes;
    enum probe_http_auth auth;
    bool force_tls_verify; /* Verify the server certificate regardless of tls_verify. */
    /*
     * The request goes to a server other than the registry: send no client certificate, and always
     * check the host name.
     */
    bool is_third_party_server;
    const char *pinned_key;      /* The server must have this public key, unless it is NULL. */
    const char *user, *password; /* For PROBE_HTTP_AUTH_BASIC. */
    const char *token;           /* For PROBE_HTTP_AUTH_BEARER. */
    /*
     * For S3 requests: the settings with which `s3_request` is signed and sent; otherwise NULL. If
     * set, the members above are ignored, except for the scheme of `url`.
     */
    const struct s3_config *s3_config;
    struct s3_request s3_request;
};

typedef void probe_http_done_fn(void *prober, enum probe_transfer_result transfer,
                                struct monotime now);

/*
 * Creates an HTTP client for the prober's parameters. `on_done` is called when a request completes
 * without being stopped. For a tcp or redis probe the client only connects. Returns 0 or -ENOMEM.
 */
int probe_http_new(struct probe_prober *prober, probe_http_done_fn *on_done,
                   struct probe_http_client **ret_http);
void probe_http_free(struct probe_http_client *http, struct monotime now); /* Accepts NULL. */

/*
 * For the client check: each request gets a new connection, and each reply its Location and a large
 * body buffer. Call it once. Returns 0 or -ENOMEM.
 */
int probe_http_act_as_client(struct probe_http_client *http);

/* `entry` is one for CURLOPT_CONNECT_TO, or "". `proxy` may be NULL. Both return 0 or -ENOMEM. */
int probe_http_set_connect_to(struct probe_http_client *http, const char *entry);
int probe_http_set_proxy(struct probe_http_client *http, const char *proxy);

/* Starts a request; no other request may be running. Returns 0 or a negative errno. */
int probe_http_start_request(struct probe_http_client *http,
                             const struct probe_http_request *request, struct monotime now);

/*
 * Cancels the request if it is still running. If you need probe_http_get_transfer_stage(), call it
 * before this.
 */
void probe_http_stop_request(struct probe_http_client *http, struct monotime now);

enum probe_transfer_stage probe_http_get_transfer_stage(const struct probe_http_client *http);
const struct probe_reply *probe_http_get_reply(const struct probe_http_client *http);

/* Returns the absolute URL that the response redirects to, or "". Valid until the next request. */
const char *probe_http_get_redirect_url(const struct probe_http_client *http);

/* Returns the address to which the last request has connected, if any. */
struct address probe_http_get_server_address(const struct probe_http_client *http);

/* Returns the server's certificates, or NULL; see probe_http_tls_copy_chain(). */
char *probe_http_copy_chain(const struct probe_http_client *http);

/* Wipes a response body that contains a secret. */
void probe_http_wipe_body(struct probe_http_client *http);

/* Returns libcurl's handle for the raw I/O of a redis probe. Valid until the request is stopped. */
void *probe_http_get_connection(struct probe_http_client *http);

/* Returns libcurl's error message for a failed request, or "". */
const char *probe_http_get_error_detail(const struct probe_http_client *http);

#endif
