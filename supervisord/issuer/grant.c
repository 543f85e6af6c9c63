/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/grant.h"

#include <string.h>

/* '*' matches any text, including slashes. Only the last one is retried, which bounds the time. */
static bool matches_pattern(const char *pattern, const char *end, const char *name)
{
    const char *after_star = NULL, *retry_name = name;

    while (*name != '\0') {
        if (pattern < end && *pattern == '*') {
            after_star = ++pattern;
            retry_name = name;
        } else if (pattern < end && *pattern == *name) {
            pattern++;
            name++;
        } else if (after_star) {
            pattern = after_star;
            name = ++retry_name;
        } else {
            return false;
        }
    }
    while (pattern < end && *pattern == '*')
        pattern++;
    return pattern == end;
}

static unsigned get_actions(const struct htpasswd_rights *rights, const char *name)
{
    static const unsigned role_actions[HTPASSWD_ROLE_COUNT] = {
        [HTPASSWD_ROLE_PULL] = ISSUER_ACTION_PULL,
        [HTPASSWD_ROLE_PUSH] = ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH,
        [HTPASSWD_ROLE_ADMIN] = ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH | ISSUER_ACTION_DELETE};
    unsigned actions = htpasswd_may_list_catalog(rights) ? ISSUER_ACTION_CATALOG : 0;
    struct htpasswd_grant grant;

    for (size_t offset = 0; htpasswd_next_grant(rights, &offset, &grant);)
        if (matches_pattern(grant.pattern, grant.pattern + grant.pattern_length, name))
            actions |= role_actions[grant.role];
    return actions;
}

/* Unlike in a user's line, an empty list matches nothing. */
static unsigned get_pull_if_listed(const char *patterns, const char *name)
{
    const struct htpasswd_rights rights = {HTPASSWD_ROLE_PULL, patterns, strlen(patterns)};

    return rights.patterns_length > 0 ? get_actions(&rights, name) & ISSUER_ACTION_PULL : 0;
}

static const char *get_anonymous_patterns(const struct issuer_desired_state *settings)
{
    return settings->allows_anonymous_pull ? "*" : settings->anonymous_repositories;
}

bool issuer_grant_needs_login(const struct issuer_desired_state *settings,
                              const struct issuer_scopes *scopes, bool is_browser)
{
    bool needs_login = get_anonymous_patterns(settings)[0] == '\0';

    for (size_t i = 0; i < scopes->count; i++) {
        if (issuer_grant_decide(settings, NULL, &scopes->items[i]) != 0)
            return false;
        needs_login |= is_browser || scopes->items[i].actions == ISSUER_ACTION_CATALOG;
    }
    return needs_login;
}

unsigned issuer_grant_decide(const struct issuer_desired_state *settings,
                             const struct htpasswd_entry *user, const struct issuer_scope *scope)
{
    unsigned allowed = get_pull_if_listed(get_anonymous_patterns(settings), scope->name);

    /* The probes' line has no role, because it must also work until the roles are in effect. */
    if (user && htpasswd_has_name(user, HTPASSWD_PROBE_USER))
        allowed |= get_pull_if_listed(settings->probe_repositories, scope->name);
    else if (user)
        allowed |= get_actions(&user->rights, scope->name);
    return scope->actions & allowed;
}
