/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_store - a registry's storage, bucket or folder, as the collector uses it.
 *
 * Keys are relative to docker/registry/v2/. Requests are queued, and gc_store_run() does them in
 * any order; its handlers may queue more. The first failure ends the run, so a run that returns 0
 * has seen every list to its end. Functions wait, and return 0 or a negative errno with a sentence
 * in `err`.
 */
#ifndef SUPERVISORD_GC_GC_STORE_H
#define SUPERVISORD_GC_GC_STORE_H

#include "base/err.h"
#include "base/monotime.h"
#include "supervisord/gc/gc_key.h"

#define GC_STORE_LOCK          "regha/gc-lock"
#define GC_STORE_BODY_BYTES    ((size_t)64 * 1024 * 1024)
#define GC_STORE_VERSION_BYTES 128

enum gc_store_verb {
    GC_STORE_LIST,    /* all objects whose key begins so */
    GC_STORE_FOLDERS, /* only the next level; keys of folders end with a slash */
    GC_STORE_READ,
    GC_STORE_DELETE,
};

struct gc_store_request {
    struct gc_store_request *next;
    enum gc_store_verb verb;
    void *about; /* the caller's */
    char key[];
};

struct gc_store_entry {
    const char *key;
    uint64_t size_bytes;
    int64_t written_ns;                   /* by the store's clock */
    char version[GC_STORE_VERSION_BYTES]; /* with the time it tells one content from another */
};

struct gc_store_handlers {
    void *owner;
    int (*listed)(void *owner, const struct gc_store_request *request,
                  const struct gc_store_entry *entry);
    /* `bytes` NULL: the store says that there is no such object. */
    int (*read)(void *owner, const struct gc_store_request *request, const char *bytes,
                size_t length_bytes);
};

struct gc_store;

struct gc_store_driver {
    int (*run)(struct gc_store *store, const struct gc_store_handlers *handlers);
    int (*write)(struct gc_store *store, const char *key, const char *text);
    /* Take the lock for `life_ns`, and prove that it would keep another collector out. */
    int (*lock)(struct gc_store *store, const char *holder, int64_t life_ns);
    int (*renew)(struct gc_store *store); /* notes the time that the store tells */
    /* The store's clock, rather too early than too late; notes it, too. */
    int (*clock)(struct gc_store *store, int64_t *ret_ns);
    void (*close)(struct gc_store *store); /* unlocks and frees */
};

struct gc_store {
    const struct gc_store_driver *driver;
    struct err *err;
    struct gc_store_request *queue;
    struct monotime deadline; /* no request begins or goes on after it: -ETIME */
    int64_t told_ns;          /* the latest time that an answer of the store had */
    int64_t told_deadline_ns; /* no request begins once it has told a later one: -ESTALE; 0: none */
    uint32_t rate;            /* requests a second; 0: no limit */
    struct monotime next_request;
    uint64_t requests;
    unsigned unanswered; /* requests to delete that the store may still carry out */
    bool is_versioned;
    int (*pulse)(void *owner); /* called often during a run, which it may end */
    void *owner;
};

__attribute__((format(printf, 4, 5))) int
gc_store_add(struct gc_store *store, enum gc_store_verb verb, void *about, const char *format, ...);

/* The queue is empty afterwards. Requests to delete need no handlers. */
int gc_store_run(struct gc_store *store, const struct gc_store_handlers *handlers);

void gc_store_close(struct gc_store *store); /* NULL is fine */

/* Fails if `told_deadline_ns` has passed. */
int gc_store_check_told(const struct gc_store *store);

/* For drivers: the time of an answer, by the store's clock. */
void gc_store_note_told(struct gc_store *store, int64_t told_ns);

/* For drivers: the next request, to be freed; NULL: none. */
struct gc_store_request *gc_store_take(struct gc_store *store);

/* For drivers, before each request of a run: waits as the rate demands, and says if it may begin. */
int gc_store_admit(struct gc_store *store);

void gc_store_wait(struct monotime until);

#endif
