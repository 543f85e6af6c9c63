/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * epoch - keeps this node's votes apart from those of another history of the configuration.
 *
 * A new cluster and each forced removal start an epoch. Nodes of different epochs ignore each
 * other's votes and bundles, whatever their numbers. Root writes two files next to the directory of
 * the bundles (admin/shared/epoch.h), and reghad reads them when it starts or reloads.
 */
#ifndef SUPERVISORD_BUNDLE_EPOCH_H
#define SUPERVISORD_BUNDLE_EPOCH_H

#include "supervisord/bundle/agreement.h"

/* Holds the digest that identifies the epoch. */
#define BUNDLE_EPOCH_SUFFIX ".epoch"
/* Exists if this node has joined from another history, so that its votes and bundles are void. */
#define BUNDLE_EPOCH_OBSOLETE_SUFFIX ".obsolete"

/*
 * Reads the epoch. Obsolete votes and bundles are set aside, and the agreements must then be loaded
 * again. Returns whether the peers' reports are void.
 */
bool bundle_epoch_apply(struct bundle_replication *replication, struct monotime now);

/* An older release and a node without a shared configuration send "", which matches any epoch. */
bool bundle_epoch_differs(const struct bundle_replication *replication, const char *peer_epoch);

#endif
