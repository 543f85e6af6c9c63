/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/features.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/settings/syntax/value_origin.h"
#include "supervisord/tools/admin/htpasswd.h"
#include "supervisord/tools/admin/shared.h"
#include "supervisord/tools/setup/prompt.h"

#define FIRST_USER "admin"

static bool is_lacking(const struct setup_machine *machine, const struct setup_options *options,
                       enum setup_feature feature)
{
    switch (feature) {
    case SETUP_FEATURE_SHARED_CONFIG:
        return !admin_shared_is_enabled();
    case SETUP_FEATURE_TLS:
        return !machine->registry.uses_tls;
    case SETUP_FEATURE_LOGIN:
        return !machine->has_login;
    case SETUP_FEATURE_LOGIN_GUARD:
        return machine->has_login || options->enables[SETUP_FEATURE_LOGIN];
    case SETUP_FEATURE_ROLES: /* Roles build on regha's own users, so a third-party token server stays. */
        return machine->has_login ? strcmp(machine->registry.auth_backend, "htpasswd") == 0
                                  : options->enables[SETUP_FEATURE_LOGIN];
    case SETUP_FEATURE_UNDO: /* The operator's own value stays, even if it is 0. */
        return !setup_machine_is_configured(machine) ||
               !value_origin_is_set_in_file(machine->settings->origins,
                                            &machine->settings->registries[0].gc.keep_deleted_ns);
    case SETUP_FEATURE_COUNT:
        break;
    }
    return false;
}

/* A feature without a question is always selected. */
static const char *const questions[SETUP_FEATURE_COUNT] = {
    [SETUP_FEATURE_SHARED_CONFIG] =
        "Share the configuration, so that any node can change it for all?",
    [SETUP_FEATURE_TLS] = "Use TLS, with a new CA for this cluster?",
    [SETUP_FEATURE_LOGIN] = "Require a login?",
    [SETUP_FEATURE_ROLES] = "Use roles, for which clients need a second port?",
};

static int name_first_user(struct setup_options *options, bool should_prompt, struct err *err)
{
    for (;;) {
        snprintf(options->login_user, sizeof(options->login_user), FIRST_USER);
        if (should_prompt && setup_prompt_text("Name of the first user", options->login_user,
                                               sizeof(options->login_user), err) < 0)
            return -ECANCELED;
        if (admin_htpasswd_validate_name(options->login_user, err) == 0)
            return 0;
        printf("  %s\n", err->text);
    }
}

int setup_features_select(const struct setup_machine *machine, struct setup_options *options,
                          bool should_prompt, struct err *err)
{
    for (enum setup_feature i = 0; i < SETUP_FEATURE_COUNT; i++) {
        /* Only the operator's own config.yml can have clients or a proxy that cannot use roles. */
        const bool is_implied = i == SETUP_FEATURE_ROLES && machine->needs_new_registry_config;
        const char *question = should_prompt && !is_implied ? questions[i] : NULL;

        if (!options->enables[i] && is_lacking(machine, options, i))
            options->enables[i] = !question || setup_prompt_confirm(question, true);
    }
    if (options->enables[SETUP_FEATURE_LOGIN] && options->login_user[0] == '\0')
        return name_first_user(options, should_prompt, err);
    return 0;
}
