/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http_end - whether the server, the way there or this host made a transfer of libcurl fail.
 */
#ifndef PROBES_HTTP_RESULT_H
#define PROBES_HTTP_RESULT_H

#include "probes/verdict/verdict.h"

struct probe_http_result {
    int code;              /* CURLcode */
    int error;             /* errno of the connection, if there was none */
    const char *detail;    /* libcurl's words; "" none */
    bool has_headers;      /* of the answer, some */
    bool headers_too_long; /* they were too long */
    bool body_truncated;   /* we cut the body */
    bool out_of_sockets;   /* this process could not open a socket */
};

enum probe_transfer probe_http_result_classify(const struct probe_http_result *result);

#endif
