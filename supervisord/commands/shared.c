/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/bundle/publish.h"
#include "supervisord/commands/table.h"

int command_shared_run(struct command_call *call)
{
    if (strcmp(call->arguments[0], "outcome") != 0)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR, "unknown action");
    bundle_publish_write_outcome(&call->context->core->world, call->out);
    return WORLD_COMMAND_DONE;
}
