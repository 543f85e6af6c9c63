/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs exec probes. reghad may not start processes, so regha-launcher runs the command. Each
 * attempt has an ID; a result with any other ID is stale and ignored.
 */
#include <errno.h>

#include "probes/prober/prober.h"

struct exec_prober {
    struct probe_prober prober;
    bool awaits_result;
    /*
     * ID of the attempt. The counter starts at an arbitrary value, so that results meant for a
     * previous reghad process do not match.
     */
    uint32_t attempt_id;
    struct probe_exec_result result;
};

static int exec_prober_start(struct probe_prober *prober, unsigned step, struct monotime now)
{
    struct exec_prober *const exec_prober = (struct exec_prober *)prober;

    (void)step;
    if (exec_prober->attempt_id == 0)
        exec_prober->attempt_id = (uint32_t)(now.ns / NS_PER_MS);
    exec_prober->attempt_id++;
    exec_prober->result = (struct probe_exec_result){.termination = PROBE_EXEC_NO_RESULT};
    if (prober->exec_runner->run_command == NULL)
        return -EOPNOTSUPP;
    const int r = prober->exec_runner->run_command(prober->exec_runner->owner, prober->params,
                                                   exec_prober->attempt_id);
    exec_prober->awaits_result = r == 0;
    return r;
}

static void exec_prober_get_observation(const struct probe_prober *prober,
                                        struct probe_observation *observation)
{
    observation->stage = PROBE_STAGE_RUN_COMMAND;
    observation->detail = "regha-launcher is not running";
    observation->exec = &((const struct exec_prober *)prober)->result;
}

static void exec_prober_stop(struct probe_prober *prober, struct monotime now)
{
    (void)now;
    ((struct exec_prober *)prober)->awaits_result = false;
}

const struct probe_prober_ops probe_exec_prober_ops = {
    .prober_size_bytes = sizeof(struct exec_prober),
    .start = exec_prober_start,
    .get_observation = exec_prober_get_observation,
    .stop = exec_prober_stop};

void probe_exec_handle_result(struct probe_prober *prober, uint32_t attempt_id,
                              const struct probe_exec_result *result, struct monotime now)
{
    struct exec_prober *const exec_prober = (struct exec_prober *)prober;

    if (!exec_prober->awaits_result || attempt_id != exec_prober->attempt_id)
        return;
    exec_prober->awaits_result = false;
    exec_prober->result = *result;
    prober->on_step_done(prober->owner, PROBE_TRANSFER_DONE, now);
}

uint32_t probe_exec_get_attempt_id(const struct probe_prober *prober)
{
    const struct exec_prober *const exec_prober = (const struct exec_prober *)prober;

    return exec_prober->awaits_result ? exec_prober->attempt_id : 0;
}
