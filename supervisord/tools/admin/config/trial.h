/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trial - waits for the outcome of the trial of the bundles that this node has published. */
#ifndef SUPERVISORD_ADMIN_CONFIG_TRIAL_H
#define SUPERVISORD_ADMIN_CONFIG_TRIAL_H

#include "supervisord/settings/settings.h"

/* The longest time that the registries may need to restart and to pass or fail a trial. */
int64_t admin_trial_get_timeout_ns(const struct settings *settings);

/*
 * Sends `command`, which must print an outcome (bundle/outcome.h). Returns 0 if all registries serve
 * with the new bundles, -EINPROGRESS, or -EIO after a rollback.
 */
int admin_trial_check(const struct settings *settings, const char *command, struct err *err);

/* Repeats admin_trial_check() while it returns -EINPROGRESS. Returns its result or -ETIMEDOUT. */
int admin_trial_wait(const struct settings *settings, const char *command, struct err *err);

#endif
