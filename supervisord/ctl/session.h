/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * talk - words to reghad and its answer to a person: once, again and again, or line by line.
 */
#ifndef SUPERVISORD_CTL_SESSION_H
#define SUPERVISORD_CTL_SESSION_H

#include <stdbool.h>
#include <stdint.h>

struct ctl_session {
    const char *path;
    int64_t idle_timeout_ns;
    bool json;
};

/* Ask for `words`, joined by blanks. Prints the answer; returns the exit code. */
int ctl_session_run(const struct ctl_session *session, char *const *args, int count);

/* The same every `every_ns`, until a signal ends the program or nothing can be printed. */
int ctl_session_watch(const struct ctl_session *session, char *const *args, int count,
                      int64_t interval_ns);

/* Lines of standard input, with a prompt if it is a terminal. Returns the worst exit code. */
int ctl_session_run_stdin(const struct ctl_session *session);

#endif
