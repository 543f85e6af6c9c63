/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/host.h"
#include "supervisord/tools/admin/config/audit.h"
#include "supervisord/tools/admin/config/stage.h"

struct settings *admin_session_read_settings(void)
{
    CLEANUP(cleanup_fclose) FILE *errors = fopen("/dev/null", "we");
    struct settings *settings = NULL;

    if (errors)
        (void)host_read_settings(settings_applied_select(ADMIN_REGHA_CONF), errors, NULL,
                                 &settings);
    return settings;
}

int admin_session_check_socket(struct err *err)
{
    const char *given = getenv(PROCESS_SOCKET_VARIABLE);

    if (!given || strcmp(given, PROCESS_RUNTIME_DIR "/control.sock") == 0)
        return 0;
    CLEANUP(admin_stage_free_settings) struct settings *settings = admin_session_read_settings();
    const char *own = settings ? settings->control.socket_path : "";
    CLEANUP(cleanup_free_string) char *given_target = realpath(given, NULL);
    CLEANUP(cleanup_free_string) char *own_target = realpath(own, NULL);
    if (settings && (strcmp(given, own) == 0 ||
                     (given_target && own_target && strcmp(given_target, own_target) == 0)))
        return 0;
    return err_set(
        err, EPERM,
        "this command uses the files in /etc, and %s is not the control socket of their reghad",
        given);
}

void admin_session_finish(const struct admin_call *call, int result)
{
    if (!call->is_changed || call->is_dry_run || call->is_audited || call->command[0] == '\0' ||
        (result < 0 && result != -ETIMEDOUT))
        return;
    CLEANUP(admin_stage_free_settings) struct settings *settings = admin_session_read_settings();
    admin_audit_log_local(call, settings ? settings_get_local_node_name(settings) : "");
}
