/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/ctl/response.h"

#include <string.h>

#define STATUS_LINE_PREFIX       "# rc="
#define STATUS_LINE_PREFIX_BYTES (sizeof(STATUS_LINE_PREFIX) - 1)

static size_t count_line_bytes(const char *line)
{
    size_t bytes = 0;

    while (line[bytes] != '\0' && line[bytes] != '\n')
        bytes++;
    return bytes + (line[bytes] == '\n');
}

/* Returns N if the line is "# rc=N" and an empty line follows, otherwise -1. */
static int parse_status_line(const char *line)
{
    int code = 0;
    size_t i = STATUS_LINE_PREFIX_BYTES;

    if (strncmp(line, STATUS_LINE_PREFIX, STATUS_LINE_PREFIX_BYTES) != 0)
        return -1;
    for (; line[i] >= '0' && line[i] <= '9' && code < 1000; i++)
        code = 10 * code + (line[i] - '0');
    if (i == STATUS_LINE_PREFIX_BYTES || line[i] != '\n' || line[i + 1] != '\n')
        return -1;
    return code;
}

int ctl_response_next_part(const char *response, size_t *ret_offset,
                           struct ctl_response_part *ret_part)
{
    const char *text = response + *ret_offset;
    size_t bytes = 0;

    if (text[0] == '\0')
        return 0;
    while (text[bytes] != '\0') {
        const int code = parse_status_line(text + bytes);

        if (code >= 0) {
            *ret_part = (struct ctl_response_part){text, bytes, code};
            *ret_offset += bytes + count_line_bytes(text + bytes) + 1;
            return 1;
        }
        bytes += count_line_bytes(text + bytes);
    }
    *ret_part = (struct ctl_response_part){text, bytes, CTL_RESPONSE_TRUNCATED};
    *ret_offset += bytes;
    return 1;
}
