/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * observed - the addresses that the kernel has, from its dumps and events.
 *
 * Pure. A hash table in memory of the caller, so that each of thousands of addresses costs as little as a
 * single one. The same host with another prefix length is another address to the kernel, and so it is
 * here; kernel_observed_next() finds them all.
 */
#ifndef VRRP_KERNEL_ADDRESS_OBSERVED_H
#define VRRP_KERNEL_ADDRESS_OBSERVED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"
#include "base/net/address.h"

struct kernel_observed_entry {
    uint32_t ifindex;                 /* of the interface; 0: a free place */
    struct address address;           /* with the kernel's prefix length */
    uint8_t scope;                    /* RT_SCOPE_* */
    bool tagged;                      /* it bears our mark */
    bool usable;                      /* as a source: neither tentative nor a duplicate */
    bool is_placeholder;              /* a route of ours stands in for it; the address follows */
    struct monotime last_event;       /* its last event; a renewal has one, too */
    uint32_t valid_s;                 /* the lifetime it then had; UINT32_MAX: for ever */
    struct monotime renew_not_before; /* no renewal before, for one has failed */
    uint32_t order;                   /* in the kernel: lower ones came first */
    uint32_t dump_generation;         /* the last dump that had it */
    uint32_t mark;                    /* set by reconcile if a goal names it */
    uint32_t want_index;              /* the want that does */
};

struct kernel_observed {
    struct kernel_observed_entry *entries;
    size_t size; /* a power of two, or 0 */
    size_t count;
    uint32_t next_order;
};

/* Move to other memory: `size` zeroed entries, a power of two. */
void kernel_observed_rehash(struct kernel_observed *observed, struct kernel_observed_entry *entries,
                            size_t size);

/* Whether there is no room for one more; above three quarters chains grow long. */
bool kernel_observed_is_full(const struct kernel_observed *observed);

/* The same interface, host and prefix length, or NULL. */
struct kernel_observed_entry *kernel_observed_find(struct kernel_observed *observed,
                                                   uint32_t ifindex, const struct address *address);

/*
 * The next one of the host `address` on this interface, whatever its prefix length; the first one
 * if `after` is NULL. Returns NULL after the last.
 */
struct kernel_observed_entry *kernel_observed_next(struct kernel_observed *observed,
                                                   uint32_t ifindex, const struct address *address,
                                                   const struct kernel_observed_entry *after);

/* Insert or replace; the replaced one's order is kept. NULL: the table is full. */
struct kernel_observed_entry *kernel_observed_put(struct kernel_observed *observed,
                                                  const struct kernel_observed_entry *entry);

/* Other entries move: pointers to them are stale afterwards. */
void kernel_observed_remove(struct kernel_observed *observed, uint32_t ifindex,
                            const struct address *address);

size_t kernel_observed_count_tagged(const struct kernel_observed *observed);

/* Remove all addresses that this dump did not have. Early ones are in no dump, and stay. */
void kernel_observed_sweep(struct kernel_observed *observed, uint32_t dump_generation);

/* Remove all addresses of an interface that is gone. */
void kernel_observed_remove_link(struct kernel_observed *observed, uint32_t ifindex);

#endif
