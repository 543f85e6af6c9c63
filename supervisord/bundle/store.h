/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_store - what this node acknowledged and what was current last, on its disk.
 *
 * Each registry has a folder, /var/lib/regha/bundles/NAME: the bundles by their digest, and the
 * state, which ends with a digest of its own. A file without the right digest is not used. A child
 * writes, because a disk may be slow.
 */
#ifndef SUPERVISORD_BUNDLE_STORE_H
#define SUPERVISORD_BUNDLE_STORE_H

#include "base/err.h"
#include "base/os/work.h"
#include "supervisord/bundle/blob.h"
#include "supervisord/policy/bundle_order.h"
#include "supervisord/world/world.h"

#define BUNDLE_STORE_PATH_BYTES 256

struct bundle_store_state {
    struct bundle_order_report own; /* but what a reghad finds out anew: files, binary, is_heard */
    uint8_t history_count;          /* the newest first */
    struct world_bundle_history_entry history[WORLD_BUNDLE_KEPT];
};

/*
 * Returns 0; -ENOENT: nothing was ever written; another negative errno with a sentence: the file is
 * of no use, and `ret_state` is the one before, or none. It is not known then which version was acknowledged.
 */
int bundle_store_read(const char *dir, struct bundle_store_state *ret_state, struct err *err);

/* Returns the bundle, or NULL with a sentence: it is not there, or damaged. */
struct blob *bundle_store_read_bundle(const char *dir, const char *digest, struct err *err);

/* The state that is to be on the disk, and bundles that may not be there yet. */
struct bundle_store_job {
    char dir[BUNDLE_STORE_PATH_BYTES];
    struct bundle_store_state state;
    const struct blob *bundles[2]; /* NULL: none */
};

/* Waits for the disk. Removes bundles that the state does not name. 0 or a negative errno. */
int bundle_store_write(const struct bundle_store_job *job);

/* The same by a child. `done` gets what bundle_store_write() returned. */
struct bundle_store {
    struct work work;
    struct bundle_store_job job;
    void *owner;
    void (*done)(void *owner, int result, struct monotime now);
};

void bundle_store_init(struct bundle_store *store, struct loop *loop, void *owner);
/* Begin `store->job`; its bundles need not stay. Only while nothing is at work. */
int bundle_store_begin(struct bundle_store *store, struct monotime now);
void bundle_store_fini(struct bundle_store *store); /* waits for a child that is at work */

#endif
