/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store - the interface to a registry's storage or a backup, in an S3 bucket or a directory.
 *
 * Object keys are relative to docker/registry/v2/. Requests are queued, and store_run_requests()
 * executes them in any order. Its handlers may queue more. The first error ends the call, so a
 * result of 0 means that each listing has reported, in any order, every object that existed
 * throughout the call; walk.h has the limits for MinIO. Functions block, and return 0 or a negative
 * errno with a message in `err`.
 */
#ifndef SUPERVISORD_STORE_STORE_H
#define SUPERVISORD_STORE_STORE_H

#include <stdio.h>

#include "base/err.h"
#include "base/monotime.h"
#include "base/store_kind.h"
#include "supervisord/tools/store/key.h"

#define STORE_LOCK_KEY           "regha/gc-lock"
#define STORE_OBJECT_BYTES_MAX   ((size_t)64 * 1024 * 1024)
#define STORE_PARTIAL_READ_BYTES 64
#define STORE_CHUNK_BYTES        ((size_t)1024 * 1024)
/* The registry uploads parts of this size, so a range of it covers whole blocks of the store. */
#define STORE_PART_BYTES         ((size_t)10 * 1024 * 1024)
#define STORE_PART_BYTES_MAX     (8 * STORE_PART_BYTES)
#define STORE_UPLOAD_ID_BYTES    1024
#define STORE_UPLOAD_SUFFIX      ".new" /* Of an unfinished upload in a directory. */
#define STORE_HEADER_VALUE_BYTES 128    /* Buffer size for an ETag or an S3 version ID. */

enum store_operation {
    STORE_LIST_RECURSIVE, /* List all current objects below a directory. */
    /*
     * Like STORE_LIST_RECURSIVE, but includes old versions and delete markers. Only used if
     * `must_list_versions` is set.
     */
    STORE_LIST_VERSIONS,
    /*
     * List one directory level, with versions if `must_list_versions`. Subdirectories end in "/".
     */
    STORE_LIST_ONE_LEVEL,
    STORE_LIST_PAGE, /* One request of a listing on MinIO. Only walk.c queues it. */
    /* Look up the object or delete marker that has exactly this key. Only supported by MinIO. */
    STORE_LOOKUP_EXACT_KEY,
    STORE_READ,
    STORE_READ_FIRST_BYTES, /* Read at least the first STORE_PARTIAL_READ_BYTES of an object. */
    STORE_READ_CHUNK,       /* Read up to STORE_CHUNK_BYTES, starting at `offset`. */
    STORE_DELETE,
    STORE_WRITE,
    STORE_READ_RANGE, /* Read up to `length` bytes at `offset` into `buffer`. */
    STORE_WRITE_PART, /* Write at `offset` of the upload that is the request's `context`. */
};

/* A part of an object, and its place in memory. */
struct store_range {
    uint64_t offset;
    size_t length;
    char *buffer;
};

/* An object that is written in parts. It is invisible until it is completed. */
struct store_upload {
    char key[STORE_KEY_BYTES];
    int fd; /* Only in a directory; the other members only in a bucket. */
    char id[STORE_UPLOAD_ID_BYTES];
    int64_t begun_s;        /* By the storage's clock. */
    bool may_be_completing; /* The storage has neither confirmed nor refused the completion. */
    size_t part_count, part_bytes;
    char etags[][STORE_HEADER_VALUE_BYTES];
};

struct store_request {
    struct store_request *next;
    enum store_operation verb;
    void *context; /* User data for the handlers. */
    uint64_t offset;
    const char *content; /* Of a write. */
    char *buffer;
    size_t length; /* Of `content` or `buffer`. */
    char key[];
};

/* One entry of a listing. A delete marker has no size, time or ETag. */
struct store_listing_entry {
    const char *key;
    uint64_t size_bytes;
    int64_t written_ns; /* Last modification, by the storage's clock. */
    /* A file's ctime, which a restore cannot preserve as it can `written_ns`; 0 in a bucket. */
    int64_t changed_ns;
    /* Together with `written_ns`, identifies one write of the object. */
    char etag[STORE_HEADER_VALUE_BYTES];
    char version_id[STORE_HEADER_VALUE_BYTES];
    const char *upload_id; /* Only in a listing of multipart uploads. */
    bool is_latest_version;
    bool is_delete_marker;
    bool is_archived; /* In this storage class, an object cannot be read until it is retrieved. */
    /* Recursive listings of a file system also report directories that start with an underscore. */
    bool is_directory;
    bool is_special_file; /* Neither a regular file nor a directory. */
};

enum store_failure_kind {
    STORE_FAILURE_OTHER, /* No sign of damage, such as status 403 or 503, or no connection. */
    STORE_FAILURE_DATA,  /* The store cannot deliver the data: EIO, status 500 or a short body. */
    STORE_FAILURE_TIMEOUT,
};

