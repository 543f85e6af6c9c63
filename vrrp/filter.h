/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter - programs for the kernel (classic BPF) that say which packets wake a socket.
 *
 * Pure. Each looks for a number at one place of the packet among ranges of wanted ones, by halves: a
 * dozen instructions run for thousands of addresses in a row.
 *   - Adverts, by their VRID alone, for those with other mistakes are to be counted. A sample of adverts
 *     with another VRID passes, so that other routers on the segment are noticed at all.
 *   - ARP packets and Neighbor Advertisements, by the address that they claim. Where the wanted
 *     addresses need too many ranges the nearest ones are joined; then some others pass, too, and
 *     the receiver has to compare.
 *
 * Source: RFC 9568 section 5.2; the kernel's Documentation/networking/filter.rst. A raw socket's
 * packet begins with the header of IPv4, and behind that of IPv6.
 */
#ifndef VRRP_FILTER_H
#define VRRP_FILTER_H

#include <linux/filter.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VRRP_FILTER_RANGES 128
/* Six to load the number, four for each range, two between two halves, and the end. */
#define VRRP_FILTER_INSTRUCTIONS (6 + 6 * VRRP_FILTER_RANGES + 4)

struct vrrp_filter_range {
    uint32_t first, last;
};

#define VRRP_FILTER_VRIDS     256
#define VRRP_FILTER_WORD_BITS 32
#define VRRP_FILTER_WORDS     (VRRP_FILTER_VRIDS / VRRP_FILTER_WORD_BITS)

/* One in so many packets with another VRID passes, on average. */
#define VRRP_FILTER_SAMPLE_RATE 16

/* A set of VRIDs. */
struct vrrp_filter_vrids {
    uint32_t words[VRRP_FILTER_WORDS];
};

void vrrp_filter_add(struct vrrp_filter_vrids *vrids, uint8_t vrid);
bool vrrp_filter_has(const struct vrrp_filter_vrids *vrids, uint8_t vrid);

/* For adverts. Returns how many instructions it wrote, at most VRRP_FILTER_INSTRUCTIONS. */
unsigned short vrrp_filter_build(const struct vrrp_filter_vrids *vrids, uint8_t family,
                                 struct sock_filter program[VRRP_FILTER_INSTRUCTIONS]);

/*
 * `numbers`, ascending, become at most VRRP_FILTER_RANGES ranges, in the same order; `ranges` has
 * room for as many as there are numbers. Returns how many.
 */
size_t vrrp_filter_merge_ranges(const uint32_t *numbers, size_t count,
                                struct vrrp_filter_range *ranges);

/* For packets with 4 bytes at `offset` that are in one of the ranges. Returns its length. */
unsigned short vrrp_filter_build_ranges(const struct vrrp_filter_range *ranges, size_t count,
                                        uint32_t offset,
                                        struct sock_filter program[VRRP_FILTER_INSTRUCTIONS]);

#endif
