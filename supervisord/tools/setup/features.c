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

static bool lacks_shared_config(const struct setup_machine *machine,
                                const struct setup_options *options)
{
    (void)machine;
    (void)options;
    return !admin_shared_is_enabled();
}

static bool lacks_tls(const struct setup_machine *machine, const struct setup_options *options)
{
    (void)options;
    return !machine->registry.uses_tls;
}

static bool lacks_login(const struct setup_machine *machine, const struct setup_options *options)
{
    (void)options;
    return !machine->has_login;
}

static bool lacks_login_guard(const struct setup_machine *machine,
                              const struct setup_options *options)
{
    return machine->has_login || options->enables[SETUP_FEATURE_LOGIN];
}

/* Roles build on regha's own users, so a third-party token server stays. */
static bool lacks_roles(const struct setup_machine *machine, const struct setup_options *options)
{
    return machine->has_login ? strcmp(machine->registry.auth_backend, "htpasswd") == 0
                              : options->enables[SETUP_FEATURE_LOGIN];
}

/* The operator's own value stays, even if it is 0. */
static bool lacks_undo(const struct setup_machine *machine, const struct setup_options *options)
{
    const struct settings *settings = machine->settings;

    (void)options;
    return !setup_machine_is_configured(machine) ||
           !value_origin_is_set_in_file(settings->origins,
                                        &settings->registries[0].gc.keep_deleted_ns);
}

static const struct feature {
    bool (*is_lacking)(const struct setup_machine *machine, const struct setup_options *options);
    const char *question; /* NULL if the feature is selected without one. */
    /* Only the operator's own config.yml can have clients or a proxy that cannot use the feature. */
    bool is_implied_by_new_config;
} features[SETUP_FEATURE_COUNT] = {
    [SETUP_FEATURE_SHARED_CONFIG] =
        {lacks_shared_config, "Share the configuration, so that any node can change it for all?",
         false},
    [SETUP_FEATURE_TLS] = {lacks_tls, "Use TLS, with a new CA for this cluster?", false},
    [SETUP_FEATURE_LOGIN] = {lacks_login, "Require a login?", false},
    [SETUP_FEATURE_LOGIN_GUARD] = {lacks_login_guard, NULL, false},
    [SETUP_FEATURE_ROLES] = {lacks_roles, "Use roles, for which clients need a second port?", true},
    [SETUP_FEATURE_UNDO] = {lacks_undo, NULL, false},
};

static int name_first_user(struct setup_options *options, bool should_prompt, struct err *err)
{
    for (;;) {
        snprintf(options->login_user, sizeof(options->login_user), FIRST_USER);
        if (should_prompt && !setup_prompt_text("Name of the first user", options->login_user,
                                                sizeof(options->login_user)))
            return err_set(err, ECANCELED, SETUP_PROMPT_NO_ANSWER);
        if (admin_htpasswd_validate_name(options->login_user, err) == 0)
            return 0;
        printf("  %s\n", err->text);
    }
}

int setup_features_select(const struct setup_machine *machine, struct setup_options *options,
                          bool should_prompt, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(features); i++) {
        const bool is_implied =
            features[i].is_implied_by_new_config && machine->needs_new_registry_config;
        const char *question = should_prompt && !is_implied ? features[i].question : NULL;

        if (!options->enables[i] && features[i].is_lacking(machine, options))
            options->enables[i] = !question || setup_prompt_confirm(question, true);
    }
    if (options->enables[SETUP_FEATURE_LOGIN] && options->login_user[0] == '\0')
        return name_first_user(options, should_prompt, err);
    return 0;
}
