/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/takeover/takeover.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/adopt/images.h"
#include "supervisord/tools/setup/adopt/takeover/files.h"
#include "supervisord/tools/setup/adopt/takeover/old_registry.h"
#include "supervisord/tools/setup/adopt/takeover/report.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

/* Whether the options leave the registry in the directory or the bucket that `current` has. */
static bool keeps_location(const struct setup_choices *choices, const struct setup_answers *current)
{
    const struct setup_answers *given = &choices->answers;

    if (choices->store_directory[0] != '\0')
        return false;
    if (given->directory[0] != '\0' || current->directory[0] != '\0')
        return setup_directory_is_same(given->directory, current->directory);
    return given->bucket[0] == '\0' || strcmp(given->bucket, current->bucket) == 0;
}

static bool names_other_storage(const struct setup_choices *choices,
                                const struct setup_answers *current)
{
    /* The scheme does not count, because setup chooses https if the storage requires it. */
    const char *server = strchr(choices->answers.minio_url, ':');

    return setup_choices_name_storage(choices) &&
           (!keeps_location(choices, current) ||
            (server && strcmp(server, strchrnul(current->minio_url, ':')) != 0));
}

static int take_over(struct setup_machine *machine, const struct setup_old_registry *old,
                     const struct setup_options *options, struct setup_choices *choices,
                     struct err *err)
{
    if (admin_shared_is_enabled())
        return err_set(err, EPERM, "this node belongs to a cluster; import with `reghactl import`");
    if (old->values.directory[0] == '\0' && old->values.bucket[0] == '\0')
        return err_set(err, ENAMETOOLONG, "the name of the registry's storage is too long");
    if (requirements_is_loopback_only(&old->info))
        fprintf(stderr,
                "Warning: the registry listens only on %s, so nothing answers at the VIP without "
                "your own proxy. `reghactl adopt` has no such limit.\n",
                old->info.listen_address);
    /* Only a package's example, at which nobody can log in, is replaced. */
    machine->needs_new_registry_config &= old->info.auth_backend[0] != '\0';
    if (machine->needs_new_registry_config && options->assume_yes &&
        !choices->selects_recommended && !choices->enables[SETUP_FEATURE_LOGIN])
        return err_set(err, EPERM,
                       "the registry admits nobody, and would become open to all; add "
                       "--recommended or --login");
    setup_answers_fill_missing(&machine->configured_values, &old->values);
    memcpy(machine->configured_values.directory, old->values.directory,
           sizeof(old->values.directory));
    choices->is_move_pending = names_other_storage(choices, &old->values);
    const int r = setup_old_registry_check_unit(old, err);
    if (r == 0 && choices->is_move_pending)
        setup_adopt_images_warn_before_move(&old->location);
    return r;
}

int setup_takeover_prepare(struct setup_machine *machine, const struct setup_options *options,
                           struct setup_choices *choices, struct err *err)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {.info.port = 0};
    int r = setup_old_registry_load(&old, err);

    if (r == 0)
        r = setup_old_registry_check_images(&old, err);
    if (r < 0)
        return err_set(err, -r, "nothing to adopt: %s. For a container, run `reghactl adopt`",
                       err->text);
    return take_over(machine, &old, options, choices, err);
}

static int refuse_replacement(const struct setup_old_registry *old, bool has_images,
                              struct err *err)
{
    if (!has_images)
        return err_set(err, EEXIST,
                       "cannot check the running docker-registry for images: %s; stop it to begin "
                       "without them",
                       err->text);
    return err_set(err, EEXIST,
                   "docker-registry serves images from %s; run `reghactl adopt` or add --adopt "
                   "to import them, or stop it to begin without them",
                   old->location.name);
}

/* `reghactl adopt` needs a new storage, and has no option that changes the clients' access. */
static enum setup_takeover_answer prompt_for_import(const struct setup_choices *given,
                                                    bool is_same_location)
{
    const bool needs_takeover = is_same_location || given->enables[SETUP_FEATURE_LOGIN] ||
                                (given->enables[SETUP_FEATURE_TLS] && !given->certificate_path) ||
                                given->dns_name_count > 0 || given->uses_node_proxy;

    if (needs_takeover)
        puts(
            "With these options, an import is the older takeover in place, which stops that registry at once.\n"
            "To build the cluster beside it instead, press Ctrl-C and run `reghactl adopt`.");
    else
        puts(
            "`reghactl adopt` builds the cluster beside it, and replaces it after a confirmation.");
    if (!setup_prompt_confirm("Import them, with its users and its certificate?", true))
        return SETUP_TAKEOVER_NO_IMPORT;
    return needs_takeover ? SETUP_TAKEOVER_IN_PLACE : SETUP_TAKEOVER_WITH_ADOPT;
}

