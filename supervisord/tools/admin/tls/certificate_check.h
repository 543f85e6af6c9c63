/* SPDX-License-Identifier: GPL-2.0-or-later */
/* certificate_check - refuses a change that gives a registry a certificate that clients reject. */
#ifndef SUPERVISORD_ADMIN_TLS_CERTIFICATE_CHECK_H
#define SUPERVISORD_ADMIN_TLS_CERTIFICATE_CHECK_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct admin_certificate_check {
    const struct admin_call *call;
    const struct admin_snapshot *base;
    struct admin_snapshot *files; /* A forced certificate gets CERTIFICATE_FORCED_LINE. */
    struct arena *arena;
    bool has_confirmed_name; /* The operator has named a host of the new certificate. */
};

/*
 * `settings` is the result of validating the new files. A fault is only a warning with --force,
 * or if the previous certificate had it too. A certificate that stays the same is not checked.
 */
int admin_certificate_check_run(const struct admin_certificate_check *check,
                                const struct settings *settings, struct err *err);

#endif
