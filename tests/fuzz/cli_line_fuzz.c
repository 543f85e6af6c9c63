/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parser of all commands. The first byte selects a command, and spaces separate the words. */
#include <assert.h>
#include <string.h>

#include "base/cli/line.h"
#include "base/macro.h"
#include "base/net/allowed_networks.h"

#define TEXT_BYTES 2048

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char text[TEXT_BYTES] = "", *words[TEXT_BYTES];
    struct cli_line_input input = {words, .programs = CLI_ADMIN};
    struct cli_line line;

    if (size == 0)
        return 0;
    memcpy(text, bytes + 1, MIN(size, sizeof(text)) - 1);
    (void)allowed_networks_parse(text, &(struct allowed_networks){.count = 0}, &line.err);
    CLI_TABLE_FOR_EACH (command, CLI_PROGRAMS_OF_REGHACTL) {
        if (command - cli_table_entries == bytes[0])
            input = (struct cli_line_input){words, .command = command};
    }
    for (char *rest = text; rest;)
        words[input.count++] = strsep(&rest, " ");
    const int r = cli_line_parse(&input, &line);
    assert(line.argument_count <= CLI_LINE_ARGUMENTS_MAX &&
           line.option_count <= CLI_LINE_OPTIONS_MAX);
    assert(!line.command || (r < 0) == (line.err.text[0] != '\0'));
    return 0;
}
