/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/result - classifies the result of a libcurl transfer: did the server, the network or this
 * host fail?
 */
#ifndef PROBES_HTTP_RESULT_H
#define PROBES_HTTP_RESULT_H

#include "probes/verdict/verdict.h"

struct probe_http_result {
    int curl_code;         /* A CURLcode. */
    int connect_errno;     /* errno of a failed connect. */
    const char *detail;    /* libcurl's error message, or "". */
    bool has_headers;      /* At least some response headers were received. */
    bool headers_too_long; /* The headers exceeded the size limit. */
    bool body_truncated;   /* We stopped reading the body on purpose. */
    bool out_of_sockets;   /* This process could not open a socket. */
};

enum probe_transfer_result probe_http_result_classify(const struct probe_http_result *result);

#endif
