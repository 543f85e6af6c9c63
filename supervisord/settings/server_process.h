/* SPDX-License-Identifier: GPL-2.0-or-later */
/* server_process - examines the process of a storage server as root, and passes results to reghad. */
#ifndef SUPERVISORD_SETTINGS_SERVER_PROCESS_H
#define SUPERVISORD_SETTINGS_SERVER_PROCESS_H

#include <sys/types.h>

#include "base/ipc/wire.h"
#include "base/strbuf.h"

/*
 * Returns the PID of `NAME server` in this network namespace, or 0. The lowest UID wins, so that a
 * login user's own server cannot hide the system's.
 */
int server_process_find(const char *name);

/*
 * Searches a list of NUL-terminated words, such as /proc/PID/cmdline, for one that starts with
 * `prefix`. Adds the rest of that word to `value`, or the next word if there is no rest.
 */
bool server_process_find_word(int pid, const char *list, const char *prefix, struct strbuf *value);

/* Returns (uid_t)-1 if the process has ended. */
uid_t server_process_read_real_uid(int pid);

/* Adds the command line to `text`, with a space after each word. */
void server_process_read_arguments(int pid, struct strbuf *text);

/* Both return 0 or a negative errno. */
int server_process_save(const char *path, const struct wire_layout *layout, const void *result);
int server_process_load(const char *path, const struct wire_layout *layout, void *ret_result);

#endif
