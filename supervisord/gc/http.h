/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * http - one request to the bucket and its response.
 *
 * Functions return 0, or a negative errno with a message in the store's `err`.
 */
#ifndef SUPERVISORD_GC_HTTP_H
#define SUPERVISORD_GC_HTTP_H

#include "base/net/curl_options.h"
#include "base/net/s3.h"
#include "supervisord/gc/page.h"

#define GC_HTTP_ATTEMPTS_MAX 4
#define GC_HTTP_RETRY_NS     (20 * NS_PER_MS) /* multiplied by the number of tries so far */

/* Headers that were not sent are empty or 0. */
struct gc_http_response {
    CURLcode code;
    long status; /* 0: no complete response */
    char *body;  /* NUL-terminated */
    size_t body_bytes;
    char etag[GC_STORE_ID_BYTES];
    char version_id[GC_STORE_ID_BYTES];
    char server[GC_STORE_ID_BYTES];
    bool has_minio_error;
    bool is_delete_marker;
    int64_t date_s, modified_s;
};

/* Reuses its connection. Initialise with zeros, `store` and `config`. */
struct gc_http {
    struct gc_store *store;
    const struct s3_config *config;
    CURL *easy;
    struct curl_slist *headers;
    struct gc_http_response response;
};

enum gc_http_listing { GC_HTTP_NO_LISTING, GC_HTTP_OBJECTS, GC_HTTP_VERSIONS };

struct gc_http_request {
    const char *method; /* NULL: GET */
    const char *key;    /* below the store's prefix: an object, or what to list; NULL: the bucket */
    struct s3_parameter parameter;
    enum gc_http_listing listing;
    bool is_one_level;
    const struct gc_page_cursor *cursor; /* NULL: the first page */
    const char *header;
    const char *body; /* must stay valid until the response */
    bool must_expire; /* unsafe once the store's `time_limit_ns` has passed */
};

/* Prepares `easy` for a transfer, after which the caller calls gc_http_finish(). */
int gc_http_prepare(struct gc_http *http, const struct gc_http_request *request);
void gc_http_finish(struct gc_http *http, CURLcode code);

/* Sends a request, with retries. 0 means a response that another try would not change. */
int gc_http_perform(struct gc_http *http, const struct gc_http_request *request);

/* `condition` is a header or NULL. Returns -EBUSY if it does not hold, -ENOSPC if the store is full. */
int gc_http_put(struct gc_http *http, const char *key, const char *content, const char *condition);

/* Deletes an object or, with `version_id`, one version. For cleanup: leaves the store's `err` alone. */
bool gc_http_try_delete(struct gc_http *http, const char *key, const char *version_id);

bool gc_http_is_missing(const struct gc_http *http);   /* the store itself reports NoSuchKey */
bool gc_http_is_transient(const struct gc_http *http); /* an error that is worth a retry */

/* Returns a negative errno, with the reason why `key` could not be `action`, such as "read". */
int gc_http_set_error(const struct gc_http *http, const char *key, const char *action);

void gc_http_fini(struct gc_http *http);

#endif
