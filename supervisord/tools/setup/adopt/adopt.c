/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/adopt.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/adopt/files.h"
#include "supervisord/tools/setup/adopt/old_registry.h"
#include "supervisord/tools/setup/adopt/report.h"
#include "supervisord/tools/setup/prompt.h"

static bool names_storage(const struct setup_options *options)
{
    return options->store_directory[0] != '\0' || options->answers.directory[0] != '\0' ||
           options->garage_config_path || setup_answers_has_s3_setting(&options->answers);
}

/* Whether the options leave the registry in the directory or the bucket that `current` has. */
static bool keeps_location(const struct setup_options *options, const struct setup_answers *current)
{
    const struct setup_answers *given = &options->answers;

    if (options->store_directory[0] != '\0')
        return false;
    if (given->directory[0] != '\0' || current->directory[0] != '\0')
        return setup_directory_is_same(given->directory, current->directory);
    return given->bucket[0] == '\0' || strcmp(given->bucket, current->bucket) == 0;
}

static bool names_other_storage(const struct setup_options *options,
                                const struct setup_answers *current)
{
    /* The scheme does not count, because setup chooses https if the storage requires it. */
    const char *server = strchr(options->answers.minio_url, ':');

    return names_storage(options) &&
           (!keeps_location(options, current) ||
            (server && strcmp(server, strchrnul(current->minio_url, ':')) != 0));
}

static int take_over(struct setup_machine *machine, const struct setup_old_registry *old,
                     struct setup_options *options, struct err *err)
{
    if (admin_shared_is_enabled())
        return err_set(err, EPERM,
                       "this node belongs to a cluster; import with `reghactl restore --from`");
    if (old->values.directory[0] == '\0' && old->values.bucket[0] == '\0')
        return err_set(err, ENAMETOOLONG, "the name of the registry's storage is too long");
    /* Only a package's example, at which nobody can log in, is replaced. */
    machine->needs_new_registry_config &= old->info.auth_backend[0] != '\0';
    if (machine->needs_new_registry_config && options->assume_yes &&
        !options->selects_recommended && !options->enables[SETUP_FEATURE_LOGIN])
        return err_set(err, EPERM,
                       "the registry admits nobody, and would become open to all; add "
                       "--recommended or --login");
    setup_answers_fill_missing(&machine->configured_values, &old->values);
    memcpy(machine->configured_values.directory, old->values.directory,
           sizeof(old->values.directory));
    options->adopts = true;
    options->is_move_pending = names_other_storage(options, &old->values);
    return setup_old_registry_check_unit(old, err);
}

static int adopt_on_request(struct setup_machine *machine, struct setup_options *options,
                            struct err *err)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {.info.port = 0};
    int r = setup_old_registry_load(&old, err);

    if (r == 0)
        r = setup_old_registry_check_images(&old, err);
    if (r < 0)
        return err_set(
            err, -r,
            "nothing to adopt: %s. For a container's volume, omit --adopt and run `reghactl restore --from` later",
            err->text);
    return take_over(machine, &old, options, err);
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
                   "docker-registry serves images from %s; add --adopt to import them, or stop it "
                   "to begin without them",
                   old->location.name);
}

static int offer(struct setup_machine *machine, struct setup_options *options, struct err *err)
{
    CLEANUP(setup_old_registry_fini) struct setup_old_registry old = {.info.port = 0};
    struct err ignored_err;

    if (setup_old_registry_load(&old, &ignored_err) < 0)
        return 0;
    const bool is_same_location = keeps_location(options, &old.values);
    if (is_same_location && !names_other_storage(options, &old.values))
        return 0;
    const int r = setup_old_registry_check_images(&old, err);
    if (r == -ENOENT)
        return 0;
    if (r == 0 && !options->assume_yes && setup_prompt_has_terminal()) {
        printf("This machine's docker-registry has images in %s.\n", old.location.name);
        return setup_prompt_confirm("Import them, with its users and its certificate?", true)
                   ? take_over(machine, &old, options, err)
                   : 0;
    }
    /* The same bucket at another address can be the same storage, so the plan only warns. */
    if (is_same_location || !setup_old_registry_is_running(&old))
        return 0;
    return refuse_replacement(&old, r == 0, err);
}

static bool is_pending_here(const struct setup_machine *machine)
{
    char node[SETTINGS_NAME_BYTES];

    return setup_adopt_files_read_marker(node) &&
           strcmp(node, settings_get_local_node_name(machine->settings)) == 0;
}

