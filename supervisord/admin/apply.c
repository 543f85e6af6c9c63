/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/admin/apply.h"

#include <errno.h>

#include "supervisord/admin/certificate.h"

/* Configuration management may run the command on all nodes at once. One of them wins. */
#define ATTEMPTS_MAX 5

static int apply_edits(struct admin_call *call, struct err *err)
{
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0)
        r = admin_change_take_local_edits(change, err);
    /* An edit may have changed the VIPs, which the own CA's certificate must list. */
    if (r == 0 && change->is_shared)
        r = admin_certificate_renew_due(change, false, err);
    if (r >= 0)
        r = admin_change_commit(change, err);
    if (r == 0 && change->is_shared && !call->is_changed)
        fputs("The cluster already has these files\n", call->out);
    admin_change_free(change);
    return r;
}

int admin_apply_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    int r = argc > 0 ? ADMIN_CALL_USAGE_ERROR : -EAGAIN;

    (void)argv;
    for (int attempt = 0; r == -EAGAIN && attempt < ATTEMPTS_MAX; attempt++)
        r = apply_edits(call, err);
    return r;
}
