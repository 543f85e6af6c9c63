/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/registry/program.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/distribution/yaml_value.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/setup/adopt/adoption.h"
#include "supervisord/tools/setup/choices/rebuild/drill.h"
#include "supervisord/tools/setup/plan/registry/choice.h"
#include "supervisord/tools/setup/plan/registry/token_keys.h"
#include "supervisord/tools/setup/system/package.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static bool has_program(const struct settings_registry *registry)
{
    return access(registry->params.argv, X_OK) == 0;
}

static bool can_install_program(const struct settings_registry *registry)
{
    return strcmp(registry->params.argv, REGISTRY_VERSION_2_PROGRAM) == 0 &&
           setup_package_can_install();
}

static int select_version(struct admin_target *target, int major_version, bool replaces_version_2,
                          struct err *err)
{
    int r = admin_registry_program_select(target, major_version, err);

    if (r == 0 && replaces_version_2)
        r = setup_registry_token_keys_stage(target, err);
    if (r >= 0)
        r = admin_registry_program_check_settings(target, major_version, err);
    return r < 0 ? r : 0;
}

/* A new cluster. */

static bool may_need_version_2(const struct setup_adoption *adoption)
{
    const struct setup_source *source = &adoption->source;
    const char *accepts_schema1 =
        setup_source_config_get(&source->config, "compatibility.schema1.enabled");

    if (source->storage.config.major_version == 3)
        return false;
    return adoption->images.has_legacy_images || adoption->access.users.has_token_server ||
           yaml_value_parse_scalar(accepts_schema1, true).boolean;
}

static bool continues_version_2(const struct setup_choices *choices)
{
    if (choices->adoption)
        return may_need_version_2(choices->adoption);
    return choices->drill &&
           admin_registry_program_get_version(choices->drill->source.registry) == 2;
}

int setup_registry_program_stage(const struct setup_machine *machine,
                                 const struct setup_choices *choices, struct admin_change *change,
                                 struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    if (r < 0)
        return r;
    const struct setup_registry_facts facts = {
        .has_version_3 = admin_registry_program_is_installed(3),
        .has_version_2 = access(admin_registry_program_find(2), X_OK) == 0,
        .has_fresh_config = machine->needs_new_registry_config,
        .continues_version_2 = continues_version_2(choices)};
    if (!setup_registry_choice_is_version_3(&facts)) {
        if (facts.has_version_3)
            fputs("keep Distribution 2.8; `reghactl registry upgrade` moves to version 3 later\n",
                  change->call->out);
        return admin_registry_program_select(&target, 2, err);
    }
    if (facts.continues_version_2 && choices->adoption &&
        choices->adoption->images.has_legacy_images)
        return err_set(
            err, EPERM,
            "Distribution 3 cannot serve the legacy images; convert or delete them, or install %s on every node",
            registry_version_get(2)->package);
    if (facts.continues_version_2 || !facts.has_fresh_config)
        fputs(
            "use Distribution 3, because 2.8 is not installed; afterwards,\n" ADMIN_REGISTRY_PROGRAM_LEGACY_HINT
            "\n",
            change->call->out);
    return select_version(&target, 3, facts.continues_version_2, err);
}

/* A rebuilt cluster. */

/* This precedes the plan, because the restored files depend on whether a mirror has the package. */
static bool install_saved_version(const struct setup_options *options,
                                  const struct settings_registry *saved)
{
    if (!can_install_program(saved))
        return false;
    if (options->dry_run)
        puts("Setup would install " REGISTRY_VERSION_2_PACKAGE
             " to keep Distribution 2.8. If that fails:");
    else if (options->assume_yes ||
             setup_prompt_confirm_if_interactive(
                 options, "Install " REGISTRY_VERSION_2_PACKAGE " now, to keep Distribution 2.8?",
                 true))
        setup_package_install(REGISTRY_VERSION_2_PACKAGE);
    if (!has_program(saved))
        return false;
    puts("That package stays installed even if you cancel the rebuild.");
    return true;
}

int setup_registry_program_stage_saved(const struct setup_options *options,
                                       const struct settings_registry *saved,
                                       struct admin_change *change, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int saved_version = admin_registry_program_get_version(saved);
    const int other_version = saved_version == 2 ? 3 : 2;

    if (has_program(saved) || saved_version == 0 ||
        !admin_registry_program_is_installed(other_version) ||
        install_saved_version(options, saved))
        return 0;
    fprintf(stderr,
            "Warning: registry \"%s\" will use %s, because this machine lacks %s.\n"
            "To keep the saved version, install %s first.\n",
            saved->params.name, registry_version_get(other_version)->name, saved->params.argv,
            registry_version_get(saved_version)->package);
    if (other_version == 3)
        fputs("After the restore, " ADMIN_REGISTRY_PROGRAM_LEGACY_HINT ".\n", stderr);
    const int r = admin_target_open(change, saved->params.name, &target, err);
    return r < 0 ? r : select_version(&target, other_version, saved_version == 2, err);
}

/* The check. */

static int check_registry(const struct setup_machine *machine,
                          const struct settings_registry *registry, struct err *err)
{
    const char *program = registry->params.argv;
    const struct registry_version *version = registry_version_find_by_program(program);

    /* The plan installs the package, and warns if that fails. */
    if (has_program(registry) || can_install_program(registry))
        return 0;
    if (!setup_machine_is_configured(machine)) {
        fprintf(stderr,
                "Warning: this machine has no registry program, so it cannot serve. Install\n"
                "%s first. If you install it after setup, also run\n"
                "`reghactl registry upgrade`.\n",
                registry_version_get(3)->package);
        return 0;
    }
    const int r =
        err_set(err, ENOENT, "the cluster's registry is %s, which this machine lacks; install %s",
                program, version ? version->package : "that program");
    if (machine->join && version && version->major == 3)
        return r;
    fprintf(stderr, "Warning: %s.\n", err->text);
    if (version && version->major == 2 && admin_registry_program_is_installed(3))
        fputs("Or move the cluster to Distribution 3 with `reghactl registry upgrade`.\n", stderr);
    return 0;
}

int setup_registry_program_check(const struct setup_machine *machine,
                                 const struct settings *settings, struct err *err)
{
    int r = 0;

    if (!settings_may_local_node_serve(settings))
        return 0;
    for (size_t i = 0; r == 0 && i < settings->registry_count; i++)
        r = check_registry(machine, &settings->registries[i], err);
    return r;
}
