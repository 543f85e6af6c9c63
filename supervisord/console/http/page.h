/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/page - routes an HTTP request and builds the response from reghad's state; does no socket
 * I/O.
 */
#ifndef SUPERVISORD_CONSOLE_HTTP_PAGE_H
#define SUPERVISORD_CONSOLE_HTTP_PAGE_H

#include "supervisord/world/world.h"

struct http_page_request {
    const char *method;
    const char *path;          /* Path of the request, without the query string. */
    const char *accept_header; /* Accept header, or NULL. */
    const char *router_name;   /* Query parameter "vrouter", or NULL. */
    bool has_body;
};

struct http_page_response {
    unsigned status;
    const char *content_type;    /* Value of the Content-Type header. */
    const char *allowed_methods; /* Allow header for 405 and OPTIONS, or NULL. */
    char *body; /* Body of the response, which the caller frees; NULL if out of memory. */
    size_t body_bytes;
};

/*
 * Builds the response to `request`. `wall_ns` is the CLOCK_REALTIME time to show on the status
 * page.
 */
struct http_page_response http_page_response(const struct world *world,
                                             const struct http_page_request *request,
                                             struct monotime now, int64_t wall_ns);

#endif
