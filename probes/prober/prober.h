/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * asker - how a probe puts its question: over HTTP, by an ICMP echo, to a Redis, to a helper
 * process.
 *
 * The set makes an asker for each probe and owns it; it has the table of which type asks how. An
 * asker does one step of an attempt at a time and never blocks. It has no deadline: the set stops a
 * step that lasts too long. The answer to a step goes into the facts that the verdict is made from.
 */
#ifndef PROBES_PROBER_PROBER_H
#define PROBES_PROBER_PROBER_H

#include "probes/http/curl_loop.h"
#include "probes/verdict/verdict.h"

/* First member of the struct that each kind keeps its own state in. */
struct probe_prober {
    const struct probe_prober_ops *ops;
    const struct probe_params *params; /* without mistake */
    struct loop *loop;
    struct probe_curl_loop *curl;
    const struct probe_exec_runner *exec_runner;
    const struct probe_key_source *key_source;
    /* Call it when a step has ended by itself; another one may be started within. */
    void (*on_step_done)(void *owner, enum probe_transfer transfer, struct monotime now);
    void *owner;
};

struct probe_prober_ops {
    size_t size_bytes; /* of its own struct, which is zeroed */
    /* NULL: nothing to do. Returns 0 or -ENOMEM; close() follows then. */
    int (*open)(struct probe_prober *prober);
    /*
     * Begin a step; none is on its way. Returns 0 or a negative errno, which says nothing of the
     * other side (PROBE_TRANSFER_OURS) unless tell() knows better.
     */
    int (*start)(struct probe_prober *prober, unsigned step, struct monotime now);
    /* Fill in stage, detail and what was answered, as far as it came. Call it before stop(). */
    void (*report)(const struct probe_prober *prober, struct probe_facts *facts);
    /* Stop the step if it has not ended. */
    void (*stop)(struct probe_prober *prober, struct monotime now);
    void (*close)(struct probe_prober *prober, struct monotime now); /* NULL: stop() is enough */
    void (*reload)(
        struct probe_prober *prober); /* a reload: read secrets anew. NULL: it has none */
};

extern const struct probe_prober_ops probe_exec_ops, probe_file_ops, probe_ping_ops,
    probe_redis_ops, probe_web_ops;

/* Only for an exec probe: how attempt `serial` ended, and the one that is under way (0: none). */
void probe_exec_handle_result(struct probe_prober *prober, uint32_t serial,
                              const struct probe_exec_result *result, struct monotime now);
uint32_t probe_exec_serial(const struct probe_prober *prober);

#endif
