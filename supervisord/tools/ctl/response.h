/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * response - splits reghad's response into parts, each a text followed by a "# rc=N" line.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_CTL_RESPONSE_H
#define SUPERVISORD_CTL_RESPONSE_H

#include <stddef.h>

enum ctl_response_code {
    CTL_RESPONSE_SUCCESS = 0,
    CTL_RESPONSE_FAILED = 1,
    CTL_RESPONSE_USAGE_ERROR = 2,
    CTL_RESPONSE_NO_DAEMON = 3,
    CTL_RESPONSE_DENIED = 4,
    CTL_RESPONSE_TIMEOUT = 5,
    CTL_RESPONSE_PRECONDITION_FAILED = 6,
    /* The remaining text has no status line, because the connection closed early. */
    CTL_RESPONSE_TRUNCATED = 255,
};

struct ctl_response_part {
    /* Points into the response. Excludes the status line and the empty line after it. */
    const char *text;
    size_t text_bytes;
    int exit_status;
};

/*
 * Gets the next part of the response, starting at `*ret_offset`, and advances the offset past it.
 * Returns 1, or 0 if no part is left.
 */
int ctl_response_next_part(const char *response, size_t *ret_offset,
                           struct ctl_response_part *ret_part);

#endif
