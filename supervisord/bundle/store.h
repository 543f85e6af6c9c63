/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store - saves a registry's configuration bundles, and this node's last vote on them, to disk.
 *
 * Each registry has a directory, /var/lib/regha/bundles/NAME. It holds the bundles, named by their
 * digests, and a state file that ends with its own digest. A file with a wrong digest is ignored. A
 * child process does the writing, because the disk may be slow.
 */
#ifndef SUPERVISORD_BUNDLE_STORE_H
#define SUPERVISORD_BUNDLE_STORE_H

#include "base/err.h"
#include "base/os/child_job.h"
#include "supervisord/bundle/buffer.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/world/world.h"

#define BUNDLE_STORE_PATH_BYTES 256

struct bundle_store_state {
    /*
     * This node's votes and current bundle. The fields files_digest, binary_digest and is_reachable
     * are not saved.
     */
    struct bundle_consensus_node_report own_report;
    uint8_t
        history_count; /* Newest first. Their files stay, because the fallback copy names one. */
    struct world_bundle_history_entry history[WORLD_BUNDLE_HISTORY_MAX];
};

/*
 * Makes the state file durable. Call it after reading the file and before relying on it, because a
 * killed process may have replaced it without syncing the directory.
 */
void bundle_store_sync(const char *dir);

/*
 * Reads the saved state. Returns 0, or -ENOENT if no state was ever written. Any other negative
 * errno means that the state file is unusable and the last vote is unknown. In that case `err` is
 * set, and `ret_state` is the fallback copy or empty.
 */
int bundle_store_read_state(const char *dir, struct bundle_store_state *ret_state, struct err *err);

/* Returns the bundle, or NULL with `err` set if it is missing or damaged. */
struct bundle_buffer *bundle_store_read_bundle(const char *dir, const char *digest,
                                               struct err *err);

/* The state to save, and the bundles that may not be on disk yet. */
struct bundle_store_write_job {
    char dir[BUNDLE_STORE_PATH_BYTES];
    struct bundle_store_state state;
    const struct bundle_buffer *bundles[2]; /* Bundles to write; unused entries are NULL. */
};

/*
 * Writes the job's bundles and state to disk synchronously, and removes bundle files that the state
 * does not reference. Returns 0, -EBUSY if another writer has locked the directory, or another
 * negative errno. It does not wait for the lock, because a reload can wait for the write.
 */
int bundle_store_write(const struct bundle_store_write_job *job);

/* Runs bundle_store_write() in a child process. `on_done` receives its return value. */
struct bundle_store {
    struct child_job child_job;
    struct bundle_store_write_job job;
    void *owner;
    void (*on_done)(void *owner, int result, struct monotime now);
};

void bundle_store_init(struct bundle_store *store, struct loop *loop, void *owner);
/*
 * Starts writing `store->job` in a child process. The job's bundles may be freed after the call.
 * Only one job may run at a time.
 */
int bundle_store_start_write(struct bundle_store *store, struct monotime now);
void bundle_store_fini(struct bundle_store *store); /* Waits briefly for a running write. */

#endif
