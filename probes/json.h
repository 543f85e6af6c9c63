/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * json - extracts what a probe needs from a JSON response body.
 *
 * Uses json-c with a limit on nesting depth; the caller limits the length. No reference to the
 * input is kept.
 */
#ifndef PROBES_JSON_H
#define PROBES_JSON_H

#include <stdbool.h>
#include <stddef.h>

#include "probes/params.h"

#define PROBE_JSON_BEARER_TOKEN_BYTES 8192
#define PROBE_JSON_VALUE_TEXT_BYTES   96
#define PROBE_JSON_DIGEST_BYTES       136   /* Large enough for a SHA-512 digest. */
#define PROBE_JSON_INPUT_BYTES_MAX    65536 /* Longer input is not parsed. */

/* Result of looking up a JSON pointer (RFC 6901). */
enum probe_json_result {
    PROBE_JSON_MATCH,
    PROBE_JSON_INVALID,       /* The body is not valid JSON, or is nested too deeply. */
    PROBE_JSON_VALUE_MISSING, /* The JSON pointer matches no value in the body. */
    PROBE_JSON_MISMATCH,
};

/*
 * Looks up `expectation->json_pointer` and compares its value with `expectation->json_value`. A
 * string is compared as is, any other value in serialized form; "" matches everything.
 * `ret_found_value` receives the value, truncated and without control characters, or "" if there is
 * none.
 */
enum probe_json_result probe_json_check_value(const char *body, size_t bytes,
                                              const struct probe_expected_response *expectation,
                                              char ret_found_value[PROBE_JSON_VALUE_TEXT_BYTES]);

/*
 * Evaluates Harbor's health response. Returns:
 * - PROBE_JSON_MATCH if all components selected by the probe's parameters are healthy.
 * - PROBE_JSON_MISMATCH if some are not; `ret_unhealthy_names` names them, with the error of the
 *   first one.
 * - PROBE_JSON_VALUE_MISSING if a component is not listed; `ret_unhealthy_names` names it, or is ""
 *   if there is no list.
 */
enum probe_json_result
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
