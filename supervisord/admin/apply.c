/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/admin/apply.h"

#include "supervisord/admin/change.h"

int admin_apply_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    struct admin_change *change = NULL;

    (void)argv;
    if (argc > 0)
        return ADMIN_CALL_USAGE_ERROR;
    int r = admin_change_begin(call, &change, err);
    if (r == 0)
        r = admin_change_take_local_edits(change, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    return r;
}
