/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * session - sends commands to reghad and prints the responses: once, repeatedly, or line by line
 * from standard input.
 */
#ifndef SUPERVISORD_CTL_SESSION_H
#define SUPERVISORD_CTL_SESSION_H

#include <stdint.h>

struct ctl_session {
    const char *socket_path;
    int64_t idle_timeout_ns;
    bool use_json;
};

/* Sends `args`, joined by spaces, and prints the response. Returns the exit status. */
int ctl_session_run_command(const struct ctl_session *session, char *const *args, int arg_count);

/* Repeats the command every `interval_ns`, until a signal ends the program or the output fails. */
int ctl_session_repeat_command(const struct ctl_session *session, char *const *args, int arg_count,
                               int64_t interval_ns);

/*
 * Runs each line of standard input, with a prompt on a terminal. Returns the highest exit status.
 */
int ctl_session_run_stdin(const struct ctl_session *session);

#endif
