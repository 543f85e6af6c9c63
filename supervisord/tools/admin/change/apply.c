/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/change/apply.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/change/target.h"
#include "supervisord/tools/admin/config/clients.h"
#include "supervisord/tools/admin/tls/certificate.h"

/* Configuration management may run the command on all nodes at once. One of them wins. */
#define ATTEMPTS_MAX 5

/* Another node's change may have replaced the edits that the operator wants to apply. */
static int report_result(struct admin_call *call, struct err *err)
{
    const bool were_edits_displaced = admin_state_has_displaced_edits();

    if (!call->is_dry_run)
        admin_state_clear_displaced_edits();
    if (call->is_changed)
        return 0;
    if (were_edits_displaced)
        return err_set(
            err, EPERM,
            "another change was committed first, so this node's edits were moved to backup "
            "files; make your edits again in the current files");
    fputs("The cluster already has these files\n", call->out);
    return 0;
}

static int discard_edits(struct admin_call *call, struct err *err)
{
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0)
        r = admin_change_discard_local_edits(change, err);
    admin_change_free(change);
    return r;
}

/* `registry` is the name given to `bundle publish`, which must exist, or NULL. */
static int apply_edits(struct admin_call *call, const char *registry, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0)
        r = admin_change_take_local_edits(change, err);
    if (r == 0 && registry)
        r = admin_target_open(change, registry, &target, err);
    if (r == 0)
        r = admin_clients_check_edits(call, &change->files, &change->base, err);
    /* An edit may have changed the VIPs, which the own CA's certificate must list. */
    if (r == 0)
        r = admin_certificate_renew_due(change, false, err);
    if (r >= 0) {
        change->client_trial_mode = ADMIN_CHECK_TRIAL_ROLL_BACK;
        r = admin_change_commit(change, err);
    }
    if (r == 0)
        r = report_result(call, err);
    admin_change_free(change);
    return r;
}

int admin_apply_run(struct admin_call *call, struct err *err)
{
    int r = -EAGAIN;

    if (cli_line_has(call->line, "--discard"))
        return discard_edits(call, err);
    for (int attempt = 0; r == -EAGAIN && attempt < ATTEMPTS_MAX; attempt++)
        r = apply_edits(call, cli_line_get(call->line, "--registry"), err);
    return r;
}
