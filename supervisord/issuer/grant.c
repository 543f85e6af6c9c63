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

static bool matches_any_pattern(const char *patterns, size_t length, const char *name)
{
    for (size_t start = 0, end; start < length; start = end + 1) {
        const char *comma = memchr(patterns + start, ',', length - start);

        end = comma ? (size_t)(comma - patterns) : length;
        if (matches_pattern(patterns + start, patterns + end, name))
            return true;
    }
    return false;
}

static unsigned get_user_actions(const struct issuer_desired_state *settings,
                                 const struct htpasswd_entry *user, const char *name)
{
    static const unsigned role_actions[HTPASSWD_ROLE_COUNT] = {
        [HTPASSWD_ROLE_PULL] = ISSUER_ACTION_PULL,
        [HTPASSWD_ROLE_PUSH] = ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH,
        [HTPASSWD_ROLE_ADMIN] = ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH | ISSUER_ACTION_DELETE};
    const struct htpasswd_rights *rights = &user->rights;
    const char *probed = settings->probe_repositories;

    /* The probes' line has no role, because it must also work until the roles are in effect. */
    if (htpasswd_has_name(user, HTPASSWD_PROBE_USER))
        return matches_any_pattern(probed, strlen(probed), name) ? ISSUER_ACTION_PULL : 0;
    /* The catalog lists all repositories, so it is not for a user with patterns. */
    if (htpasswd_is_unlimited(rights))
        return role_actions[rights->role] | ISSUER_ACTION_CATALOG;
    return rights->patterns_length == 0 ||
                   matches_any_pattern(rights->patterns, rights->patterns_length, name)
               ? role_actions[rights->role]
               : 0;
}

unsigned issuer_grant_decide(const struct issuer_desired_state *settings,
                             const struct htpasswd_entry *user, const struct issuer_scope *scope)
{
    const unsigned public_actions = settings->allows_anonymous_pull ? ISSUER_ACTION_PULL : 0;

    return scope->actions &
           (public_actions | (user ? get_user_actions(settings, user, scope->name) : 0));
}
