/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs - decides whether the options of an NFS mount are safe for a registry's storage.
 *
 * Pure: no I/O, clock or global state. The options are described in nfs(5).
 * tests/lab/storage/nfs_test.py shows their effects on a real server.
 */
#ifndef BASE_NFS_H
#define BASE_NFS_H

#include <stdint.h>

#include "base/os/mountinfo.h"

/* The values are sent between nodes. */
enum nfs_fault {
    /*
     * A node does not find a layer that another node has just created. It also still finds a layer
     * that gc has deleted, and so discards the next upload of that layer.
     */
    NFS_FAULT_CACHED_LOOKUPS = 1 << 0,
    NFS_FAULT_NOCTO = 1 << 1, /* Opening a file or directory does not revalidate it. */
    /* With these two, the lock of gc does not exclude a collector on another node. */
    NFS_FAULT_NOLOCK = 1 << 2,
    NFS_FAULT_LOCAL_LOCK = 1 << 3,
    /* With these two, a write or deletion that has failed can still take effect later. */
    NFS_FAULT_SOFT = 1 << 4,
    NFS_FAULT_SOFTERR = 1 << 5,
    NFS_FAULT_SOFTREVAL = 1 << 6, /* After a timeout, cached lookups are used after all. */
};

/* With one of these faults, a node must not serve clients together with another node. */
#define NFS_FAULTS_STALE_CACHE (NFS_FAULT_CACHED_LOOKUPS | NFS_FAULT_NOCTO)

struct nfs_mount {
    bool is_nfs;     /* If false, the other members are zero. */
    uint8_t faults;  /* A mask of enum nfs_fault. */
    char source[96]; /* SERVER:/EXPORT, only for display; it can be shortened. */
};

/* Takes the source and the remedy. */
#define NFS_UNSAFE_FORMAT                                                                          \
    "the NFS mount of %.64s has unsafe options: %s; see \"Shared directory\" in regha-storage(7)"

struct nfs_remedy {
    char text[96]; /* For example "set lookupcache=none and remove nocto,soft". */
};

struct nfs_mount nfs_evaluate_mount(const struct mountinfo_entry *entry);

/* Describes the change of the mount options that removes `faults`. */
struct nfs_remedy nfs_format_remedy(uint8_t faults);

#endif