static int resume(const struct setup_machine *machine, struct setup_options *options,
                  struct err *err)
{
    if (options->adopts && !names_storage(options) &&
        !admin_garage_files_get_directory(machine->settings))
        return err_set(err, EINVAL, "the images have yet to move; repeat the storage's options");
    options->adopts = options->is_move_pending = true;
    return 0;
}

/* Without a pending move, --adopt only repeats a command that has succeeded. */
static int check_repetition(const struct setup_machine *machine,
                            const struct setup_options *options, struct err *err)
{
    char node[SETTINGS_NAME_BYTES];

    if (setup_adopt_files_read_marker(node))
        return err_set(err, EPERM, "node %s has the images; run this command there", node);
    if (access(SETUP_ADOPT_FILES_DIR, F_OK) < 0 ||
        (options->store_directory[0] == '\0' &&
         names_other_storage(options, &machine->configured_values)))
        return err_set(
            err, EEXIST,
            "regha already runs this registry; --move changes its storage, and `reghactl restore --from` imports images");
    return 0;
}

int setup_adopt_choose(struct setup_machine *machine, struct setup_options *options,
                       struct err *err)
{
    if (options->moves_images || options->restore_source)
        return 0;
    setup_answers_normalize_url(&options->answers);
    if (!setup_machine_is_configured(machine))
        return options->adopts ? adopt_on_request(machine, options, err)
                               : offer(machine, options, err);
    if (is_pending_here(machine))
        return resume(machine, options, err);
    return options->adopts ? check_repetition(machine, options, err) : 0;
}

void setup_adopt_split_options(const struct setup_machine *machine, struct setup_options *options,
                               struct setup_options *ret_move)
{
    const char *garage_directory = admin_garage_files_get_directory(machine->settings);
    struct setup_answers *answers = &options->answers;

    if (options->is_move_pending && garage_directory && !names_storage(options))
        snprintf(options->store_directory, sizeof(options->store_directory), "%s",
                 garage_directory);
    *ret_move = (struct setup_options){.answers = *answers,
                                       .storage_ca_path = options->storage_ca_path,
                                       .garage_config_path = options->garage_config_path,
                                       .garage_program = options->garage_program,
                                       .moves_images = true,
                                       .adopts = true,
                                       .assume_yes = options->assume_yes,
                                       .dry_run = options->dry_run};
    memcpy(ret_move->store_directory, options->store_directory, sizeof(options->store_directory));
    if (options->is_move_pending) {
        setup_answers_clear_storage(answers);
        options->storage_ca_path = options->garage_config_path = NULL;
    }
}

int setup_adopt_begin(const struct setup_plan *plan, struct err *err)
{
    const struct setup_options *options = plan->options;
    const char *node = settings_get_local_node_name(plan->settings);

    if (plan->machine->join ? !plan->is_new_node : setup_machine_is_configured(plan->machine))
        return 0;
    /* After an interrupted takeover, the files in use may no longer be the originals. */
    const bool needs_copies = options->adopts && !setup_adopt_files_are_kept();
    const int r = needs_copies ? setup_adopt_files_keep(plan->machine, err) : 0;
    /* A takeover that was interrupted before it wrote regha.conf may have left a marker. */
    return r < 0 ? r : setup_adopt_files_write_marker(options->is_move_pending ? node : NULL, err);
}

bool setup_adopt_can_move(const struct setup_machine *machine, const struct setup_options *move)
{
    const struct settings *settings = machine->settings;
    struct err ignored_err;

    if (!setup_machine_is_configured(machine) || !machine->is_reghad_running ||
        !is_pending_here(machine) || !names_storage(move) ||
        access(MANAGED_STORE_PENDING, F_OK) == 0)
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if ((int)i != settings->self_index &&
            admin_daemon_command(settings, NULL, &ignored_err, "wait 1s heard %s",
                                 settings->nodes[i].name) < 0)
            return false;
    return true;
}

int setup_adopt_finish(const struct setup_machine *machine, const struct setup_options *move,
                       struct admin_call *call, struct err *err)
{
    if (!move->moves_images || move->dry_run || !is_pending_here(machine) || !names_storage(move) ||
        move->move_step == SETUP_MOVE_STEP_CREATE_STORE)
        return 0;
    const int r =
        setup_adopt_files_commit_end(call, machine->settings->registries[0].params.name, err);
    if (r < 0)
        return r;
    call->is_changed = true;
    call->invite->node_count = 0; /* All nodes have joined. */
    setup_adopt_report_end(machine);
    return 0;
}
