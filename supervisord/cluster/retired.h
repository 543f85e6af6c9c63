/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retired - the cluster's record of its former keys and removed nodes, a shared file.
 *
 * A node that has missed a key rotation or its own removal still sends requests with its old key.
 * The record lets a current node authenticate such a request and reply under the same key. A node
 * accepts replies only under the key that it sends with, so a retired key cannot mislead a node
 * that has a newer one.
 */
#ifndef SUPERVISORD_CLUSTER_RETIRED_H
#define SUPERVISORD_CLUSTER_RETIRED_H

#include "supervisord/cluster/request_crypto.h"
#include "supervisord/settings/settings.h"

#define RETIRED_PATH       "/etc/regha/retired"
#define RETIRED_KEYS_MAX   64
#define RETIRED_NODES_MAX  32
#define RETIRED_TEXT_BYTES 16384

struct retired_node {
    char name[SETTINGS_NAME_BYTES];
    struct address address;
    bool has_current_key; /* No key was retired since the removal. */
};

/* Both lists begin with the oldest entry, which is dropped when the list is full. */
struct retired {
    size_t key_count, node_count;
    struct request_crypto_key keys[RETIRED_KEYS_MAX]; /* Subkeys for requests. */
    struct retired_node nodes[RETIRED_NODES_MAX];
};

/* Skips lines that it does not know. */
void retired_parse(const char *text, struct retired *ret_retired);
void retired_format(const struct retired *retired, char text[RETIRED_TEXT_BYTES]);

/* Returns the removed node that had this address, or NULL. */
const struct retired_node *retired_find_node(const struct retired *retired,
                                             const struct address *address);

/* Records a change of the node list, and of the cluster key. Both return whether there was one. */
bool retired_update_nodes(struct retired *retired, const struct settings *old,
                          const struct settings *new);
bool retired_update_keys(struct retired *retired, const char *old_hex, const char *new_hex);

#endif
