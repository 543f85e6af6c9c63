/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * client - sends one request to reghad's control socket and reads the complete response.
 *
 * The client keeps waiting as long as data arrives. While a command is running, reghad sends
 * something at least once per second.
 */
#ifndef SUPERVISORD_CTL_CLIENT_H
#define SUPERVISORD_CTL_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define CTL_CLIENT_RESPONSE_BYTES_MAX (16 * 1024 * 1024)

struct ctl_client_params {
    const char *socket_path;
    int64_t idle_timeout_ns; /* Time out after this long without data. */
    /* Optional. Called for each "# ..." progress line, without its newline. */
    void (*on_progress)(void *owner, const char *line);
    void *owner;
};

/*
 * Sends `line`, which includes its newline, and reads until end of file. `ret_response` is a
 * NUL-terminated heap string. On failure, sets `err` and returns -ENOENT or -ECONNREFUSED if reghad
 * is not running, -EACCES if access is denied, -ETIMEDOUT, or -ECONNRESET if the response was cut
 * off.
 */
int ctl_client_send_request(const struct ctl_client_params *params, const char *line,
                            char **ret_response, struct err *err);

#endif
