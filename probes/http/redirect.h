/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * target - where a redirect leads, as a client on another host sees it.
 *
 * Pure. Source: RFC 3986 section 3.2, RFC 6761 section 6.3.
 */
#ifndef PROBES_HTTP_REDIRECT_H
#define PROBES_HTTP_REDIRECT_H

#include "probes/params.h"

#define PROBE_REDIRECT_URL_BYTES 4096 /* a signature with a session's token takes half of it */

struct probe_redirect {
    enum probe_redirect_kind {
        PROBE_REDIRECT_INVALID,  /* no http(s) URL, one with a user, or one that is too long */
        PROBE_REDIRECT_LOOPBACK, /* a node would find its own store there, a client nothing */
        /* These two are followed. */
        PROBE_REDIRECT_SAME_ORIGIN, /* the registry's scheme, host and port: it may see credentials */
        PROBE_REDIRECT_THIRD_PARTY,
    } kind;
    char server[64]; /* host and port, cut; "" of NONE */
};

/* `url` is any text. A registry that is asked at the loopback may redirect to there. */
struct probe_redirect probe_redirect_classify(const struct probe_params *params, const char *url);

#endif
