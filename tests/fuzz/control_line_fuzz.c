/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A line of the control socket, as admin: every command of it has a result within the range, and
 * its answer holds no control character, whatever the line held.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/commands/command.h"
#include "supervisord/console/fields/errors.h"
#include "tests/supervisord/core_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv);

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc;
    (void)argv;
    log_set_level(LOG_LEVEL_ERR); /* each command that changes something is journalled */
    return 0;
}

static void judge(const struct command_call *call, int result)
{
    assert(result == COMMAND_PENDING || result == COMMAND_NO_REPLY ||
           (result >= WORLD_DONE && result < WORLD_RESULTS));
    assert((result == COMMAND_PENDING) == (call->wait.is_done != NULL));
    for (size_t at = 0; result != COMMAND_PENDING && at < call->text_bytes; at++)
        assert((unsigned char)call->text[at] >= 0x20 || call->text[at] == '\n');
}

/* cluster/requests ends each question with one answer: in time, or after the client has left. */
static void answer_errand(struct command_call *call, bool is_in_time)
{
    if (!is_in_time)
        command_drop(call);
    core_fixture_reply(WORLD_DONE, "done there");
    if (is_in_time)
        judge(call, command_poll(call, core_fixture.world.now));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct command_context desk = {.core = &core_fixture.core};
    struct command_call call = {.context = &desk, .level = COMMAND_ADMIN};
    char line[LINE_BYTES + 1];
    size_t at = 0;

    if (size > LINE_BYTES)
        size = LINE_BYTES;
    memcpy(line, bytes, size);
    core_fixture_init();
    do {
        struct line_command command;
        const enum line_error mistake = line_next(line, size, &at, &command);

        assert(at <= size && command.count <= LINE_ARGS_MAX);
        assert(mistake == LINE_OK || command.count == 0);
        if (command.count > 0)
            judge(&call, command_run(&call, &command, core_fixture.world.now));
        if (call.wait.is_done)
            judge(&call, command_poll(&call, core_fixture.world.now));
        if (call.forward)
            answer_errand(&call, at % 2 == 0);
    } while (at < size);
    command_drop(&call);
    assert(desk.forwarded_count == 0);
    fields_errors_free(desk.baseline);
    return 0;
}
