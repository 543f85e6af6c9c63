/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/plan/survey.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/os/mount.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/migration/config.h"
#include "supervisord/tools/admin/nodes/living_cluster.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/plan/edits.h"
#include "supervisord/tools/setup/plan/plan.h"
#include "supervisord/tools/setup/plan/registry/program.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/drop_ins.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"

/* Whether this node's server lacks its role, or has to finish a change of the layout. */
static bool lacks_layout(const struct setup_garage_server *server)
{
    const struct admin_layout_record *record = &server->files.record;
    struct admin_layout_status status;
    struct err ignored_err;

    if (record->version == 0 || record->is_pending || record->is_recovery ||
        admin_api_get_status(&server->files.api, NULL, &status, &ignored_err) < 0)
        return true;
    for (size_t i = 0; i < status.server_count; i++)
        if (strcmp(status.servers[i].role.id, status.own_id) == 0)
            return status.servers[i].role.node[0] == '\0';
    return true;
}

static int inspect_garage(struct setup_facts *facts, const struct admin_snapshot *files,
                          struct err *err)
{
    const char *directory = admin_garage_files_get_directory(facts->settings);

    if (setup_garage_server_validate(&facts->choices->server, directory, err) < 0)
        return -EINVAL;
    if (!directory || settings_is_local_node_witness(facts->settings) ||
        facts->settings->self_index == SETTINGS_NO_NODE)
        return 0;
    facts->garage = (struct setup_garage_server){
        .settings = facts->settings,
        .requested = facts->choices->server,
        .is_for_move = facts->step == SETUP_STEP_MOVE,
        .is_founder = !facts->machine->join && !admin_shared_is_enabled(),
        .may_be_empty = facts->machine->join || !admin_shared_is_enabled()};
    const int r = setup_garage_server_inspect(&facts->garage, files, err);
    facts->lacks_layout = r == 0 && lacks_layout(&facts->garage);
    facts->needs.garage = &facts->garage;
    return r;
}

static int read_result(struct setup_facts *facts, const struct admin_snapshot *files,
                       struct err *err)
{
    int r = admin_stage_parse(files, stderr, &facts->settings, err);

    if (r == 0)
        r = inspect_garage(facts, files, err);
    if (r == 0)
        r = setup_needs_derive(&facts->needs, facts->settings, files, err);
    if (r < 0 || facts->settings->registry_count == 0)
        return r;
    return admin_stage_parse_registry(files, &facts->settings->registries[0].params,
                                      &facts->registry, err);
}

