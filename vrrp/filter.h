/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter - builds the classic BPF socket filters that select which packets wake the process.
 *
 * Pure: no I/O, clock or global state. Each program loads one number from the packet and does a
 * binary search in a list of ranges, so thousands of consecutive addresses cost about a dozen
 * instructions.
 * - Adverts are selected by VRID only, because adverts with other errors must be counted. A sample
 *   of adverts with other VRIDs also passes, so that other routers on the segment are noticed.
 * - ARP packets and Neighbor Advertisements are selected by the address that they claim. If the
 *   addresses need too many ranges, the closest ranges are merged. Some other addresses then pass
 *   as well, so the receiver must compare addresses itself.
 *
 * Source: RFC 9568 section 5.2; the kernel's Documentation/networking/filter.rst. On a raw socket,
 * an IPv4 packet starts with the IP header, and an IPv6 packet starts after it.
 */
#ifndef VRRP_FILTER_H
#define VRRP_FILTER_H

#include <linux/filter.h>
#include <stddef.h>
#include <stdint.h>

#define VRRP_FILTER_RANGES_MAX 128
/*
 * Maximum BPF program length: 6 instructions to load the VRID, 4 per range, 2 per search branch,
 * and 4 at the end.
 */
#define VRRP_FILTER_INSTRUCTIONS_MAX (6 + 6 * VRRP_FILTER_RANGES_MAX + 4)

struct vrrp_filter_range {
    uint32_t first, last;
};

#define VRRP_FILTER_VRID_COUNT   256
#define VRRP_FILTER_WORD_BITS    32
#define VRRP_FILTER_BITMAP_WORDS (VRRP_FILTER_VRID_COUNT / VRRP_FILTER_WORD_BITS)

/* On average, one in this many adverts with an unconfigured VRID passes the filter. */
#define VRRP_FILTER_OTHER_VRID_SAMPLE_ONE_IN 16

/* A set of VRIDs. */
struct vrrp_filter_vrid_set {
    uint32_t bitmap[VRRP_FILTER_BITMAP_WORDS];
};

void vrrp_filter_add_vrid(struct vrrp_filter_vrid_set *vrids, uint8_t vrid);
bool vrrp_filter_has_vrid(const struct vrrp_filter_vrid_set *vrids, uint8_t vrid);

/*
 * Builds the BPF filter for adverts with the given VRIDs. Returns the instruction count, at most
 * VRRP_FILTER_INSTRUCTIONS_MAX.
 */
unsigned short
vrrp_filter_build_for_vrids(const struct vrrp_filter_vrid_set *vrids, uint8_t family,
                            struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX]);

/*
 * Merges the ascending `numbers` into at most VRRP_FILTER_RANGES_MAX ascending ranges and returns
 * their count. `ranges` must have space for `count` entries.
 */
size_t vrrp_filter_merge_ranges(const uint32_t *numbers, size_t count,
                                struct vrrp_filter_range *ranges);

/*
 * Builds a filter that accepts packets whose 4 bytes at `offset` are in one of the ranges. Returns
 * the instruction count.
 */
unsigned short
vrrp_filter_build_for_ranges(const struct vrrp_filter_range *ranges, size_t count, uint32_t offset,
                             struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX]);

#endif
