/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/intent.h"

#include <fnmatch.h>
#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/rule.h"
#include "supervisord/world/redact.h"

static bool is_secret(const struct admin_values_difference *difference)
{
    const char *name = strrchr(difference->key, '.');
    const char *value = difference->to ? difference->to : difference->from;
    CLEANUP(cleanup_free_string) char *redacted = redact_copy(value);

    /* This only names a key of the storage's key server. */
    if (fnmatch("config.yml*.storage.s3.keyid", difference->key, 0) == 0)
        return false;
    return admin_rule_find(difference->key) == ADMIN_RULE_SECRET || !redacted ||
           strcmp(redacted, value) != 0 || (name && redact_is_secret_name(name, strlen(name)));
}

bool admin_check_intent_must_keep(const struct admin_check_intent_side *before,
                                  const struct admin_check_intent_side *after)
{
    struct arena *arena = arena_new();
    struct admin_values from = {.length = 0}, to = {.length = 0};
    struct err ignored_err;
    bool must_keep = !arena ||
                     admin_flatten_files_with_secrets(before->files, before->settings, arena, &from,
                                                      &ignored_err) < 0 ||
                     admin_flatten_files_with_secrets(after->files, after->settings, arena, &to,
                                                      &ignored_err) < 0;

    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, from, to)
        must_keep |= is_secret(&difference) || admin_rule_affects_access(difference.key);
    arena_free(arena);
    return must_keep;
}
