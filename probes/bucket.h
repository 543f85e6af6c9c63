/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bucket - the S3 settings and the requests of an s3 probe.
 *
 * The probe writes a test object, reads it back, and deletes each object version that it wrote. A
 * bucket may refuse the deletion because of default retention or a missing permission. Further
 * writes would then pile up versions until the storage rejects them.
 *
 * While an undeleted version remains, the probe therefore retries the deletion and sends only "dry
 * writes". A dry write has a wrong checksum on purpose, so the storage checks the request but
 * stores nothing.
 */
#ifndef PROBES_BUCKET_H
#define PROBES_BUCKET_H

#include "probes/http/reply.h"
#include "probes/message.h"

/* Garage keeps an object of up to 3,072 bytes in its metadata, and a larger one with the layers. */
#define PROBE_BUCKET_OBJECT_BYTES 4000

struct probe_bucket_state {
    struct s3_config s3_config;
    char object_key[PROBE_PARAM_VALUE_BYTES + PROBE_NAME_BYTES];
    char content[PROBE_BUCKET_OBJECT_BYTES + 1]; /* A string; the body of the last write. */
    /* ID of the object version that the probe wrote and has not deleted yet; "" if none. */
    char undeleted_version_id[PROBE_REPLY_VERSION_ID_BYTES];
};

/*
 * Loads the S3 credentials and settings. On failure the previously loaded ones are kept. Returns 0
 * or a negative errno.
 */
int probe_bucket_load_s3_config(struct probe_bucket_state *state, const struct probe_params *params,
                                const struct probe_s3_config_source *s3_config_source,
                                struct err *err);

/*
 * Builds the S3 request for `step`, an enum probe_request_step. The result points into `state` and
 * `params`.
 */
struct s3_request probe_bucket_build_request(struct probe_bucket_state *state,
                                             const struct probe_params *params, unsigned step);

void probe_bucket_record_write(struct probe_bucket_state *state, const struct probe_reply *reply);
bool probe_bucket_is_written_content(const struct probe_bucket_state *state,
                                     const struct probe_reply *reply);
void probe_bucket_record_delete(struct probe_bucket_state *state, const struct probe_reply *reply);

/* Wipes and frees the state. Accepts NULL. */
void probe_bucket_free(struct probe_bucket_state *state);

#endif
