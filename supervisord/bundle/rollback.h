/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rollback - collects the local evidence for policy/bundle_trial, and rolls back to the previous
 * bundle.
 */
#ifndef SUPERVISORD_BUNDLE_ROLLBACK_H
#define SUPERVISORD_BUNDLE_ROLLBACK_H

#include "supervisord/bundle/agreement.h"

struct bundle_trial_inputs bundle_rollback_gather_inputs(const struct agreement *agreement,
                                                         struct monotime now);

/* Starts publishing the previous bundle, with the reason why the current one has failed. */
void bundle_rollback_begin(struct agreement *agreement, const struct bundle_order_version *version,
                           struct monotime now);

/*
 * Logs that the local registry serves with the current generation, if its trial was still open in
 * `before`.
 */
void bundle_rollback_log_success(const struct agreement *agreement,
                                 const struct bundle_order_trial *previous_trial,
                                 struct monotime now);

#endif
