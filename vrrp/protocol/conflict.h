/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflict - whether another host that claims a virtual address is to be reported.
 *
 * Pure. While an address moves, both the former and the new Active rightly say that it is theirs, and
 * only the end of the election shows which of them is wrong. So a claim counts only if the address
 * had been settled for a while before it (held here, or by no node of ours) and still is a while
 * after it. It is then reported and, if the address is held here, defended by one announcement, at
 * most once in DEFEND_INTERVAL: RFC 5227 section 2.4 (c).
 *
 * A host that was found is asked again after DEFEND_INTERVAL. Only if it still has the address
 * then, reghad shows this node as `down`.
 */
#ifndef VRRP_PROTOCOL_CONFLICT_H
#define VRRP_PROTOCOL_CONFLICT_H

#include "base/monotime.h"
#include "vrrp/conflict/arp_packet.h"

/* DEFEND_INTERVAL, RFC 5227 section 1.1: an address is reported and defended no more often. */
#define VRRP_CONFLICT_DEFEND_INTERVAL_NS (10 * NS_PER_S)
/* A host that is silent about the address answers a probe. */
#define VRRP_CONFLICT_PROBE_INTERVAL_NS (60 * NS_PER_S)

/* How the addresses of a virtual router stand. */
struct vrrp_conflict_ownership {
    bool watched;          /* they are held here, or by no node of ours */
    bool held;             /* they are held here */
    struct monotime since; /* the last change of these two */
    int64_t guard_ns;      /* how long an election takes to notice a silent Active */
};

/* One address that another host has claimed. */
struct vrrp_conflict {
    struct vrrp_address_claim claim; /* the last one that did */
    bool pending;                    /* its claim is still to be judged */
    struct monotime claimed_at;      /* when it was read */
    uint64_t count;                  /* conflicts so far; what follows is of the last one */
    bool held;                       /* the address was held here */
    struct monotime detected_at;
    struct monotime probe_at; /* the host is asked whether it still has the address */
    struct vrrp_conflict *next;
};

/* The addresses of one virtual router. */
struct vrrp_conflict_watch {
    struct vrrp_conflict_ownership ownership;
    struct monotime probed_at;   /* when all of them were last asked for */
    struct vrrp_conflict *first; /* those that were ever claimed */
    struct address source;       /* of adverts, if it is watched, too; else family 0 */
};

/* Another host claimed the address, after `after`; the claim has been read now. */
void vrrp_conflict_record_claim(struct vrrp_conflict *conflict,
                                const struct vrrp_conflict_ownership *ownership,
                                const struct vrrp_address_claim *claim, struct monotime after,
                                struct monotime now);

/* Whether a claim that was pending is a conflict; it then has been counted. */
bool vrrp_conflict_evaluate(struct vrrp_conflict *conflict,
                            const struct vrrp_conflict_ownership *ownership, struct monotime now);

/* When to ask who has the addresses. */
struct monotime vrrp_conflict_probe_due(const struct vrrp_conflict_watch *watch);

#endif