struct store_read_failure {
    enum store_failure_kind kind;
    char reason[64];
    bool is_denied;    /* Status 403 or EACCES. */
    uint64_t offset;   /* Of a blob's chunk. Set by gc_checksum_read_blobs(). */
    bool is_permanent; /* Set by gc_unreadable_confirm(). */
};

struct store_handlers {
    void *owner;
    int (*on_entry)(void *owner, const struct store_request *request,
                    const struct store_listing_entry *entry);
    /* Called with the content of an object. `bytes` is NULL if the object does not exist. */
    int (*on_read)(void *owner, const struct store_request *request, const char *bytes,
                   size_t length);
    /* Optional: called if a listing returns no entries, but only if `may_hide_directories` is set. */
    int (*on_empty_listing)(void *owner, const struct store_request *request);
    /* Optional: called if an object cannot be read. Without it, the error ends all requests. */
    int (*on_read_error)(void *owner, const struct store_request *request,
                         const struct store_read_failure *failure);
    bool is_single_attempt; /* Failed requests are not retried. */
};

/* What the caller allows. All zero is right for a registry's storage. */
struct store_policy {
    /*
     * Unless it is 0, a request to a bucket is repeated for this long, also after a timeout. A failed read
     * then counts as damage only if the bucket answers other requests.
     */
    int64_t tolerated_outage_ns;
    bool has_no_pushes;      /* No registry writes to this store. */
    bool allows_replication; /* No registry writes to a replica of the bucket. */
    bool allows_unlocked_writes;
    /* An unreadable object or a symbolic link is an error, because no image may be left out. */
    bool requires_all_objects;
    bool avoids_conditional_writes; /* A bucket's lock is always that of listing_lock.h. */
    const char *read_only_message; /* Optional: the error if a directory's lock fails with EROFS. */
};

enum store_availability {
    STORE_AVAILABLE,
    STORE_FAILING,
    STORE_UNAVAILABLE, /* The tolerated outage has passed, so the cleanup does not wait again. */
};

struct store;

struct store_driver {
    /*
     * Detects the storage's properties and sets the flags in struct store. Writes nothing to the
     * storage.
     */
    int (*detect_properties)(struct store *store);
    int (*run_requests)(struct store *store, const struct store_handlers *handlers);
    int (*write_object)(struct store *store, const char *key, const char *content);
    /*
     * Acquires the gc lock for `lifetime_ns`, and verifies that the lock would exclude another
     * regha-gc.
     */
    int (*acquire_lock)(struct store *store, const char *holder, int64_t lifetime_ns);
    /*
     * Renews the gc lock, or acquires it if the storage had no space for it, and updates
     * `storage_time_ns`. Both functions report a lack of space only if nobody else has the lock.
     */
    int (*renew_lock)(struct store *store);
    /* Fails unless listings immediately show a new object, if the storage has space for one. */
    int (*check_listing_consistency)(struct store *store);
    /* Reads the storage's clock, rounded down, and updates `storage_time_ns`. */
    int (*read_clock)(struct store *store, int64_t *ret_ns);
    void (*close)(struct store *store); /* Releases the gc lock and frees the driver. */
    /*
     * Removes `directory` and its subdirectories as far as they are empty, and optionally its empty
     * parents. NULL if the storage has no directories.
     */
    void (*prune)(struct store *store, const char *directory, bool include_parents);
    int (*copy)(struct store *store, const char *source_key, const char *target_key,
                uint64_t size_bytes);
    int (*purge_versions)(struct store *store, const char *prefix); /* NULL for a directory. */
    int (*begin_upload)(struct store *store, struct store_upload *upload);
    int (*complete_upload)(struct store *store, struct store_upload *upload);
    void (*abort_upload)(struct store *store, struct store_upload *upload);
    int (*flush)(struct store *store); /* Makes all writes and deletions so far durable. */
};

struct store {
    const struct store_driver *driver;
    struct store_policy policy; /* The caller sets it before the first request. */
    struct err *err;
    struct store_request *queue;
    struct monotime deadline; /* Requests fail with -ETIME after this time. */
    int64_t storage_time_ns;  /* The storage's clock: the latest timestamp seen in a response. */
    /*
     * Deadline on the storage's clock: requests fail with -ESTALE once `storage_time_ns` is past
     * it. 0 means no deadline.
     */
    int64_t storage_deadline_ns;
    int64_t settle_ns; /* How long a bucket may take to execute a request that got no response. */
    uint32_t max_requests_per_s; /* Maximum requests per second; 0 means no limit. */
    struct monotime next_request_at;
    uint64_t request_count;
    enum store_availability availability;
    /* The end of a long block in on_progress(). Transfers that it has broken start again. */
    struct monotime resumed_at;
    bool has_read_object, has_read_error;
    unsigned outage_score; /* Grows with failed reads, and returns to 0 after a successful one. */
    /* Delete requests without a final response, which the storage may still execute. */
    unsigned unanswered_delete_count;
    /* The storage had no space for an empty object, so listings are untested and bypass caches. */
    bool refuses_new_objects;
    /* Called often during long operations; an error aborts the operation. */
    int (*on_progress)(void *owner);
    void *owner;

