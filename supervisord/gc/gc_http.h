/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_http - one signed request to a bucket, and its answer.
 */
#ifndef SUPERVISORD_GC_GC_HTTP_H
#define SUPERVISORD_GC_GC_HTTP_H

#include "base/curl_options.h"
#include "base/s3.h"
#include "supervisord/gc/gc_store.h"

#define GC_HTTP_TRIES     4
#define GC_HTTP_QUERY_MAX (S3_QUERY_MAX - 4) /* a listing adds four parameters */

/* Keeps its connection from one request to the next. All zero at first. */
struct gc_http {
    CURL *easy;
    struct curl_slist *headers;
    CURLcode code;
    long status; /* 0: no whole answer */
    char *body;  /* ends with NUL */
    size_t body_bytes;
    char etag[GC_STORE_VERSION_BYTES];
    int64_t date_s, modified_s; /* 0 or less: not said */
};

/* Texts may be NULL. */
struct gc_http_request {
    const char *method;
    const char *key; /* below the registry's prefix: an object, or what to list; NULL: the bucket */
    struct s3_parameter query[GC_HTTP_QUERY_MAX];
    bool is_list, is_one_level;
    const char *token;     /* of a list's next page */
    const char *condition; /* a header */
    const char *body;      /* lives until the answer */
    struct monotime deadline;
    /* By the store's clock: its latest known time, and when a DELETE becomes unsafe (0: never). */
    int64_t store_time_ns, store_deadline_ns;
};

/* The beginning of all keys of the registry: "ROOT/docker/registry/v2/". False: it is too long. */
bool gc_http_prefix(const struct s3_config *config, char ret_prefix[GC_KEY_BYTES]);

/* Make `easy` ready to be performed; gc_http_finish() follows that. */
int gc_http_prepare(struct gc_http *http, const struct s3_config *config,
                    const struct gc_http_request *request, struct err *err);
void gc_http_finish(struct gc_http *http, CURLcode code);

bool gc_http_is_missing(const struct gc_http *http); /* the store itself says: no such key */
bool gc_http_is_full(const struct gc_http *http);    /* its drives, or a quota */
bool gc_http_may_pass(const struct gc_http *http);   /* a failure that is worth another try */

/* Returns a negative errno, and says why `key` could not be `done`: "read". */
int gc_http_explain(const struct gc_http *http, const char *key, const char *done, struct err *err);

void gc_http_fini(struct gc_http *http);

#endif
