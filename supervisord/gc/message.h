/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * message - the messages between the collector, reghad and the other nodes.
 *
 * reghad sends one gc_job. The collector sends gc_report and gc_offender at any time, and gc_order,
 * which reghad forwards to every node and answers with one gc_answer. Orders travel between versions.
 */
#ifndef SUPERVISORD_GC_MESSAGE_H
#define SUPERVISORD_GC_MESSAGE_H

#include <stdbool.h>

#include "base/digest.h"
#include "base/err.h"
#include "base/ipc/wire.h"
#include "base/monotime.h"
#include "registry-launcher/params.h"
#include "supervisord/settings/model/gc.h"

#define GC_MESSAGE_NODE_BYTES  32
#define GC_MESSAGE_SPAN_MAX_NS (2 * NS_PER_HOUR)
#define GC_MESSAGE_ANSWER_NS   (3 * NS_PER_S) /* for all orders but CLOSE, which has a duration */

struct gc_job {
    struct settings_gc settings;
    bool dry_run, readonly;
    bool has_peers;     /* other nodes may run the registry */
    int64_t restart_ns; /* maximum duration of a registry restart */
    char node[GC_MESSAGE_NODE_BYTES];
    char cluster[DIGEST_TEXT_BYTES]; /* same as in gc_order */
    bool remove_dangling_tags;
};

enum gc_order_kind {
    GC_ORDER_ASK,   /* check the preconditions of a gc run */
    GC_ORDER_CLOSE, /* pause; answered once no registry process can write */
    GC_ORDER_KEEP,  /* confirm an unbroken pause, and stay paused even across a reboot */
    GC_ORDER_OPEN,
};

struct gc_order {
    uint8_t kind;
    bool readonly;   /* pause only pushes */
    uint64_t token;  /* identifies one pause */
    int64_t span_ns; /* a node resumes by itself this long after the order */
    /* Filled in by reghad. */
    char registry[REGISTRY_NAME_BYTES];
    char bundle[DIGEST_TEXT_BYTES];
    char cluster[DIGEST_TEXT_BYTES]; /* digest of the list of nodes */
};

struct gc_answer {
    char refusal[ERR_TEXT_BYTES]; /* empty: every node has executed the order */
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
    uint64_t manifests; /* the number of these blobs that are manifests */
};

struct gc_report {
    uint8_t phase;
    struct gc_amount stored, garbage, deleted;
    uint64_t spared;   /* unreferenced blobs that are younger than gc.grace */
    uint64_t untagged; /* untagged manifests that are kept */
    uint64_t requests, closes;
    int64_t closed_ns;           /* the longest pause */
    bool has_deleted;            /* a DELETE may have been sent */
    bool is_versioned;           /* the bucket keeps deleted objects as old versions */
    char reason[ERR_TEXT_BYTES]; /* for GC_PHASE_FAILED */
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

/* Never blocks. Returns 0 or a negative errno. */
int gc_message_send(int socket, const struct wire_layout *layout, const void *value);

const char *gc_message_phase_name(enum gc_phase phase); /* "marking" */

#endif
