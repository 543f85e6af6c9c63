/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/exec_probes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"
#include "probes/message.h"
#include "supervisord/core/state/launcher.h"
#include "supervisord/core/state/state.h"

/*
 * Builds the launcher request for one run of an exec probe. Its argv consists of the program path
 * (the probe's URL without the scheme) and the probe's arguments. Returns false if argv does not
 * fit.
 */
static bool build_exec_request(const struct probe_params *params, uint32_t probe_run_id,
                               struct registry_exec_probe_desired_state *ret_exec_request)
{
    const char *program = probe_target_url_get_program(params);
    const size_t program_bytes = strlen(program) + 1;

    memset(ret_exec_request, 0, sizeof(*ret_exec_request));
    if (program_bytes + params->arguments_bytes > sizeof(ret_exec_request->argv))
        return false;
    snprintf(ret_exec_request->name, sizeof(ret_exec_request->name), "%s", params->name);
    memcpy(ret_exec_request->argv, program, program_bytes);
    memcpy(ret_exec_request->argv + program_bytes, params->arguments, params->arguments_bytes);
    ret_exec_request->argv_bytes = (uint16_t)(program_bytes + params->arguments_bytes);
    ret_exec_request->attempt_id = probe_run_id;
    ret_exec_request->timeout_ns = params->timeout_ns;
    return true;
}

static int request_probe_run(void *owner, const struct probe_params *params, uint32_t probe_run_id)
{
    struct registry_exec_probe_desired_state exec_request;

    if (!build_exec_request(params, probe_run_id, &exec_request))
        return -EMSGSIZE;
    return launcher_send_request(owner, &registry_message_exec_probe_desired_state_layout,
                                 &exec_request);
}

void exec_probes_register_runner(struct core *core)
{
    probe_set_use_exec_runner(
        core->world.probes,
        (struct probe_exec_runner){.owner = core, .run_command = request_probe_run});
}

int exec_probes_resend_pending(struct core *core)
{
    const struct probe_set *probes = core->world.probes;
    struct registry_exec_probe_desired_state exec_request;
    int sent_count = 0;

    for (size_t i = 0; i < probe_set_count(probes); i++) {
        const struct probe_params *params = &probe_set_get_state(probes, i)->params;
        const uint32_t probe_run_id = probe_set_get_exec_attempt_id(probes, i);

        if (probe_run_id == 0 || !build_exec_request(params, probe_run_id, &exec_request))
            continue;
        if (channel_client_send_desired_state(core->ipc_clients[WORLD_PROCESS_LAUNCHER],
                                              &registry_message_exec_probe_desired_state_layout,
                                              &exec_request) < 0)
            return -1;
        sent_count++;
    }
    return sent_count;
}

void exec_probes_handle_status(struct core *core, const struct registry_exec_probe_status *status,
                               struct monotime now)
{
    static const enum probe_exec_termination
        termination_by_outcome[REGISTRY_EXEC_PROBE_OUTCOME_COUNT] = {
            [REGISTRY_EXEC_PROBE_OUTCOME_EXITED] = PROBE_EXEC_EXITED,
            [REGISTRY_EXEC_PROBE_OUTCOME_SIGNAL] = PROBE_EXEC_KILLED_BY_SIGNAL,
            [REGISTRY_EXEC_PROBE_OUTCOME_TIMEOUT] = PROBE_EXEC_TIMEOUT,
            [REGISTRY_EXEC_PROBE_OUTCOME_REFUSED] = PROBE_EXEC_NOT_STARTED,
        };
    struct probe_exec_result result = {.termination = termination_by_outcome[status->outcome],
                                       .status_or_signal = status->code};

    strbuf_format_message(result.output, sizeof(result.output), "%s", status->output);
    probe_set_deliver_exec_result(core->world.probes, status->name, status->attempt_id, &result,
                                  now);
}