    const char *bucket, *prefix; /* S3 only: bucket name and the prefix of all object keys. */
    const char *route;           /* For errors: the settings that divert the requests, or NULL. */
    const struct store_kind_info *kind; /* Set by detect_properties(). */
    /*
     * The storage may omit a directory's content from listings if an object has the directory's
     * path as its key.
     */
    bool may_hide_directories;
    /*
     * Object versions must be listed too. A delete marker with a directory's path as its key can
     * hide that directory, and only version listings show delete markers.
     */
    bool must_list_versions;
    bool is_minio;
    bool is_versioned;
};

__attribute__((format(printf, 4, 5))) int store_enqueue(struct store *store,
                                                        enum store_operation verb, void *context,
                                                        const char *format, ...);

/* Queues a request for the data file of the blob with this digest ("ALGORITHM:HEX"). */
int store_enqueue_blob_request(struct store *store, enum store_operation verb, void *context,
                               const char *digest);

int store_enqueue_chunk_read(struct store *store, void *context, const char *digest,
                             uint64_t offset);

/* Queues an atomic write. `content` must stay valid until store_run_requests() has returned. */
int store_enqueue_write(struct store *store, const char *key, const char *content);

/* Queues a read or a write of binary data. The buffer must stay valid as `content` does. */
int store_enqueue_range(struct store *store, enum store_operation verb, void *context,
                        const char *key, struct store_range range);

/* Returns the size of the parts in which an object must be uploaded. */
size_t store_get_part_bytes(uint64_t size_bytes);

int store_begin_upload(struct store *store, const char *key, uint64_t size_bytes,
                       struct store_upload **ret_upload);

/* Both free the upload. The second accepts NULL, and does not change `store->err`. */
int store_complete_upload(struct store *store, struct store_upload *upload);
void store_abort_upload(struct store *store, struct store_upload *upload);

/*
 * Copies an object within the store and replaces the target. It calls on_progress() meanwhile.
 * Returns -ENOENT if the source does not exist, and -ENOSPC or -EDQUOT if the copy does not fit.
 */
int store_copy(struct store *store, const char *source_key, const char *target_key,
               uint64_t size_bytes);

/* In a versioned bucket, removes the old versions and delete markers below a prefix in regha/. */
int store_purge_versions(struct store *store, const char *prefix);

/*
 * Executes all queued requests. The queue is empty afterwards, even on failure. `handlers` may be
 * NULL if there are only deletions. If a write to a tag had to be repeated, the call succeeds only
 * once its first transmission can no longer take effect.
 * Delete the registry's keys with gc_lease_run_deletions().
 */
int store_run_requests(struct store *store, const struct store_handlers *handlers);

/* Like store_run_requests(), after queuing one more request, which has no context. */
int store_run_request(struct store *store, enum store_operation verb, const char *key,
                      const struct store_handlers *handlers);

typedef int (*store_parser)(void *owner, const char *bytes, size_t length);

/* Passes the object's content to `parse`, unless the object does not exist. */
int store_read_file(struct store *store, const char *key, store_parser parse, void *owner);

/* Replaces one of regha's own objects by what `print` writes. */
int store_write_file(struct store *store, const char *key,
                     void (*print)(const void *owner, FILE *out), const void *owner);

bool store_is_out_of_space(int error); /* True for -ENOSPC and -EDQUOT. */

void store_discard_queue(struct store *store);

void store_close(struct store *store); /* Closes the storage driver. `store` may be NULL. */

/* Fails if the storage's clock has passed `storage_deadline_ns`. */
int store_check_storage_deadline(const struct store *store);

/* For drivers: advances `storage_time_ns` to the timestamp of a response. */
void store_record_storage_time(struct store *store, int64_t time_ns);

/* For drivers: passes an object's content to on_read(). */
int store_handle_read(struct store *store, const struct store_handlers *handlers,
                      const struct store_request *request, const char *bytes, size_t length);

/* For drivers: calls on_empty_listing() if an object could hide the directory. */
int store_handle_empty_listing(const struct store *store, const struct store_handlers *handlers,
                               const struct store_request *request);

/* For drivers: passes the failed read to on_read_error(), or returns `error` to end all requests. */
int store_handle_read_error(struct store *store, const struct store_handlers *handlers,
                            const struct store_request *request,
                            const struct store_read_failure *failure, int error);

/* For drivers: returns how many bytes a partial read requests, or 0 for any other request. */
size_t store_get_range_length(const struct store_request *request);

/* For drivers: dequeues a request, which the caller frees. Returns NULL if the queue is empty. */
struct store_request *store_dequeue(struct store *store);

/* Applies the rate limit, calls on_progress() and checks the deadlines. */
int store_wait_for_turn(struct store *store);

/* Drivers call this before each queued request. It waits for the request's turn and counts it. */
int store_begin_request(struct store *store);

void store_sleep_until(struct monotime until);

#endif
