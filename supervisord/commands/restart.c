/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "supervisord/commands/table.h"
#include "supervisord/core/spare_check.h"
#include "supervisord/world/redundancy.h"

#define RECOVERY_WAIT_NS (5 * NS_PER_S)

static int print_recovery(struct command_call *call)
{
    struct core *core = call->context->core;
    struct err err;

    spare_check_request(&core->spare_check, call->now);
    const int r = world_redundancy_check_recovered(&core->world, call->now, &err);
    if (r == 0)
        return command_call_finish(call, WORLD_COMMAND_DONE, "recovered");
    if (!monotime_is_deadline_reached(call->pending_state.deadline, call->now))
        return COMMAND_RESULT_PENDING;
    return command_call_finish(call, WORLD_COMMAND_DONE, "%s: %s",
                               r == -EAGAIN ? "healing" : "waiting", err.text);
}

static int trigger_restart(struct command_call *call)
{
    if (call->context->core->world.overrides.mode == OPERATOR_MODE_READY)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "the node is not drained");
    CLEANUP(cleanup_close)
    const int fd =
        open(NODE_PROGRAMS_RESTART_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);
    if (fd < 0)
        return command_call_finish(call, WORLD_COMMAND_FAILED,
                                   "cannot write " NODE_PROGRAMS_RESTART_TRIGGER ": %s",
                                   strerror(errno));
    return WORLD_COMMAND_DONE;
}

int command_restart_run_step(struct command_call *call)
{
    char status[NODE_PROGRAMS_STATUS_BYTES];

    /* The command stays pending for a time, because the storage is queried only meanwhile. */
    if (cli_line_has(&call->line, "--recovery"))
        return command_call_set_pending(call, print_recovery, RECOVERY_WAIT_NS,
                                        "checking the cluster");
    if (access("/run/systemd/system", F_OK) < 0)
        return command_call_finish(
            call, WORLD_COMMAND_PRECONDITION_UNMET,
            "the node does not run systemd; drain it, and restart regha-init or its containers");
    if (cli_line_has(&call->line, "--trigger"))
        return trigger_restart(call);
    if (file_read_start(NODE_PROGRAMS_RESTART_STATUS, status, sizeof(status)) <= 0)
        return command_call_finish(call, WORLD_COMMAND_DONE, "none");
    fputs(status, call->out);
    return WORLD_COMMAND_DONE;
}
