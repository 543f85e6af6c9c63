/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle/upstream - derives the client check of a cache's upstream from the cache's bundle.
 *
 * With a refused login, Distribution serves outdated tags and logs nothing. The check takes the
 * cache's route, and sends the password only where Distribution does. It ends after the login, so
 * it uses no pull quota.
 */
#ifndef SUPERVISORD_BUNDLE_UPSTREAM_H
#define SUPERVISORD_BUNDLE_UPSTREAM_H

#include "base/arena.h"
#include "probes/check/message.h"

/* Distribution trusts this token server without proxy.trustedrealms. */
#define BUNDLE_UPSTREAM_DOCKER_HUB        "https://registry-1.docker.io"
#define BUNDLE_UPSTREAM_DOCKER_HUB_TOKENS "https://auth.docker.io"

/* Starts as all zero, and must live until the check ends. */
struct bundle_upstream {
    struct probe_check_params params; /* Points into the bundle, until the check has started. */
    bool is_anonymous; /* The cache has no login, not even one that the check cannot send. */

    /* Private. */
    struct arena *arena;
    struct json_object *login;
    char token_servers[4 * PROBE_URL_BYTES];
    int ca_fd; /* Open if `ca_path` is set. */
    char ca_path[32];
};

/* Returns 0, -EBADMSG if the cache cannot read its login, or another error with a message. */
int bundle_upstream_load(struct bundle_upstream *upstream, const void *bytes, size_t length_bytes,
                         struct err *err);
void bundle_upstream_fini(struct bundle_upstream *upstream);

/*
 * Returns 0, -EACCES for a refused password, -ENOKEY for a missing one, -EHOSTUNREACH without a
 * connection, or -EIO if another step does not work.
 */
int bundle_upstream_evaluate(const struct bundle_upstream *upstream,
                             const struct probe_check_result *result, struct err *err);

#endif
