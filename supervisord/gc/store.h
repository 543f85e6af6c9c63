/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store - the interface to a registry's storage, which is a bucket or a directory.
 *
 * Keys are relative to docker/registry/v2/. Requests are queued, and gc_store_run() executes them in
 * any order. Its handlers may queue more. The first error ends the call, so a result of 0 means that
 * every listing was read to its end. Functions block, and return 0 or a negative errno with a
 * message in `err`.
 */
#ifndef SUPERVISORD_GC_STORE_H
#define SUPERVISORD_GC_STORE_H

#include "base/err.h"
#include "base/monotime.h"
#include "supervisord/gc/key.h"

#define GC_STORE_LOCK_KEY   "regha/gc-lock"
#define GC_STORE_BODY_BYTES ((size_t)64 * 1024 * 1024)
#define GC_STORE_PEEK_BYTES 64
#define GC_STORE_ID_BYTES   128 /* an ETag or a version ID */

enum gc_store_verb {
    GC_STORE_LIST,          /* all current objects below a directory */
    GC_STORE_LIST_VERSIONS, /* also old versions and delete markers; only with `lists_versions` */
    GC_STORE_LIST_LEVEL, /* one level, with versions if `lists_versions`; directories end in "/" */
    GC_STORE_FIND, /* lists the object or delete marker with exactly this key; only if `is_minio` */
    GC_STORE_READ,
    GC_STORE_PEEK, /* read at least the first GC_STORE_PEEK_BYTES of an object */
    GC_STORE_DELETE,
};

struct gc_store_request {
    struct gc_store_request *next;
    enum gc_store_verb verb;
    void *context; /* for the handlers */
    char key[];
};

/* Listings of versions fill in only `key`, `version_id` and `is_latest`. */
struct gc_store_entry {
    const char *key;
    uint64_t size_bytes;
    int64_t written_ns;           /* in store time */
    char etag[GC_STORE_ID_BYTES]; /* together with the time, it identifies one write */
    char version_id[GC_STORE_ID_BYTES];
    bool is_latest;
    bool is_special; /* neither a regular file nor a directory */
};

struct gc_store_handlers {
    void *owner;
    int (*on_entry)(void *owner, const struct gc_store_request *request,
                    const struct gc_store_entry *entry);
    /* `bytes` is NULL if the store reports that the object does not exist. */
    int (*on_read)(void *owner, const struct gc_store_request *request, const char *bytes,
                   size_t length);
    /* Called after a listing that showed nothing below its directory, if the store `may_hide`. */
    int (*on_empty_listing)(void *owner, const struct gc_store_request *request);
};

struct gc_store;

struct gc_store_driver {
    /* Determines the properties in struct gc_store, and writes nothing. */
    int (*inspect)(struct gc_store *store);
    int (*run)(struct gc_store *store, const struct gc_store_handlers *handlers);
    int (*write)(struct gc_store *store, const char *key, const char *content);
    /* Takes the lock for `lifetime_ns`, and verifies that it would exclude another collector. */
    int (*acquire_lock)(struct gc_store *store, const char *holder, int64_t lifetime_ns);
    int (*renew_lock)(struct gc_store *store); /* updates `time_ns` */
    /* Fails unless listings show a write that has just completed. */
    int (*check_listing)(struct gc_store *store);
    /* Reads the store's clock, rounded down, and updates `time_ns`. */
    int (*read_clock)(struct gc_store *store, int64_t *ret_ns);
    void (*close)(struct gc_store *store); /* unlocks and frees */
};

struct gc_store {
    const struct gc_store_driver *driver;
    struct err *err;
    struct gc_store_request *queue;
    struct monotime deadline; /* requests fail with -ETIME after it */
    int64_t time_ns;          /* store time: the latest timestamp in a response */
    int64_t time_limit_ns;    /* requests fail with -ESTALE once `time_ns` is later; 0: no limit */
    uint32_t rate_limit;      /* requests per second; 0: no limit */
    struct monotime next_request_at;
    uint64_t request_count;
    unsigned unanswered_deletes;     /* delete requests that the store may still execute */
    int (*on_progress)(void *owner); /* called often during long operations; an error ends them */
    void *owner;

    const char *bucket, *prefix;  /* of an S3 store, for messages */
    bool has_consistent_listings; /* listings are known to show every completed write */
    bool
        may_hide_directories; /* an object named like a directory may hide that directory from listings */
    bool must_list_versions; /* so may a delete marker, which only listings of versions show */
    bool is_minio;
    bool is_versioned;
};

__attribute__((format(printf, 4, 5))) int gc_store_enqueue(struct gc_store *store,
                                                           enum gc_store_verb verb, void *context,
                                                           const char *format, ...);

/* Queues a request for the data of the blob with this ALGORITHM:HEX. */
int gc_store_enqueue_blob(struct gc_store *store, enum gc_store_verb verb, void *context,
                          const char *digest);

/* Leaves the queue empty. Delete requests need no handlers. */
int gc_store_run(struct gc_store *store, const struct gc_store_handlers *handlers);

void gc_store_close(struct gc_store *store); /* accepts NULL */

/* Fails if the store time has passed `time_limit_ns`. */
int gc_store_check_time(const struct gc_store *store);

/* For drivers: records the timestamp of a response. */
void gc_store_record_time(struct gc_store *store, int64_t time_ns);

/* For drivers: dequeues a request, which the caller frees. NULL: the queue is empty. */
struct gc_store_request *gc_store_dequeue(struct gc_store *store);

/* For drivers, before each queued request: applies the rate limit and checks the deadlines. */
int gc_store_begin_request(struct gc_store *store);

void gc_store_sleep_until(struct monotime until);

#endif
