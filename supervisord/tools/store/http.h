/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http - sends one S3 request and stores the response.
 *
 * Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_STORE_HTTP_H
#define SUPERVISORD_STORE_HTTP_H

#include "base/net/curl_options.h"
#include "base/net/s3.h"
#include "base/net/s3_response.h"
#include "supervisord/tools/store/page.h"

/* An S3 response. Members for absent headers are "" or 0. */
struct store_http_response {
    CURLcode curl_result;
    /* libcurl sends a request again if a reused connection breaks before the response. */
    unsigned send_count;
    long status; /* HTTP status code; 0 if no complete response was received. */
    char *body;  /* NUL-terminated. */
    size_t body_bytes;
    enum s3_response_limit limit;
    char etag[STORE_HEADER_VALUE_BYTES];
    char version_id[STORE_HEADER_VALUE_BYTES];
    char server_header[STORE_HEADER_VALUE_BYTES];
    bool has_minio_error_header;
    bool is_delete_marker;
    int64_t date_header_s, last_modified_s;
    bool is_slow;       /* The request had `extra_timeout_ns`. */
    int progress_error; /* The error with which on_progress() has aborted the request. */
    char *buffer;       /* See struct store_http_request. */
    size_t buffer_bytes, buffered_bytes;
};

/*
 * An HTTP client that reuses its connection. To initialize it, zero it and set `store` and
 * `config`.
 */
struct store_http_client {
    struct store *store;
    const struct s3_config *config;
    CURL *curl;
    struct curl_slist *headers;
    struct store_http_response response;
    struct monotime first_failure_at; /* Of the current request. */
    /* store_http_may_still_execute() held for an attempt of the last store_http_perform(). */
    bool has_pending_attempt;
};

enum store_http_listing_kind {
    STORE_HTTP_NO_LISTING,
    STORE_HTTP_LIST_OBJECTS,
    STORE_HTTP_LIST_VERSIONS
};

struct store_http_request {
    const char *method; /* HTTP method; NULL means GET. */
    /*
     * Object key or listing prefix, relative to `store->prefix`. NULL addresses the bucket itself.
     */
    const char *key;
    struct s3_parameter query_parameter;
    struct s3_parameter more_parameters[3]; /* Only with STORE_HTTP_NO_LISTING. */
    enum store_http_listing_kind listing_kind;
    bool is_non_recursive;
    const struct store_page_cursor
        *cursor; /* Where a listing continues; NULL for the first page. */
    const char *extra_header;
    const char *copy_source; /* See struct s3_request. */
    /*
     * For requests that keep the storage busy. on_progress() is called meanwhile, and status 200
     * counts as a failure unless the body has an ETag, because S3 sends the status first.
     */
    int64_t extra_timeout_ns;
    const char *body; /* Must stay valid until the response has arrived. */
    /* The storage must reject this request if it arrives after `store->storage_deadline_ns`. */
    bool expires_at_storage_deadline;
    bool is_unsigned, is_single_attempt;
    char *buffer;      /* If set, it receives the body of a successful response. */
    size_t data_bytes; /* The size of `buffer`, or of a binary `body`. */
};

/*
 * Prepares the libcurl handle for a request. The caller runs the transfer and then calls
 * store_http_finish().
 */
int store_http_prepare(struct store_http_client *http, const struct store_http_request *request);
void store_http_finish(struct store_http_client *http, CURLcode code);

/*
 * Returns true if the storage may yet execute the last request, or execute it again. That is so for
 * each transmission without a response, and after a 5xx from a gateway or from a storage whose failed
 * writes persist.
 */
bool store_http_may_still_execute(const struct store_http_client *http);

/*
 * Returns the time at which to repeat the last request, or MONOTIME_NEVER if its result is final.
 * No retry starts after `store->deadline`, nor after `give_up_at` unless the policy tolerates outages.
 */
struct monotime store_http_get_retry_time(struct store_http_client *http, unsigned attempt_count,
                                          struct monotime give_up_at);

/*
 * Sends a request and retries transient errors. Returns 0 if a final response arrived, even one
 * with an error status.
 */
int store_http_perform(struct store_http_client *http, const struct store_http_request *request);

/*
 * Writes an object. `condition` is a header such as If-Match, or NULL. Returns -EBUSY if the
 * condition fails.
 */
int store_http_put(struct store_http_client *http, const char *key, const char *content,
                   const char *condition);

/*
 * Deletes an object, or only one version if `version_id` is set. Meant for best-effort cleanup, so
 * it does not change `store->err`.
 */
bool store_http_try_delete(struct store_http_client *http, const char *key, const char *version_id);

/* True if the response is the S3 error NoSuchKey. */
bool store_http_is_not_found(const struct store_http_client *http);

/*
 * Sets the error message "KEY cannot be ACTION: REASON" for a failed request, where `action` is a
 * word such as "read". Returns a negative errno: -ENOSPC for full drives, -EDQUOT for a quota and
 * -EAGAIN for throttling.
 */
int store_http_set_error(const struct store_http_client *http, const char *key, const char *action);

void store_http_fini(struct store_http_client *http);

#endif
