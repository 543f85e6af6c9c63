/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request - builds the URLs that a probe requests: one, or a sequence for a registry or object
 * storage.
 *
 * Pure: no I/O, clock or global state. probe_request_validate() is declared in params.h so that the
 * configuration check can use it. Sources: MinIO's health endpoints; the distribution
 * specification, "Determining Support" and "Pulling manifests".
 */
#ifndef PROBES_REQUEST_H
#define PROBES_REQUEST_H

#include <stdbool.h>

#include "probes/http/challenge.h"
#include "probes/params.h"

/* Fits a token URL: a realm plus a percent-encoded service and scope. */
#define PROBE_REQUEST_URL_BYTES 1408

/* The steps of an attempt. Every probe type starts with step 0, and most have no other step. */
enum probe_request_step {
    /* Registry: request /v2/ to check that it is a registry. s3: read an object. */
    PROBE_STEP_INITIAL,
    PROBE_STEP_REGISTRY_READ, /* Registry: read a manifest or blob to check that its storage responds. */
    PROBE_STEP_GET_TOKEN,     /* Registry: get a token from the server named in the challenge. */
    PROBE_STEP_DEBUG_HEALTH,  /* Registry: query the health endpoint of its debug server. */
    PROBE_STEP_S3_WRITE,      /* s3: write the canary object. */
    PROBE_STEP_S3_DELETE,     /* s3: delete the canary object again. */
    PROBE_STEP_PULL_MANIFEST, /* Pull: fetch a manifest that an index refers to. */
    PROBE_STEP_PULL_BLOB,     /* Pull: fetch a blob. */
    PROBE_STEP_PULL_REDIRECT, /* Pull: follow the redirect to the blob. */
    PROBE_STEP_COUNT,
};

bool probe_request_is_pull_step(unsigned step);

/* Returns "repository:tag" or "repository@digest", or a default if the probe configures none. */
const char *probe_request_image_reference(const struct probe_params *params);

/* Gets server_name if it is set, otherwise the host of the URL without brackets. */
void probe_request_get_host(const struct probe_params *params, char host[PROBE_HOST_BYTES]);

/*
 * Builds the URL of the manifest (step IMAGE) or blob (step BLOB) with this digest in the probed
 * repository.
 */
void probe_request_build_digest_url(const struct probe_params *params, unsigned step,
                                    const char *digest, char url[PROBE_REQUEST_URL_BYTES]);

/*
 * Returns true if the probe's `read` setting names a digest. The probe then checks that blob
 * without fetching its content.
 */
bool probe_request_reads_blob(const struct probe_params *params);

/* Builds the CURLOPT_CONNECT_TO entry "NAME:PORT:HOST:PORT" if server_name is set, otherwise "". */
void probe_request_build_connect_to(const struct probe_params *params,
                                    char text[PROBE_REQUEST_URL_BYTES]);

/*
 * Builds the URL to request a pull token from, given a valid challenge. Returns false if it is too
 * long.
 */
bool probe_request_build_token_url(const struct probe_params *params,
                                   const struct probe_auth_challenge *challenge,
                                   char url[PROBE_REQUEST_URL_BYTES]);

/* Returns true if an http(s) URL has the same host and port as the probe's server. */
bool probe_request_is_same_server(const struct probe_params *params, const char *url);

/*
 * Builds the URL for any step that has no function of its own above. The parameters must be valid.
 * If server_name is set, it replaces the host. A tcp probe only connects to the URL, and for an s3
 * probe it is the S3 endpoint.
 */
void probe_request_build_url(const struct probe_params *params, unsigned step,
                             char url[PROBE_REQUEST_URL_BYTES]);

#endif
