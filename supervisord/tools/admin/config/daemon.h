/* SPDX-License-Identifier: GPL-2.0-or-later */
/* daemon - sends commands to this node's reghad, and makes it read changed files. */
#ifndef SUPERVISORD_ADMIN_CONFIG_DAEMON_H
#define SUPERVISORD_ADMIN_CONFIG_DAEMON_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Runs one command line, as reghactl does. `ret_output`, unless NULL, receives the output of a
 * successful command, which the caller frees. Returns 0, -ECONNREFUSED if reghad is not running,
 * -EPERM if a precondition is not met, or -EIO. `settings` supplies the socket and may be NULL.
 */
__attribute__((format(printf, 4, 5))) int admin_daemon_command(const struct settings *settings,
                                                               char **ret_output, struct err *err,
                                                               const char *format, ...);

bool admin_daemon_is_running(const struct settings *settings);

/* Runs a command that prints "yes" or "no". Returns false if reghad does not answer. */
__attribute__((format(printf, 2, 3))) bool admin_daemon_is_true(const struct settings *settings,
                                                                const char *format, ...);

/* Whether keys or credentials differ, which systemd passes to reghad only when it starts. */
bool admin_daemon_have_secrets_changed(const struct admin_snapshot *a,
                                       const struct admin_snapshot *b);

/* Makes reghad use the files on disk. Returns -ECONNREFUSED if reghad is not running. */
int admin_daemon_reload(const struct settings *settings, bool have_secrets_changed,
                        struct err *err);

/* Waits between two queries of a condition. */
void admin_daemon_pause(void);

/*
 * Returns true if reghad keeps answering `bundle admin QUERY` with the name of a node that lacks a
 * feature. Returns false if reghad is not running.
 */
bool admin_daemon_find_unsupporting_node(const struct settings *settings, const char *query,
                                         char ret_node[SETTINGS_NAME_BYTES]);

#endif
