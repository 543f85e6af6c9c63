/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/exec_probes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "probes/message.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/core/state/state.h"

/*
 * Builds the launcher request for one run of an exec probe. Its argv consists of the program path
 * (the probe's URL without the scheme) and the probe's arguments. Returns false if argv does not
 * fit.
 */
static bool build_exec_goal(const struct probe_params *params, uint32_t serial,
                            struct registry_exec_probe_goal *ret_goal)
{
    const char *program = probe_target_url_program(params);
    const size_t program_bytes = strlen(program) + 1;

    memset(ret_goal, 0, sizeof(*ret_goal));
    if (program_bytes + params->arguments_bytes > sizeof(ret_goal->argv))
        return false;
    snprintf(ret_goal->name, sizeof(ret_goal->name), "%s", params->name);
    memcpy(ret_goal->argv, program, program_bytes);
    memcpy(ret_goal->argv + program_bytes, params->arguments, params->arguments_bytes);
    ret_goal->argv_bytes = (uint16_t)(program_bytes + params->arguments_bytes);
    ret_goal->serial = serial;
    ret_goal->timeout_ns = params->timeout_ns;
    return true;
}

static int request_run(void *owner, const struct probe_params *params, uint32_t serial)
{
    struct registry_exec_probe_goal goal;

    if (!build_exec_goal(params, serial, &goal))
        return -EMSGSIZE;
    return launcher_send(owner, &registry_message_exec_probe_goal_layout, &goal);
}

void exec_probes_open(struct core *core)
{
    probe_set_use_exec_runner(core->world.probes,
                              (struct probe_exec_runner){.owner = core, .run = request_run});
}

int exec_probes_send(struct core *core)
{
    const struct probe_set *probes = core->world.probes;
    struct registry_exec_probe_goal goal;
    int sent_count = 0;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_params *params = &probe_set_get_state(probes, i)->params;
        const uint32_t serial = probe_set_get_exec_serial(probes, i);

        if (serial == 0 || !build_exec_goal(params, serial, &goal))
            continue;
        if (channel_client_send_goal(core->clients[WORLD_PROCESS_LAUNCHER],
                                     &registry_message_exec_probe_goal_layout, &goal) < 0)
            return -1;
        sent_count++;
    }
    return sent_count;
}

void exec_probes_handle_status(struct core *core, const struct registry_exec_probe_status *status,
                               struct monotime now)
{
    static const enum probe_exec_termination kind_by_outcome[REGISTRY_EXEC_OUTCOME_COUNT] = {
        [REGISTRY_EXEC_OUTCOME_EXITED] = PROBE_EXEC_EXITED,
        [REGISTRY_EXEC_OUTCOME_SIGNAL] = PROBE_EXEC_KILLED_BY_SIGNAL,
        [REGISTRY_EXEC_OUTCOME_TIMEOUT] = PROBE_EXEC_TIMEOUT,
        [REGISTRY_EXEC_OUTCOME_REFUSED] = PROBE_EXEC_NOT_STARTED,
    };
    struct probe_exec_result result = {.termination = kind_by_outcome[status->outcome],
                                       .code = status->code};

    snprintf(result.output, sizeof(result.output), "%.95s", status->output);
    probe_set_deliver_exec_result(core->world.probes, status->name, status->serial, &result, now);
}
