/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * json - extracts what a probe needs from a JSON response body.
 *
 * Uses json-c with a limit on nesting depth; the caller limits the length. No reference to the
 * input is kept.
 */
#ifndef PROBES_JSON_H
#define PROBES_JSON_H

#include <stddef.h>

#include "probes/params.h"

#define PROBE_JSON_BEARER_TOKEN_BYTES 8192
#define PROBE_JSON_VALUE_TEXT_BYTES   96
#define PROBE_JSON_DIGEST_BYTES       136   /* Large enough for a SHA-512 digest. */
#define PROBE_JSON_INPUT_BYTES_MAX    65536 /* Longer input is not parsed. */

enum probe_http_body_check {
    PROBE_HTTP_BODY_MATCHES,  /* The body matches, or there is no condition on it. */
    PROBE_HTTP_BODY_TOO_LONG, /* The body is longer than the part that is checked. */
    PROBE_HTTP_BODY_PATTERN_MISMATCH,
    PROBE_HTTP_BODY_INVALID_JSON,        /* Not valid JSON, or nested too deeply. */
    PROBE_HTTP_BODY_JSON_MEMBER_MISSING, /* The JSON pointer (RFC 6901) matches no value. */
    PROBE_HTTP_BODY_JSON_VALUE_MISMATCH,
    PROBE_HTTP_BODY_CHECK_NO_MEMORY, /* The body could not be checked for lack of memory. */
};

/*
 * Looks up `expectation->json_pointer` and compares its value with `expectation->json_value`. A
 * string is compared as is, any other value in serialized form; "" matches everything.
 * `ret_found_value` receives the value, truncated and without control characters, or "" if there is
 * none.
 */
enum probe_http_body_check
probe_json_check_value(const char *body, size_t bytes,
                       const struct probe_expected_response *expectation,
                       char ret_found_value[PROBE_JSON_VALUE_TEXT_BYTES]);

/*
 * Evaluates Harbor's health response. The body matches if all components that the probe selects are
 * healthy. `ret_unhealthy_names` receives:
 * - for a value mismatch, the components that are not, with the error of the first one;
 * - for a missing member, the component that is not listed, or "" if there is no list.
 */
enum probe_http_body_check
probe_json_check_harbor_health(const char *body, size_t bytes, const struct probe_params *params,
                               char ret_unhealthy_names[PROBE_JSON_VALUE_TEXT_BYTES]);

/*
 * Extracts the token and its lifetime in seconds (default 60) from a token server's response.
 * Returns false if the token is missing, too long, or unsafe in a header line.
 */
bool probe_json_parse_bearer_token(const char *body, size_t bytes,
                                   char ret_token[PROBE_JSON_BEARER_TOKEN_BYTES],
                                   int *ret_lifetime_s);

enum probe_json_next_pull_object {
    PROBE_JSON_PULL_NOTHING,
    PROBE_JSON_PULL_MANIFEST, /* The first image manifest listed in an OCI image index. */
    PROBE_JSON_PULL_BLOB,     /* The configuration blob of an image, which is small. */
};

/*
 * Parses a manifest and returns what a pulling client would fetch next: an image manifest or a
 * blob. `ret_digest` receives its digest, which is safe to use in a URL, or "" if there is nothing
 * to fetch.
 */
enum probe_json_next_pull_object
probe_json_find_next_pull_object(const char *body, size_t bytes,
                                 char ret_digest[PROBE_JSON_DIGEST_BYTES]);

#endif
