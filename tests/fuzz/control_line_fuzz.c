/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a line on the control socket, with admin rights. Every command must return a valid result
 * code, and its reply must not contain control characters.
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
    log_set_level(LOG_LEVEL_ERR); /* Silences the log entry of each command that changes state. */
    return 0;
}

static void check_result(const struct command_call *call, int result)
{
    assert(result == COMMAND_PENDING || result == COMMAND_NO_REPLY ||
           (result >= WORLD_RESULT_DONE && result < WORLD_RESULT_COUNT));
    assert((result == COMMAND_PENDING) == (call->wait.poll_result != NULL));
    for (size_t i = 0; result != COMMAND_PENDING && i < call->output_bytes; i++)
        assert((unsigned char)call->output_text[i] >= 0x20 || call->output_text[i] == '\n');
}

/*
 * Simulates cluster/requests, which completes each request with exactly one reply: in time, or
 * after the client has disconnected.
 */
static void complete_remote_command(struct command_call *call, bool is_in_time)
{
    if (!is_in_time)
        command_cleanup(call);
    core_fixture_reply(WORLD_RESULT_DONE, "done there");
    if (is_in_time)
        check_result(call, command_poll(call, core_fixture.world.now));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct command_context dispatcher = {.core = &core_fixture.core};
    struct command_call call = {.context = &dispatcher, .level = COMMAND_LEVEL_ADMIN};
    char line[LINE_BYTES + 1];
    size_t offset = 0;

    if (size > LINE_BYTES)
        size = LINE_BYTES;
    memcpy(line, bytes, size);
    core_fixture_init();
    do {
        struct line_command command;
        const enum line_error error = line_parse_next_command(line, size, &offset, &command);

        assert(offset <= size && command.count <= LINE_ARGS_MAX);
        assert(error == LINE_OK || command.count == 0);
        if (command.count > 0)
            check_result(&call, command_run(&call, &command, core_fixture.world.now));
        if (call.wait.poll_result)
            check_result(&call, command_poll(&call, core_fixture.world.now));
        if (call.forward)
            complete_remote_command(&call, offset % 2 == 0);
    } while (offset < size);
    command_cleanup(&call);
    assert(dispatcher.forwarded_count == 0);
    fields_errors_free(dispatcher.baseline);
    return 0;
}
