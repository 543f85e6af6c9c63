/* SPDX-License-Identifier: GPL-2.0-or-later */
/* garage - the actions on this node's server of the Garage that regha creates. */
#include <errno.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/net/tcp_probe.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/tools/admin/garage/update.h"
#include "supervisord/tools/admin/keys/key.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/system/aside.h"
#include "supervisord/tools/setup/system/garage/metadata.h"

/* The server. */

static void describe_server(const struct setup_facts *facts)
{
    const struct setup_garage_server *server = &facts->garage;

    if (server->creates_directories)
        printf("  store this node's copy of the images in %s, as the user " MANAGED_STORE_USER "\n",
               admin_garage_files_get_directory(server->settings));
    setup_garage_server_print_metadata_plan(server, stdout);
    if (server->writes_config)
        puts("  write " GARAGE_TOML_PATH "");
    else if (server->has_new_peers)
        puts("  update the list of storage servers in " GARAGE_TOML_PATH);
    if (server->writes_unit)
        printf("  write " SETUP_GARAGE_UNIT_PATH ", which runs %s\n", server->program);
    if (server->starts)
        puts("  enable and (re)start " MANAGED_STORE_UNIT "");
}

static int save_record(struct admin_change *change, const struct admin_layout_record *record,
                       struct err *err)
{
    if (!change->is_shared)
        return admin_garage_files_write_record(change, record, err);
    const int r = admin_garage_files_put_record(change, record, err);
    return r < 0 ? r : admin_change_commit(change, err);
}

/*
 * Reads the files again, because a preview has other secrets. With a `status`, this node is about to
 * found the cluster, whose files may come from a backup of servers that no longer exist.
 */
static int load_files(struct setup_garage_server *server, const struct admin_layout_status *status,
                      struct err *err)
{
    struct admin_call call = {.is_brief = true, .is_dry_run = !status, .out = stdout};
    struct admin_layout_record *record = &server->files.record;
    struct admin_change *change;
    int r = admin_change_begin(&call, &change, err);

    if (r < 0)
        return r;
    admin_garage_files_load(change);
    r = admin_garage_files_read(&change->files, &server->files, err);
    if (r == 0 && status && status->version == 0) {
        *record =
            (struct admin_layout_record){.needs_bucket = !server->is_for_move, .role_count = 1};
        snprintf(record->roles[0].node, sizeof(record->roles[0].node), "%s",
                 settings_get_local_node_name(server->settings));
        memcpy(record->roles[0].id, status->own_id, sizeof(status->own_id));
        r = save_record(change, record, err);
    }
    admin_change_free(change);
    return r;
}

/* The other nodes connect through the first server, so this precedes the sharing of the files. */
static int start_server(struct setup_execution *run, struct err *err)
{
    struct setup_garage_server *server = &run->facts->garage;
    struct admin_layout_status status;
    int r = load_files(server, NULL, err);

    if (r == 0)
        r = setup_garage_server_install(server, &status, err);
    if (r == 0 && (!admin_shared_is_enabled() ||
                   (server->is_for_move && server->files.record.role_count == 0)))
        r = load_files(server, &status, err);
    return r < 0 ? r : setup_garage_server_save_peers(server, err);
}

static void describe_server_undo(const struct setup_reset *reset)
{
    printf("  stop this node's Garage, and move its data to %s\n", reset->garage_target);
    if (reset->metadata_target[0] != '\0')
        printf("  move its metadata to %s\n", reset->metadata_target);
}

static int move_server_aside(const struct setup_reset *reset, struct err *err)
{
    static const char *const names[] = {SETUP_GARAGE_METADATA_NAME, "data",
                                        SETUP_GARAGE_ID_FILE_NAME};
    static const char *const paths[] = {SETUP_GARAGE_METADATA_DROP_IN, SETUP_GARAGE_UNIT_PATH,
                                        GARAGE_TOML_PATH};
    int r = setup_garage_metadata_move_aside(reset->garage_directory, reset->metadata_target, err);

    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(names); i++)
        r = setup_aside_rename(reset->garage_directory, names[i], reset->garage_target, err);
    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(paths); i++)
        r = setup_aside_move(reset->target, paths[i], err);
    return r;
}

