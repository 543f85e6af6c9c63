/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * scope - parses the access that a client requests, such as "repository:team/app:pull,push".
 *
 * Pure: no I/O, clock or global state. What is malformed or unknown is skipped, so it is never
 * granted. Source: Distribution's "Token Scope Documentation".
 */
#ifndef SUPERVISORD_ISSUER_SCOPE_H
#define SUPERVISORD_ISSUER_SCOPE_H

#include <stddef.h>

/* A push can mount each of the 127 layers that docker allows from another repository. */
#define ISSUER_SCOPES_MAX       128
#define ISSUER_SCOPE_NAME_BYTES 256

enum issuer_action {
    ISSUER_ACTION_PULL = 1 << 0,
    ISSUER_ACTION_PUSH = 1 << 1,
    ISSUER_ACTION_DELETE = 1 << 2,
    ISSUER_ACTION_CATALOG = 1 << 3, /* "registry:catalog:*". It never occurs with another action. */
};

struct issuer_scope {
    char name[ISSUER_SCOPE_NAME_BYTES]; /* A valid name of a repository, or "catalog". */
    unsigned actions;                   /* Mask of enum issuer_action. */
};

struct issuer_scopes {
    size_t count;
    struct issuer_scope items[ISSUER_SCOPES_MAX];
    bool is_truncated; /* A valid scope had no room. */
};

/* Adds the scopes of one `scope` parameter, which spaces separate. Those of one name are merged. */
void issuer_scope_parse(const char *text, size_t length, struct issuer_scopes *scopes);

/* Returns the name of a single action, as it appears in a token. */
const char *issuer_scope_get_action_name(unsigned action);

#endif
