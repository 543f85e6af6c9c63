/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * target - where a redirect leads, as a client on another host sees it.
 *
 * Pure. Source: RFC 3986 section 3.2, RFC 6761 section 6.3.
 */
#ifndef PROBES_TARGET_H
#define PROBES_TARGET_H

#include "probes/params.h"

#define PROBE_TARGET_URL_BYTES 4096 /* a signature with a session's token takes half of it */

struct probe_target {
    enum probe_target_kind {
        PROBE_TARGET_NONE,     /* no http(s) URL, one with a user, or one that is too long */
        PROBE_TARGET_LOOPBACK, /* a node would find its own store there, a client nothing */
        /* These two are followed. */
        PROBE_TARGET_OWN, /* the registry's scheme, host and port: it may see credentials */
        PROBE_TARGET_FOREIGN,
    } kind;
    char server[64]; /* host and port, cut; "" of NONE */
};

/* `url` is any text. A registry that is asked at the loopback may redirect to there. */
struct probe_target probe_target_judge(const struct probe_params *params, const char *url);

#endif
