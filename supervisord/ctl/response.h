/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * answer - what reghad answered, part by part: text, and the "# rc=N" after it.
 *
 * Pure.
 */
#ifndef SUPERVISORD_CTL_RESPONSE_H
#define SUPERVISORD_CTL_RESPONSE_H

#include <stddef.h>

enum ctl_response_code {
    CTL_RESPONSE_DONE = 0,
    CTL_RESPONSE_FAILED = 1,
    CTL_RESPONSE_USAGE = 2,
    CTL_RESPONSE_NO_DAEMON = 3,
    CTL_RESPONSE_DENIED = 4,
    CTL_RESPONSE_TIMEOUT = 5,
    CTL_RESPONSE_PRECONDITION_FAILED = 6,
    CTL_RESPONSE_TRUNCATED = 255, /* the rest has no code: the connection ended within */
};

struct ctl_response_part {
    const char *text; /* in the answer; without the line of the code and the empty one after it */
    size_t text_bytes;
    int code;
};

/* The part at `*ret_at`, which is moved behind it. Returns 0 when there is none left, else 1. */
int ctl_response_next(const char *response, size_t *ret_offset, struct ctl_response_part *ret_part);

#endif
