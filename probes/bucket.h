/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bucket - the S3 settings and the requests of an s3 probe.
 *
 * The probe deletes each version that it writes. If the bucket refuses that (default retention, or
 * a missing permission), further writes would pile up versions until the store rejects them. While
 * one version is left, the probe therefore sends dry writes, which the store checks but does not
 * keep, and retries the deletion.
 */
#ifndef PROBES_BUCKET_H
#define PROBES_BUCKET_H

#include "probes/http/reply.h"
#include "probes/message.h"

struct probe_bucket_state {
    struct s3_config config;
    char undeleted_version[PROBE_REPLY_VERSION_BYTES]; /* written and not deleted yet; "": none */
};

/* Reads the keys and settings. On failure the previous ones stay. Returns 0 or a negative errno. */
int probe_bucket_load(struct probe_bucket_state *state, const struct probe_params *params,
                      const struct probe_key_source *key_source, struct err *err);

/* The request for a step of enum probe_request_step. It points into both arguments. */
struct s3_request probe_bucket_build_request(const struct probe_bucket_state *state,
                                             const struct probe_params *params, unsigned step);

void probe_bucket_record_write(struct probe_bucket_state *state, const struct probe_reply *reply);
void probe_bucket_record_delete(struct probe_bucket_state *state, const struct probe_reply *reply);

/* Wipes and frees the state. Accepts NULL. */
void probe_bucket_free(struct probe_bucket_state *state);

#endif
