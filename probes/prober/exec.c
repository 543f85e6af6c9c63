/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The prober for exec probes. reghad may not start processes, so regha-launcher runs the command.
 * Each attempt has a serial number; a result with any other number is stale and ignored.
 */
#include <errno.h>

#include "probes/prober/prober.h"

struct exec {
    struct probe_prober prober;
    bool is_waiting;
    /*
     * Serial number of the attempt. It starts at an arbitrary value, so that results meant for a
     * previous reghad process do not match.
     */
    uint32_t serial;
    struct probe_exec_result result;
};

static int exec_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct exec *const exec = (struct exec *)prober;

    (void)step;
    if (exec->serial == 0)
        exec->serial = (uint32_t)(now.ns / NS_PER_MS);
    exec->serial++;
    exec->result = (struct probe_exec_result){.kind = PROBE_EXEC_NONE};
    if (prober->exec_runner->run == NULL)
        return -EOPNOTSUPP;
    const int r =
        prober->exec_runner->run(prober->exec_runner->owner, prober->params, exec->serial);
    exec->is_waiting = r == 0;
    return r;
}

static void exec_report(const struct probe_prober *prober, struct probe_facts *facts)
{
    facts->stage = PROBE_STAGE_COMMAND;
    facts->detail = "regha-launcher, which runs it, is away";
    facts->exec = &((const struct exec *)prober)->result;
}

static void exec_stop(struct probe_prober *prober, struct monotime now)
{
    (void)now;
    ((struct exec *)prober)->is_waiting = false;
}

const struct probe_prober_ops probe_exec_ops = {.size_bytes = sizeof(struct exec),
                                                .start = exec_start,
                                                .report = exec_report,
                                                .stop = exec_stop};

void probe_exec_handle_result(struct probe_prober *prober, uint32_t serial,
                              const struct probe_exec_result *result, struct monotime now)
{
    struct exec *const exec = (struct exec *)prober;

    if (!exec->is_waiting || serial != exec->serial)
        return;
    exec->is_waiting = false;
    exec->result = *result;
    prober->on_step_done(prober->owner, PROBE_TRANSFER_DONE, now);
}

uint32_t probe_exec_serial(const struct probe_prober *prober)
{
    const struct exec *const exec = (const struct exec *)prober;

    return exec->is_waiting ? exec->serial : 0;
}
