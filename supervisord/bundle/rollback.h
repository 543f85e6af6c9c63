/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_return - what policy/bundle_trial is told of the registry here, and how a former bundle
 * comes back.
 */
#ifndef SUPERVISORD_BUNDLE_ROLLBACK_H
#define SUPERVISORD_BUNDLE_ROLLBACK_H

#include "supervisord/bundle/agreement.h"

struct bundle_trial_evidence bundle_rollback_gather(const struct agreement *agreement,
                                                    struct monotime now);

/* Begin to publish the former bundle, with the reason why the current one does not serve. */
void bundle_rollback_begin(struct agreement *agreement, const struct bundle_order_version *version,
                           struct monotime now);

/* Tell that the registry here serves with the current generation, if it had not before. */
void bundle_rollback_log_success(const struct agreement *agreement,
                                 const struct bundle_order_trial *before, struct monotime now);

#endif
