/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rollback - checks whether the local registry works with a new configuration bundle, and rolls
 * back to the previous bundle if not. The decision itself is made in policy/bundle_trial.h.
 */
#ifndef SUPERVISORD_BUNDLE_ROLLBACK_H
#define SUPERVISORD_BUNDLE_ROLLBACK_H

#include "supervisord/bundle/agreement.h"

struct bundle_trial_inputs bundle_rollback_gather_registry_health(const struct agreement *agreement,
                                                                  struct monotime now);

/* Records, outside a trial, whether the registry accepts the credentials of its readiness probe. */
void bundle_rollback_note_credentials(struct agreement *agreement);

/* Starts publishing the previous bundle, with the reason why the current one has failed. */
void bundle_rollback_begin(struct agreement *agreement,
                           const struct bundle_consensus_version *version, struct monotime now);

/*
 * Logs a message if the registry has just proved to work with a newly published configuration
 * bundle. `previous_config_trial` is the state of that check before the current evaluation.
 */
void bundle_rollback_log_config_trial_passed(
    const struct agreement *agreement, const struct bundle_config_trial *previous_config_trial,
    struct monotime now);

#endif
