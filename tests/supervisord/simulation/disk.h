/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk - a machine's file system, in memory.
 *
 * Like ext4, it commits the changes of directories in order, at the latest in any fsync(). A power
 * failure may lose what is not committed, and the data of each file that was not synced. /run is
 * empty after it. Nothing is freed, because each seed runs in a process of its own.
 */
#ifndef TESTS_SIMULATION_DISK_H
#define TESTS_SIMULATION_DISK_H

#include <sys/types.h>

#define SIM_DISK_ENTRIES_MAX 1024

struct sim_inode {
    struct sim_inode *parent; /* Of a directory. */
    mode_t mode;
    uid_t owner;
    gid_t group;
    bool is_in_memory; /* It is /run or below it. */
    char *bytes;       /* Followed by a NUL. */
    size_t length, synced_length;
    const void *lock_holder;
};

struct sim_entry {
    struct sim_inode *dir, *inode;
    const char *name;
};

struct sim_tree {
    struct sim_inode *root;
    size_t count;
    struct sim_entry entries[SIM_DISK_ENTRIES_MAX];
};

struct sim_disk {
    struct sim_tree live, durable;
    unsigned commit_count;
    bool is_full, is_slow;
};

struct sim_disk *sim_disk_new(void);
void sim_disk_wipe(struct sim_disk *disk); /* Leaves the directories that the package creates. */
void sim_disk_commit(struct sim_disk *disk);
void sim_disk_lose_power(struct sim_disk *disk);

/* A snapshot holds what a power failure would leave. */
struct sim_tree *sim_disk_take_snapshot(const struct sim_disk *disk);
void sim_disk_restore(struct sim_disk *disk, const struct sim_tree *snapshot);

/*
 * Resolves `path` from `start`, which is ignored for an absolute path. The result's `inode` is NULL
 * if the last component is missing, and its `dir` too if an earlier one is.
 */
struct sim_entry sim_disk_resolve(const struct sim_tree *tree, struct sim_inode *start,
                                  const char *path);

/* These change the live tree at a place from sim_disk_resolve(). */
struct sim_inode *sim_disk_create(struct sim_disk *disk, const struct sim_entry *place,
                                  mode_t mode);
void sim_disk_link(struct sim_disk *disk, const struct sim_entry *place, struct sim_inode *inode);
void sim_disk_unlink(struct sim_disk *disk, const struct sim_entry *place);

void sim_disk_append(struct sim_inode *inode, const void *bytes, size_t length);
bool sim_disk_is_synced(const struct sim_inode *inode); /* False for NULL. */

const struct sim_inode *sim_disk_find(const struct sim_tree *tree, const char *path);
const char *sim_disk_read(const struct sim_disk *disk, const char *path); /* "" if it is missing. */

/* Replaces a file at once, even on a full disk. */
void sim_disk_write(struct sim_disk *disk, const char *path, const char *text, mode_t mode);

#endif