static void describe_server_remains(const struct setup_reset *reset)
{
    if (reset->garage_directory[0] != '\0' && getpwnam(MANAGED_STORE_USER))
        puts("  the user " MANAGED_STORE_USER
             ", who owns the moved data, in /etc/passwd, /etc/group and their shadow files");
}

/* The layout and the bucket. */

/* Prints what the operator must do before Garage can have a layout. Returns false if nothing. */
static bool print_missing_servers(const struct settings *settings)
{
    size_t node_count = 0;
    bool is_any_missing = false;

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];

        if (node->is_witness)
            continue;
        node_count++;
        if (tcp_probe_connect(&node->address, MANAGED_STORE_RPC_PORT) != TCP_PROBE_CONNECTED) {
            printf("Run the same command on %s, whose storage server does not answer yet.\n",
                   node->name);
            is_any_missing = true;
        }
    }
    if (node_count < MANAGED_STORE_COPIES)
        printf("The new storage needs %d nodes: add them with `reghactl node add`.\n",
               MANAGED_STORE_COPIES);
    return is_any_missing || node_count < MANAGED_STORE_COPIES;
}

static int finish_recovery(struct admin_call *call, struct err *err)
{
    struct admin_call brief_call = *call;

    puts("Storage: recovered. Run `reghactl verify --deep` to find damaged images.");
    brief_call.is_brief = true;
    const int r = admin_key_resume(&brief_call, err);
    if (r < 0)
        return err_set(
            err, -r,
            "the lost nodes' keys stay valid until you run `reghactl key rotate --resume`: %s",
            err->text);
    return 0;
}

static int join_layout(struct setup_execution *run, struct err *err)
{
    struct setup_garage_server *server = &run->facts->garage;
    const bool is_recovery = server->files.record.is_recovery;

    if (run->facts->step == SETUP_STEP_MOVE && print_missing_servers(run->facts->settings))
        return 0;
    int r = admin_garage_update_run(run->call, NULL, err);
    if (r < 0)
        return err_set(err, -r,
                       "the storage is unfinished: %s. To continue, run `reghactl setup --yes` on "
                       "this node",
                       err->text);
    if (r == ADMIN_GARAGE_UPDATE_POSTPONED) {
        printf("Storage: %s\n", err->text);
        run->awaits_nodes = true;
        return 0;
    }
    r = load_files(server, NULL, err);
    if (r == 0)
        r = setup_garage_server_save_peers(server, err);
    return r == 0 && is_recovery ? finish_recovery(run->call, err) : r;
}

static void describe_bucket(const struct setup_facts *facts)
{
    printf("  create the bucket %s and its access key in Garage, unless they exist\n",
           facts->choices->answers.bucket);
}

static int create_bucket(struct setup_execution *run, struct err *err)
{
    const struct setup_answers *answers = &run->facts->choices->answers;
    const struct admin_api_bucket bucket = {answers->bucket, answers->access_key,
                                            answers->secret_key};

    return admin_api_create_bucket(&run->facts->garage.files.api, &bucket, err);
}

const struct setup_action_type setup_actions_for_garage[SETUP_ACTION_COUNT] = {
    [SETUP_ACTION_START_GARAGE] = {"start-garage", .describe = describe_server,
                                   .execute = start_server, .describe_undo = describe_server_undo,
                                   .undo = move_server_aside, .undo_moves_files = true,
                                   .describe_remains = describe_server_remains},
    [SETUP_ACTION_JOIN_LAYOUT] =
        {"join-layout",
         .text = "give the storage server its share of the images, once all nodes have joined",
         .execute = join_layout},
    [SETUP_ACTION_CREATE_GARAGE_BUCKET] = {"create-garage-bucket", .describe = describe_bucket,
                                           .execute = create_bucket},
};
