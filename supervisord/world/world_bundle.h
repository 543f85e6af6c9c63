/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * world_bundle - the bundle of a registry, for those who show it.
 */
#ifndef SUPERVISORD_WORLD_WORLD_BUNDLE_H
#define SUPERVISORD_WORLD_WORLD_BUNDLE_H

#include "supervisord/policy/bundle_order.h"

#define WORLD_BUNDLE_KEPT 3

/* The last attempt of this node to make a bundle current. */
struct world_bundle_attempt {
    uint64_t number; /* 0: none yet */
    bool is_running;
    bool succeeded;
    uint64_t generation;
    char words[160];
};

/* Answers to offers of other nodes are counted by enum bundle_order_answer, or as failed. */
#define WORLD_BUNDLE_OFFER_FAILED BUNDLE_ORDER_ANSWERS
#define WORLD_BUNDLE_OFFERS       (BUNDLE_ORDER_ANSWERS + 1)

/* Where a bundle was found whose bytes have another digest. */
enum world_bundle_damage {
    WORLD_BUNDLE_OFFERED, /* by another node */
    WORLD_BUNDLE_FETCHED, /* from another node */
    WORLD_BUNDLE_STORED,  /* on this node's disk */
    WORLD_BUNDLE_PLACES,
};

/* One that was current. */
struct world_bundle_former {
    uint64_t generation;
    char digest[DIGEST_TEXT_BYTES];
    int64_t wall_ns; /* when this node learnt it */
    char node[32];   /* from whom */
};

struct world_bundle {
    bool can_agree;    /* the nodes agree on bundles at all: there is a key, or one node only */
    bool is_ready;     /* it is known what a start is to use */
    bool is_confirmed; /* by a majority, now */
    uint64_t generation;
    char digest[DIGEST_TEXT_BYTES]; /* in force; "": this node's own files */
    char files[DIGEST_TEXT_BYTES];  /* of its own files; "" while unknown */
    bool is_blank;                  /* this node does not know what it acknowledged */
    bool differs;                   /* these two, while one is in force */
    char binary[DIGEST_TEXT_BYTES]; /* of the registry's program here; "" while unknown */
    size_t other_binaries;          /* nodes that are heard and have another one */
    char other_node[32];            /* one of them */
    uint64_t undecided;             /* a generation that may be current; 0: none */
    size_t heard, nodes;
    size_t strangers;   /* nodes with another list of nodes: they are not heard */
    bool is_unwritable; /* its folder; `trouble` says why */
    char trouble[160];  /* with the disk, no agreement, or what a pause holds up; "": none */
    struct bundle_order_trial trial; /* of the current generation */
    struct world_bundle_attempt attempt;
    uint64_t offers[WORLD_BUNDLE_OFFERS];
    uint64_t damaged[WORLD_BUNDLE_PLACES];
    size_t history_count;
    struct world_bundle_former history[WORLD_BUNDLE_KEPT];
};

#endif
