/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exemption - decides which new bundles of a pull-through cache need no trial.
 *
 * A cache gets a new bundle whenever the cluster's certificate or key changes. Its failure must not
 * roll such a change back.
 */
#ifndef SUPERVISORD_BUNDLE_EXEMPTION_H
#define SUPERVISORD_BUNDLE_EXEMPTION_H

#include "supervisord/bundle/agreement.h"

/* Whether the registry is an auxiliary cache, or a cache without its upstream. */
bool bundle_exemption_may_apply(const struct agreement *agreement);

/* Whether that is so, and `next` leaves the cache's own configuration as it is, or cannot be tested. */
bool bundle_exemption_applies(const struct agreement *agreement, const struct bundle_buffer *next);

#endif
