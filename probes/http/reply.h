/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http/reply - incrementally collects the parts of an HTTP response that a probe evaluates.
 *
 * Pure: no I/O, clock or global state. Memory use is fixed, however long the response is. Header
 * lines are passed in as received. Those of an informational (1xx) response are discarded when the
 * next response begins, but count towards the size limit. Source: RFC 9112 sections 4 and 5.
 */
#ifndef PROBES_HTTP_REPLY_H
#define PROBES_HTTP_REPLY_H

#include <stddef.h>

/* Limit on the total header size. Exceeding it is a server error. */
#define PROBE_REPLY_HEADERS_BYTES_MAX 32768
/*
 * Up to this much of a body is read even if it is not needed, so that the connection can be reused.
 */
#define PROBE_REPLY_BODY_BYTES_MAX     65536
#define PROBE_REPLY_BODY_PREFIX_BYTES  1024
#define PROBE_REPLY_HEADER_VALUE_BYTES 32
#define PROBE_REPLY_AUTH_HEADER_BYTES  512
#define PROBE_REPLY_VERSION_ID_BYTES   128

struct probe_reply {
    int status;                   /* HTTP status code; 0 if none was received yet. */
    bool has_registry_api_header; /* Has "Docker-Distribution-Api-Version: registry/2.0". */
    bool has_content_digest;      /* Has Docker-Content-Digest, which indicates a manifest. */
    bool is_html;                 /* Has "Content-Type: text/html". */
    int write_quorum;             /* X-Minio-Write-Quorum; 0 if absent. */
    int read_quorum;              /* X-Minio-Read-Quorum; 0 if absent. */
    int healing_drive_count;      /* X-Minio-Healing-Drives; 0 if absent. */
    /* The X-Minio-Server-Status header. */
    char minio_server_status[PROBE_REPLY_HEADER_VALUE_BYTES];
    char server_header[PROBE_REPLY_HEADER_VALUE_BYTES]; /* The Server header. */
    char issuer_key_id[PROBE_REPLY_HEADER_VALUE_BYTES];
    /* X-Minio-Error-Code, sent in responses to HEAD. */
    char minio_error_code[PROBE_REPLY_HEADER_VALUE_BYTES];
    /*
     * X-Amz-Version-Id, set if the bucket keeps old versions. "" if it does not, or if the ID is
     * too long.
     */
    char version_id[PROBE_REPLY_VERSION_ID_BYTES];
    /* All WWW-Authenticate values, joined by commas. A value that does not fit is omitted. */
    char www_authenticate[PROBE_REPLY_AUTH_HEADER_BYTES];
    bool has_expected_header; /* The header named in `expected_header` is present. */
    /* The expected header is present and has the expected value, if one is specified. */
    bool expected_header_matches;
    size_t header_bytes;
    size_t body_bytes; /* Body bytes received so far. */
    size_t body_prefix_bytes;
    size_t body_buffer_used_bytes;
    /* probe_reply_clear() preserves the members from here on. */
    char body_prefix[PROBE_REPLY_BODY_PREFIX_BYTES]; /* Start of the body; not NUL-terminated. */
    /* The caller sets the following members before the first response. */
    const char *expected_header; /* "Name" or "Name: value"; NULL if no header is expected. */
    /*
     * Buffer for a body that is parsed or searched, larger than `body_prefix`; NULL if not needed.
     */
    char *body_buffer;
    size_t body_buffer_capacity_bytes;
    /* Receives the Location header, or "" if that does not fit; NULL if not needed. */
    char *location;
    size_t location_capacity_bytes;
};

void probe_reply_clear(struct probe_reply *reply);

/*
 * Parses one header line, with or without its line ending. Returns false if the headers are too
 * long.
 */
bool probe_reply_add_header(struct probe_reply *reply, const char *line, size_t bytes);

/* Consumes a chunk of the body. Returns false if reading should stop. */
bool probe_reply_add_body(struct probe_reply *reply, const char *chunk, size_t bytes);

/*
 * Copies the first registry API error code in the body, as in
 * {"errors":[{"code":"NAME_UNKNOWN",...}]}, to `ret_code`. Returns false and "" if there is none.
 * Source: the distribution specification, "Error Codes".
 */
bool probe_reply_get_registry_error(const struct probe_reply *reply,
                                    char ret_code[PROBE_REPLY_HEADER_VALUE_BYTES]);

/*
 * Copies the content of the first <Code> element of an S3 error body. Returns false and "" if there
 * is none.
 */
bool probe_reply_get_s3_error(const struct probe_reply *reply,
                              char ret_code[PROBE_REPLY_HEADER_VALUE_BYTES]);

/* Returns true if the body did not fit into `body_buffer`. */
bool probe_reply_is_body_truncated(const struct probe_reply *reply);

/* Returns true if the body starts with `text`. */
bool probe_reply_body_starts_with(const struct probe_reply *reply, const char *text);

#endif
