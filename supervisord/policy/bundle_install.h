/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_install - what the root writer of a node has done with the cluster's generation of the
 * shared configuration. Root reports it to reghad, which passes it on to the other nodes.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_POLICY_BUNDLE_INSTALL_H
#define SUPERVISORD_POLICY_BUNDLE_INSTALL_H

#include <stdint.h>

/* The values are sent between nodes. */
enum bundle_install_status {
    BUNDLE_INSTALL_PENDING,
    BUNDLE_INSTALL_DONE,
    BUNDLE_INSTALL_UNABLE,   /* The node is at fault, for example because its disk is full. */
    BUNDLE_INSTALL_REJECTED, /* The change is at fault: the node works with the former files. */
    BUNDLE_INSTALL_CONFLICT, /* The generation is forged, or does not descend from the node's. */
    BUNDLE_INSTALL_STATUS_COUNT,
};

struct bundle_install {
    uint8_t status;
    uint8_t
        error; /* With BUNDLE_INSTALL_UNABLE, an errno value, or 0 if none describes the cause. */
};

bool bundle_install_has_failed(struct bundle_install install);

/* Returns a phrase whose subject is the node, such as "has not installed the files". */
const char *bundle_install_describe(struct bundle_install install);

#endif
