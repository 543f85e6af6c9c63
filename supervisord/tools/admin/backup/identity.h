/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * identity - gives a registry what clients know of a saved one: its name, certificate and users.
 *
 * The cluster keeps its own keys for the nodes, the probes and the tokens.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_IDENTITY_H
#define SUPERVISORD_ADMIN_BACKUP_IDENTITY_H

#include "base/net/url.h"
#include "supervisord/tools/admin/backup/saved.h"
#include "supervisord/tools/admin/change/target.h"

/* To initialize it, zero it. */
struct admin_identity {
    struct admin_target source;
    char name[URL_HOST_BYTES]; /* The DNS name that clients use, or "". */
    bool takes_all_settings;   /* Set by the caller, who then uses carry.h. */
};

/* `saved` must outlive `identity`. `registry_name` matters only if several registries were saved. */
int admin_identity_open(struct admin_identity *identity, const struct admin_saved *saved,
                        const char *registry_name, struct admin_call *call, struct err *err);
void admin_identity_fini(struct admin_identity *identity);

/* Whether the saved registry has a login that regha does not manage, such as a token server. */
bool admin_identity_has_external_login(const struct admin_identity *identity);

/* Prints a warning for each difference that remains for clients. */
void admin_identity_warn(const struct admin_identity *identity, const struct admin_target *target);

/* Edits the target's change, which `identity` must outlive. Returns 0 or a negative errno. */
int admin_identity_stage(const struct admin_identity *identity, struct admin_target *target,
                         struct err *err);

#endif
