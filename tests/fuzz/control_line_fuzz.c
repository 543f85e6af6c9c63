/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a line on the control socket, with admin rights. Every command must return a valid result
 * code, and its reply must not contain control characters.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/commands/command.h"
#include "supervisord/console/fields/error_counters.h"
#include "supervisord/core/gc/coordinator.h"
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
    assert(result == COMMAND_RESULT_PENDING || result == COMMAND_RESULT_NO_REPLY ||
           (result >= WORLD_COMMAND_DONE && result < WORLD_COMMAND_RESULT_COUNT));
    assert((result == COMMAND_RESULT_PENDING) == (call->pending_state.poll_handler != NULL));
    for (size_t i = 0; result != COMMAND_RESULT_PENDING && i < call->output_bytes; i++)
        assert((unsigned char)call->output_text[i] >= 0x20 || call->output_text[i] == '\n');
}

/*
 * Simulates cluster/request_transport, which completes each request with exactly one reply: in
 * time, or after the client has disconnected.
 */
static void complete_remote_command(struct command_call *call, bool is_in_time)
{
    if (!is_in_time)
        command_cleanup(call);
    core_fixture_reply(WORLD_COMMAND_DONE, "done there");
    if (is_in_time)
        check_result(call, command_poll(call, core_fixture.world.now));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct command_context dispatcher = {.core = &core_fixture.core};
    struct command_call call = {.context = &dispatcher,
                                .permission_level = COMMAND_PERMISSION_ADMIN};
    char line[CONTROL_LINE_MAX_BYTES + 1];
    size_t offset = 0;
    struct err err;

    if (size > CONTROL_LINE_MAX_BYTES)
        size = CONTROL_LINE_MAX_BYTES;
    memcpy(line, bytes, size);
    core_fixture_init();
    if (loop_new(NS_PER_S, &core_fixture.core.loop, &err) < 0 ||
        gc_coordinator_new(&core_fixture.core, &err) < 0)
        abort();
    do {
        struct parsed_command command;
        const enum line_parse_error error = line_parse_next_command(line, size, &offset, &command);

        assert(offset <= size && command.count <= CONTROL_LINE_MAX_ARGS);
        assert(error == LINE_PARSE_OK || command.count == 0);
        if (command.count > 0)
            check_result(&call, command_run(&call, &command, core_fixture.world.now));
        if (call.pending_state.poll_handler)
            check_result(&call, command_poll(&call, core_fixture.world.now));
        if (call.forwarded_command)
            complete_remote_command(&call, offset % 2 == 0);
    } while (offset < size);
    command_cleanup(&call);
    gc_coordinator_free(&core_fixture.core);
    loop_free(core_fixture.core.loop);
    assert(dispatcher.forwarded_command_count == 0);
    error_counters_free_snapshot(dispatcher.error_counts_at_last_clear);
    return 0;
}
