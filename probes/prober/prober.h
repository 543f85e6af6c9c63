/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * prober/prober - interface of the probers. A prober does the I/O of a probe: HTTP, ICMP echo,
 * Redis or a helper process.
 *
 * The probe set creates and owns one prober per probe, and maps each probe type to its operations.
 * An attempt consists of one or more steps (requests). A prober runs one step at a time and never
 * blocks. It has no timeout of its own: the probe set stops a step that takes too long. The result
 * of a step is reported in struct probe_observation, which is then evaluated as success, failure or
 * unknown.
 */
#ifndef PROBES_PROBER_PROBER_H
#define PROBES_PROBER_PROBER_H

#include "probes/http/curl_loop.h"
#include "probes/verdict/verdict.h"

/*
 * Common part of all probers. Each implementation embeds it as the first member of its own struct.
 */
struct probe_prober {
    const struct probe_prober_ops *ops;
    const struct probe_params *params; /* The probe's parameters, already validated. */
    struct loop *loop;
    struct probe_curl_loop *curl_loop;
    const struct probe_exec_runner *exec_runner;
    const struct probe_s3_config_source *s3_config_source;
    const struct probe_identity_source *identity_source;
    /*
     * The prober calls this when a step completes without being stopped. The callback may start the
     * next step.
     */
    void (*on_step_done)(void *owner, enum probe_transfer_result transfer, struct monotime now);
    void *owner;
};

struct probe_prober_ops {
    size_t prober_size_bytes; /* Size of the implementation's struct, which is allocated zeroed. */
    /* Optional initialization. Returns 0 or -ENOMEM; close() is called after a failure, too. */
    int (*open)(struct probe_prober *prober);
    /*
     * Starts a step; no other step may be running. Returns 0 or a negative errno. An error counts
     * as PROBE_TRANSFER_LOCAL_ERROR unless get_observation() reports another result.
     */
    int (*start)(struct probe_prober *prober, unsigned step, struct monotime now);
    /*
     * Fills in how far the step got, its error message and the response received so far. Call it
     * before stop().
     */
    void (*get_observation)(const struct probe_prober *prober,
                            struct probe_observation *observation);
    /* Cancels the step if it is still running. */
    void (*stop)(struct probe_prober *prober, struct monotime now);
    /* Releases resources. NULL if stop() is sufficient. */
    void (*close)(struct probe_prober *prober, struct monotime now);
    /* Rereads secrets on a configuration reload. NULL if there are none. */
    void (*reload_credentials)(struct probe_prober *prober);
};

extern const struct probe_prober_ops probe_exec_prober_ops, probe_file_prober_ops,
    probe_ping_prober_ops, probe_redis_prober_ops, probe_http_prober_ops;

/*
 * Exec probes only: deliver the result of the attempt `attempt_id`, and get the ID of the running
 * attempt (0 if none).
 */
void probe_exec_handle_result(struct probe_prober *prober, uint32_t attempt_id,
                              const struct probe_exec_result *result, struct monotime now);
uint32_t probe_exec_get_attempt_id(const struct probe_prober *prober);

#endif
