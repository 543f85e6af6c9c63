/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * json - finds in the JSON of a server's answer what a probe wants.
 *
 * By json-c, with a bound on depth; the caller bounds the length. Nothing of the input is kept.
 */
#ifndef PROBES_JSON_H
#define PROBES_JSON_H

#include <stdbool.h>
#include <stddef.h>

#include "probes/params.h"

#define PROBE_JSON_TOKEN_BYTES  8192
#define PROBE_JSON_TEXT_BYTES   96
#define PROBE_JSON_DIGEST_BYTES 136   /* of SHA-512 */
#define PROBE_JSON_INPUT_BYTES  65536 /* more is not looked at */

/* The result of a JSON pointer (RFC 6901). */
enum probe_json {
    PROBE_JSON_MATCH,
    PROBE_JSON_INVALID, /* it is no JSON, or too deep */
    PROBE_JSON_MISSING, /* there is nothing at that place */
    PROBE_JSON_DIFFERS,
};

/*
 * Is there anything at `pointer`, and is it `value` (a text as it is, else as JSON writes it; "":
 * anything)? `ret_found` gets what is there, cut, without control characters, "" if nothing.
 */
enum probe_json probe_json_find(const char *body, size_t bytes,
                                const struct probe_expectation *expected,
                                char ret_found[PROBE_JSON_TEXT_BYTES]);

/*
 * The health of Harbor: FITS if each wanted component (of a harbor probe's parameters) is healthy.
 * DIFFERS: `ret_sick` names those that are not, with the error of the first one. MISSING: it names
 * one that is not in the list, or is "" where there is no list.
 */
enum probe_json probe_json_harbor(const char *body, size_t bytes, const struct probe_params *params,
                                  char ret_unhealthy[PROBE_JSON_TEXT_BYTES]);

/*
 * The token in a token server's answer, and for how many seconds it is good (60 if it does not
 * say). Returns false if there is none, it is too long or could break a header line.
 */
bool probe_json_token(const char *body, size_t bytes, char ret_token[PROBE_JSON_TOKEN_BYTES],
                      int *ret_lifetime_s);

enum probe_json_part {
    PROBE_JSON_NO_PART,
    PROBE_JSON_IMAGE, /* the first manifest of an index */
    PROBE_JSON_BLOB,  /* an image's configuration, which is small */
};

/* The part of a manifest that a client asks for next. Its digest is safe in a URL; "": none. */
enum probe_json_part probe_json_manifest(const char *body, size_t bytes,
                                         char ret_digest[PROBE_JSON_DIGEST_BYTES]);

#endif
