/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_message - the messages between the collector, reghad and the other nodes.
 *
 * reghad sends one gc_job. The collector sends gc_report and gc_offender at any time, and gc_order,
 * which reghad forwards to every node and answers with one gc_answer. Orders travel between versions.
 */
#ifndef SUPERVISORD_GC_GC_MESSAGE_H
#define SUPERVISORD_GC_GC_MESSAGE_H

#include <stdbool.h>

#include "base/digest.h"
#include "base/err.h"
#include "base/monotime.h"
#include "base/wire.h"
#include "registry-launcher/params.h"
#include "supervisord/settings/settings_gc.h"

#define GC_MESSAGE_NODE_BYTES  32
#define GC_MESSAGE_SPAN_MAX_NS (2 * NS_PER_HOUR)
#define GC_MESSAGE_ANSWER_NS   (3 * NS_PER_S) /* for each order but CLOSE, which has its span */

struct gc_job {
    struct settings_gc settings;
    bool dry_run, readonly;
    bool has_peers;     /* other nodes may run the registry */
    int64_t restart_ns; /* the longest that a restart of the registry takes */
    char node[GC_MESSAGE_NODE_BYTES];
    char cluster[DIGEST_TEXT_BYTES]; /* as in an order */
    bool remove_dangling_tags;
};

enum gc_order_kind {
    GC_ORDER_ASK,   /* whether anything speaks against a collection */
    GC_ORDER_CLOSE, /* answered when no process of the registry can write any more */
    GC_ORDER_KEEP,  /* confirm that none could since, and stay closed, through a reboot too */
    GC_ORDER_OPEN,
};

struct gc_order {
    uint8_t kind;
    bool readonly;   /* closed for pushes only */
    uint64_t token;  /* names one close */
    int64_t span_ns; /* so long after this order a node opens by itself */
    /* Filled in by reghad. */
    char registry[REGISTRY_NAME_BYTES];
    char bundle[DIGEST_TEXT_BYTES];
    char cluster[DIGEST_TEXT_BYTES]; /* digest of the list of nodes */
};

struct gc_answer {
    char refusal[ERR_TEXT_BYTES]; /* "": every node has done it */
};

enum gc_phase {
    GC_PHASE_NONE,
    GC_PHASE_STARTING,
    GC_PHASE_MARKING,
    GC_PHASE_SWEEPING,
    GC_PHASE_DONE,
    GC_PHASE_FAILED,
    GC_PHASES,
};

struct gc_amount {
    uint64_t blobs, bytes;
    uint64_t manifests; /* those of the blobs that a repository has as manifests */
};

struct gc_report {
    uint8_t phase;
    struct gc_amount stored, garbage, deleted;
    uint64_t spared;   /* blobs that nothing names, younger than the grace */
    uint64_t untagged; /* manifests that no tag leads to, and that stay */
    uint64_t requests, closes;
    int64_t closed_ns;           /* the longest close */
    bool has_deleted;            /* a request to delete may have been sent */
    bool is_versioned;           /* the bucket keeps what is deleted */
    char reason[ERR_TEXT_BYTES]; /* of FAILED */
};

/* An object in the storage that blocks gc, or a dangling tag that gc removes. Strings may be empty. */
struct gc_offender {
    char repository[256];
    char tag[129];
    char problem[1280];
    char remedy[1536];
};

extern const struct wire_layout gc_message_job, gc_message_order, gc_message_answer,
    gc_message_report, gc_message_offender;

/* Never waits. Returns 0 or a negative errno. */
int gc_message_send(int socket, const struct wire_layout *layout, const void *value);

const char *gc_message_phase_name(enum gc_phase phase); /* "marking" */

#endif