static int preview_edits(struct setup_facts *facts, struct admin_call *dry_run, struct err *err)
{
    struct admin_htpasswd_password unused_password;
    struct admin_change *change;
    int r = admin_change_begin(dry_run, &change, err);

    if (r < 0)
        return r;
    change->may_be_unconfirmed = true;
    r = setup_edits_stage(facts->machine, facts->choices, change, &unused_password, err);
    if (r == 0)
        r = read_result(facts, &change->files, err);
    if (r == 0 && facts->settings->registry_count > 0)
        r = admin_certificate_get_client_url(change, &facts->client_url, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    admin_change_free(change);
    return r;
}

static int preview_files(struct setup_facts *facts, struct err *err)
{
    const struct admin_join *join = facts->machine->join;
    size_t text_bytes;
    struct admin_call call = {.is_dry_run = true,
                              .out = open_memstream(&facts->file_changes, &text_bytes)};

    if (!call.out)
        return err_set(err, ENOMEM, "out of memory");
    const int r = join ? read_result(facts, &join->files, err) : preview_edits(facts, &call, err);
    facts->has_other_files = join ? admin_join_print_plan(join, call.out) > 0 : call.is_changed;
    if (fclose(call.out) != 0)
        return err_set(err, ENOMEM, "out of memory");
    if (r < 0)
        fputs(facts->file_changes, stderr);
    return r;
}

/* The operator may mount the directory of a rebuilt cluster only after setup. */
static bool can_restore_into(const char *path, const char *user)
{
    struct setup_directory directory = {.path = path, .user = user};
    struct err err;

    if (setup_directory_inspect(&directory, &err) == 0)
        return true;
    fprintf(stderr, "Warning: %s\nCorrect that, and run `reghactl setup --directory %s`.\n",
            err.text, path);
    return false;
}

/*
 * Returns the directory to manage, or NULL. A directory that was configured by hand is left alone,
 * unless "--directory" names it or this node is new.
 */
static const char *choose_directory(const struct setup_facts *facts, bool has_drop_ins)
{
    const struct setup_machine *machine = facts->machine;
    const struct settings *settings = facts->settings;
    const char *configured = machine->configured_values.directory;
    const bool is_new_node =
        machine->join && !machine->is_reghad_running && settings->registries[0].is_load_balanced;

    if (settings_is_local_node_witness(settings))
        return NULL;
    if (facts->choices->answers.directory[0] != '\0')
        return facts->choices->answers.directory;
    if (strcmp(facts->registry.storage_driver, "filesystem") != 0 || configured[0] == '\0')
        return NULL;
    if (facts->step == SETUP_STEP_RESTORE && !has_drop_ins)
        return can_restore_into(configured, settings->registries[0].user) ? configured : NULL;
    return is_new_node || has_drop_ins ? configured : NULL;
}

/* A node that already serves from the directory only gets a warning, so that setup can change it. */
static int check_mount_options(const struct setup_facts *facts, struct err *err)
{
    const struct setup_machine *machine = facts->machine;
    const char *path =
        facts->directory.path ? facts->directory.path : machine->configured_values.directory;
    struct nfs_mount nfs;

    if (strcmp(facts->registry.storage_driver, "filesystem") != 0 ||
        settings_is_local_node_witness(facts->settings) ||
        (!facts->directory.path && !machine->join) || mount_evaluate_storage(path, &nfs) < 0 ||
        nfs.faults == 0)
        return 0;
    const int r =
        err_set(err, ENOTSUP, NFS_UNSAFE_FORMAT, nfs.source, nfs_format_remedy(nfs.faults).text);
    if (facts->has_other_directory ||
        (!machine->is_reghad_running && (machine->join || !setup_machine_is_configured(machine))))
        return r;
    fprintf(stderr, "Warning: %s\n", err->text);
    return 0;
}

/* A node that joins before a move need not have the images. The probe's image identifies them. */
static bool joins_without_images(const struct setup_facts *facts)
{
    const struct admin_join *join = facts->machine->join;
    const char *directory = facts->machine->configured_values.directory;
    const bool awaits_move =
        join && (facts->garage.settings ||
                 admin_snapshot_find(&join->files, ADMIN_MIGRATION_TAKEOVER_MARKER));
    char tree[PATH_MAX];

    snprintf(tree, sizeof(tree), "%s/docker/registry/v2/repositories/regha/any/_manifests",
             directory);
    return awaits_move && directory[0] != '\0' && access(tree, F_OK) < 0 && errno == ENOENT;
}

/* Each node would keep other images. */
static int check_directory_is_mounted(const struct setup_facts *facts, struct err *err)
{
    if (facts->settings->node_count < 2 || facts->machine->join || !facts->has_other_directory ||
        !facts->directory.path || strcmp(facts->directory.mount_point, "/") != 0)
        return 0;
    return err_set(
        err, EPERM,
        "%s is on this node's root file system; mount the same directory on all nodes first",
        facts->directory.path);
}

static int inspect_directory(struct setup_facts *facts, struct err *err)
{
    const struct settings_registry *registry = &facts->settings->registries[0];
    const bool has_drop_ins = !setup_drop_ins_are_current(registry->params.name, NULL);
    struct setup_directory *directory = &facts->directory;

    facts->lacks_images = joins_without_images(facts);
    if (facts->lacks_images)
        return 0;
    directory->path = choose_directory(facts, has_drop_ins);
    directory->user = registry->user;
    int r = directory->path ? setup_directory_inspect(directory, err) : 0;
    if (r == 0)
        r = check_directory_is_mounted(facts, err);
    if (r == 0)
        r = check_mount_options(facts, err);
    if (r < 0)
        return r;
    if (directory->path && !directory->has_registry_tree && !facts->has_other_directory &&
        (facts->machine->join || has_drop_ins))
        return err_set(err, ENOENT,
                       "%s does not contain the registry's docker/registry/v2 directory; is its "
                       "file system mounted?",
                       directory->path);
    facts->has_stale_drop_ins =
        setup_command_has_systemd() &&
        !setup_drop_ins_are_current(registry->params.name, directory->path ? directory : NULL);
    return 0;
}

/* On a node that is set up, the ports that stay the same may belong to its own processes. */
static int check_ports(const struct setup_facts *facts, struct err *err)
{
    const struct setup_machine *machine = facts->machine;

    if (facts->is_new_node && !machine->is_reghad_running)
        return setup_ports_check_node(facts->settings, &facts->registry, err);
    if (setup_plan_switches_to_node_proxy(facts) &&
        setup_ports_check_node_proxy(&facts->needs.list, err) < 0)
        return -EADDRINUSE;
    if (machine->registry.port != 0 && facts->registry.port != machine->registry.port)
        return setup_ports_check_registry(facts->settings, &facts->registry, err);
    return 0;
}

static int inspect_host(struct setup_facts *facts, struct err *err)
{
    const bool may_open = facts->options->opens_firewall;

    setup_firewall_record_inspect(facts->settings, &facts->needs.list,
                                  may_open ? SETUP_FIREWALL_REQUESTED : SETUP_FIREWALL_OFFERED,
                                  &facts->firewall);
    facts->opens_firewall = may_open && facts->firewall.missing_count > 0;
    facts->has_old_registry = facts->choices->adoption ||
                              (!facts->is_new_node && access(SETUP_ADOPT_RECORD_PATH, F_OK) == 0);
    facts->is_registry_unit_on =
        setup_command_check_unit_state("is-enabled", SETUP_CONFIG_REGISTRY_UNIT) ||
        setup_command_check_unit_state("is-active", SETUP_CONFIG_REGISTRY_UNIT);
    facts->is_reghad_stopped = setup_command_has_systemd() &&
                               !setup_command_check_unit_state("is-active", "reghad.service");
    const bool is_lenient = !facts->is_new_node && !facts->choices->uses_node_proxy;
    const int r = setup_needs_find_unmet(&facts->needs, is_lenient, err);
    return r < 0 ? r : check_ports(facts, err);
}

int setup_survey_run(struct setup_facts *facts, struct err *err)
{
    const struct setup_machine *machine = facts->machine;
    const struct setup_choices *choices = facts->choices;
    int r = preview_files(facts, err);

    facts->is_new_node = access(ADMIN_REGHA_CONF, F_OK) < 0;
    facts->is_configured = setup_machine_is_configured(machine);
    facts->is_shared = admin_shared_is_enabled();
    facts->lacks_probe_image = facts->step == SETUP_STEP_CHANGE && machine->is_reghad_running &&
                               !machine->join &&
                               admin_daemon_is_true(machine->settings, "bundle admin needs-image");
    facts->has_registry_config = access(machine->registry_path, F_OK) == 0;
    facts->has_other_storage = setup_machine_has_other_storage(machine, &choices->answers);
    facts->has_other_directory = facts->has_other_storage && choices->answers.directory[0] != '\0';
    if (r == 0)
        r = setup_registry_program_check(machine, facts->settings, err);
    if (r == 0 && facts->settings->registry_count > 0)
        r = inspect_directory(facts, err);
    if (r == 0)
        r = inspect_host(facts, err);
    if (r == 0 && choices->enables[SETUP_FEATURE_SHARED_CONFIG] && !facts->is_shared &&
        !choices->is_correction)
        r = admin_living_cluster_check(facts->settings, err);
    return r;
}

void setup_survey_free(struct setup_facts *facts)
{
    settings_free(facts->settings);
    free(facts->file_changes);
}
