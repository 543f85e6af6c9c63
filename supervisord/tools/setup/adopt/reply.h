/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reply - classifies the reply of a kept proxy to GET /v2/.
 *
 * Pure: no I/O, clock or global state. Distribution adds http.headers to every reply, even to its own 401.
 * A random code there therefore proves that a request has reached the cluster.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_REPLY_H
#define SUPERVISORD_SETUP_ADOPT_REPLY_H

#define SETUP_ADOPT_REPLY_HEADER "X-Regha-Adoption"

struct setup_adopt_reply {
    long status; /* 0 without a reply. */
    bool has_code, has_api_header;
    char body[256]; /* Its start. */
};

enum setup_adopt_reply_verdict {
    SETUP_ADOPT_REPLY_FROM_CLUSTER,
    SETUP_ADOPT_REPLY_FROM_REGISTRY, /* From another one. */
    SETUP_ADOPT_REPLY_NEEDS_LOGIN,   /* At the proxy. */
    SETUP_ADOPT_REPLY_DENIED,        /* The proxy does not serve this machine. */
    SETUP_ADOPT_REPLY_NO_BACKEND,
    SETUP_ADOPT_REPLY_OTHER_SITE,
};

enum setup_adopt_reply_verdict setup_adopt_reply_classify(const struct setup_adopt_reply *reply);

#endif
