/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http - one request at a time to one server, over and over: HTTP, HTTPS, or only a connection.
 *
 * It never blocks and never follows a redirect, uses a proxy only for S3, reads headers and bodies only up to
 * a limit, and has no deadline: its caller stops a request that lasts too long. Connections are
 * used again for 6 to 10 s, then made anew, so that a server that takes no new ones is noticed.
 *
 * Names are resolved in a thread of libcurl, which cannot be stopped. A request stopped meanwhile
 * leaves it to its end, and the next one waits for that end instead of starting another thread.
 */
#ifndef PROBES_HTTP_HTTP_H
#define PROBES_HTTP_HTTP_H

#include "base/net/s3.h"
#include "probes/prober/prober.h"

struct probe_http;

/* How a request shows who asks. */
enum probe_http_auth {
    PROBE_HTTP_ANONYMOUS,
    PROBE_HTTP_BASIC,
    PROBE_HTTP_BEARER,
};

/* A request; what it points to stays as it is until the request has ended or been stopped. */
struct probe_http_request {
    const char *url;
    enum probe_http_method {
        PROBE_HTTP_GET,
        PROBE_HTTP_HEAD,
    } method;
    enum probe_http_auth auth;
    bool verify; /* the certificate, whatever tls_verify says */
    bool
        is_third_party; /* the server sees no certificate of ours, and must have its name in its own */
    const char *user, *password; /* of BASIC */
    const char *token;           /* of BEARER */
    /* Not NULL: send `s3_request`. Of the members above only the scheme of `url` is used then. */
    const struct s3_config *s3;
    struct s3_request s3_request;
};

typedef void probe_http_done_fn(void *prober, enum probe_transfer transfer, struct monotime now);

/*
 * For the parameters of an asker, which is told when a request has ended by itself. For a tcp or
 * redis probe it only connects. Returns 0 or -ENOMEM.
 */
int probe_http_new(struct probe_prober *prober, probe_http_done_fn *on_done,
                   struct probe_http **ret_http);
void probe_http_free(struct probe_http *http, struct monotime now); /* NULL is fine */

/* Start a request; none is on its way. Returns 0 or a negative errno. */
int probe_http_start(struct probe_http *http, const struct probe_http_request *request,
                     struct monotime now);

/* Stop it if it has not ended. Call probe_http_stage() before. */
void probe_http_stop(struct probe_http *http, struct monotime now);

enum probe_stage probe_http_stage(const struct probe_http *http);
const struct probe_reply *probe_http_reply(const struct probe_http *http);

/* Where the answer redirects to, as a whole URL; "": nowhere. Good until the next request. */
const char *probe_http_location(const struct probe_http *http);

/* See probe_http_tls_certificate(). */
const char *probe_http_certificate(const struct probe_http *http);

/* Forget a body that has a secret in it. */
void probe_http_wipe_body(struct probe_http *http);

/* The connection of a redis probe, until it is stopped: for probe_curl_loop_send(). */
void *probe_http_connection(struct probe_http *http);

/* The library's words on a request that failed; "" none. */
const char *probe_http_detail(const struct probe_http *http);

#endif
