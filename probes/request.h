/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request - builds the URLs that a probe requests: one, or a sequence for a registry or object
 * storage.
 *
 * Pure: no I/O, clock or global state. probe_request_validate_params() is declared in params.h so
 * that the configuration check can use it. Sources: MinIO's health endpoints; the distribution
 * specification, "Determining Support" and "Pulling manifests".
 */
#ifndef PROBES_REQUEST_H
#define PROBES_REQUEST_H

#include "probes/http/challenge.h"
#include "probes/params.h"

/*
 * Fits the URL of a token request: the token server's URL plus the percent-encoded service and
 * scope parameters.
 */
#define PROBE_REQUEST_URL_BYTES 1408

/* The steps of an attempt. Every probe type starts with step 0, and most have no other step. */
enum probe_request_step {
    /*
     * The first request. A registry probe requests /v2/ to check that the server is a registry; an
     * s3 probe reads an object.
     */
    PROBE_STEP_FIRST_REQUEST,
    /* Registry probes: read a manifest or blob to check that the registry's storage responds. */
    PROBE_STEP_REGISTRY_READ,
    /* Registry probes: get a bearer token from the server named in the WWW-Authenticate header. */
    PROBE_STEP_GET_TOKEN,
    /* Registry probes: query the health endpoint of the registry's debug server. */
    PROBE_STEP_GET_DEBUG_HEALTH,
    PROBE_STEP_S3_WRITE,      /* s3 probes: write the test object. */
    PROBE_STEP_S3_READ_BACK,  /* s3 probes: read the test object. */
    PROBE_STEP_S3_DELETE,     /* s3 probes: delete the test object. */
    PROBE_STEP_PULL_MANIFEST, /* Image pull: fetch a manifest that an image index refers to. */
    PROBE_STEP_PULL_BLOB,     /* Image pull: fetch a blob. */
    PROBE_STEP_FOLLOW_BLOB_REDIRECT, /* Image pull: follow the registry's redirect to the blob. */
    PROBE_STEP_COUNT,
};

bool probe_request_is_image_pull_step(unsigned step);

/* Returns "repository:tag" or "repository@digest", or a default if the probe configures none. */
const char *probe_request_get_image_reference(const struct probe_params *params);

/* Gets server_name if it is set, otherwise the host of the URL without brackets. */
void probe_request_get_host(const struct probe_params *params, char host[PROBE_HOST_BYTES]);

/* Builds the URL of /v2, which Distribution redirects to /v2/ without checking for a login. */
void probe_request_build_api_redirect_url(const struct probe_params *params,
                                          char url[PROBE_REQUEST_URL_BYTES]);

/*
 * Builds the URL of the manifest or blob, depending on `step`, with this digest in the probed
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
void probe_request_build_curl_connect_to(const struct probe_params *params,
                                         char text[PROBE_REQUEST_URL_BYTES]);

/*
 * Builds the URL for requesting a pull token from the server named in `auth_challenge`, the parsed
 * and validated WWW-Authenticate header. Returns false if the URL is too long.
 */
bool probe_request_build_token_url(const struct probe_params *params,
                                   const struct probe_auth_challenge *auth_challenge,
                                   char url[PROBE_REQUEST_URL_BYTES]);

/* Like probe_request_build_token_url(), but keeps the realm's host. No image means no scope. */
bool probe_request_build_client_token_url(const struct probe_params *params,
                                          const struct probe_auth_challenge *auth_challenge,
                                          char url[PROBE_REQUEST_URL_BYTES]);

/* Whether `reference` is a repository, with an optional tag or digest but no host and port. */
bool probe_request_is_valid_image(const char *reference);

/* Whether the token server is regha-issuer, which has the registry's host and certificate. */
bool probe_request_is_own_issuer(const struct probe_auth_challenge *auth_challenge);

/* Returns true if an http(s) URL has the same host and port as the probe's server. */
bool probe_request_is_same_server(const struct probe_params *params, const char *url);

/*
 * Builds the URL for every step except token requests and image pulls. The parameters must be
 * valid. If server_name is set, it replaces the host. For a tcp probe the URL is only connected to;
 * for an s3 probe it is the S3 endpoint.
 */
void probe_request_build_url(const struct probe_params *params, unsigned step,
                             char url[PROBE_REQUEST_URL_BYTES]);

#endif