int setup_takeover_offer(const struct setup_options *options, struct err *err)
{
    const struct setup_choices *choices = &options->given;
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {.info.port = 0};
    struct err ignored_err;

    if (setup_old_registry_load(&old, &ignored_err) < 0)
        return 0;
    const bool is_same_location = keeps_location(choices, &old.values);
    if (is_same_location && !names_other_storage(choices, &old.values))
        return 0;
    const int r = setup_old_registry_check_images(&old, err);
    if (r == -ENOENT)
        return 0;
    if (r == 0 && !options->assume_yes && setup_prompt_has_terminal()) {
        printf("This machine's docker-registry has images in %s.\n", old.location.name);
        return (int)prompt_for_import(choices, is_same_location);
    }
    /* The same bucket at another address can be the same storage, so the plan only warns. */
    if (is_same_location || !setup_old_registry_is_running(&old))
        return 0;
    return refuse_replacement(&old, r == 0, err);
}

static bool is_pending_here(const struct setup_machine *machine)
{
    char node[SETTINGS_NAME_BYTES];

    return setup_takeover_files_read_marker(node) &&
           strcmp(node, settings_get_local_node_name(machine->settings)) == 0;
}

int setup_takeover_resume(const struct setup_machine *machine, enum setup_request request,
                          struct setup_choices *choices, struct err *err)
{
    if (request == SETUP_REQUEST_TAKE_OVER && !setup_choices_name_storage(choices) &&
        !admin_garage_files_get_directory(machine->settings))
        return err_set(err, EINVAL, "the images have yet to move; repeat the storage's options");
    choices->is_move_pending = true;
    return 0;
}

bool setup_takeover_is_repetition(const struct setup_machine *machine,
                                  const struct setup_choices *choices)
{
    return choices->store_directory[0] != '\0' ||
           !names_other_storage(choices, &machine->configured_values);
}

void setup_takeover_split_choices(const struct setup_machine *machine,
                                  struct setup_choices *choices, struct setup_choices *ret_move)
{
    const char *garage_directory = admin_garage_files_get_directory(machine->settings);
    struct setup_answers *answers = &choices->answers;

    if (choices->is_move_pending && garage_directory && !setup_choices_name_storage(choices))
        snprintf(choices->store_directory, sizeof(choices->store_directory), "%s",
                 garage_directory);
    *ret_move = (struct setup_choices){.answers = *answers,
                                       .storage_ca_path = choices->storage_ca_path,
                                       .garage_config_path = choices->garage_config_path,
                                       .server.program = choices->server.program,
                                       .keeps_client_access = true};
    memcpy(ret_move->store_directory, choices->store_directory, sizeof(choices->store_directory));
    choices->keeps_client_access = true;
    if (choices->is_move_pending) {
        setup_answers_clear_storage(answers);
        choices->storage_ca_path = choices->garage_config_path = NULL;
    }
}

bool setup_takeover_can_move(const struct setup_machine *machine, const struct setup_choices *move)
{
    return setup_machine_is_configured(machine) && machine->is_reghad_running &&
           is_pending_here(machine) && setup_choices_name_storage(move) &&
           access(MANAGED_STORE_PENDING, F_OK) < 0 &&
           setup_check_are_all_nodes_reachable(machine->settings);
}

int setup_takeover_finish(const struct setup_machine *machine, const struct setup_choices *move,
                          struct admin_call *call, struct err *err)
{
    if (!is_pending_here(machine) || !setup_choices_name_storage(move) ||
        move->move_phase == SETUP_MOVE_PHASE_CREATE_STORE)
        return 0;
    const int r =
        setup_takeover_files_commit_end(call, machine->settings->registries[0].params.name, err);
    if (r < 0)
        return r;
    call->is_changed = true;
    call->invite->node_count = 0; /* All nodes have joined. */
    setup_takeover_report_end(machine);
    return 0;
}
