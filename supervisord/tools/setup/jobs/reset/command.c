/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/reset/command.h"

#include <errno.h>
#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/tcp_probe.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/garage/api.h"
#include "supervisord/tools/setup/actions/actions.h"
#include "supervisord/tools/setup/adopt/cutover.h"
#include "supervisord/tools/setup/adopt/report.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/facts/contents.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static bool is_member(const struct settings *settings)
{
    char mark[2];

    return settings->self_index != SETTINGS_NO_NODE &&
           file_read_start(PROCESS_REMOVAL_PATH, mark, sizeof(mark)) <= 0;
}

static int refuse_member(const char *name, const char *peer, struct err *err)
{
    return err_set(
        err, EPERM,
        "this node belongs to a serving cluster; first run `reghactl node remove %s` on %s. "
        "To give up the whole cluster, run `reghactl stop` on all nodes, and then reset each",
        name, peer);
}

/* The address of a silent node may just be mistyped, so only this node's own copy of the images counts. */
static int handle_silent_peer(const struct setup_reset *reset, const char *peer,
                              enum setup_contents contents, struct err *err)
{
    /* Before a move or an adoption has finished, the images are found in another storage. */
    if (reset->garage_directory[0] != '\0' && contents != SETUP_CONTENTS_IMAGES)
        return err_set(
            err, EPERM,
            "%s does not answer, so the cluster may still need this node and its images; "
            "if it does not, use --force",
            peer);
    fprintf(
        stderr,
        "Warning: %s does not answer. If it still serves clients, run `reghactl node remove %s` there.\n",
        peer, settings_get_local_node_name(reset->settings));
    return 0;
}

static int check_peer_stopped(const struct setup_reset *reset, const struct settings_node *node,
                              enum setup_contents contents, struct err *err)
{
    const struct settings *settings = reset->settings;
    const char *self = settings_get_local_node_name(settings);
    struct err ignored_err;

    if (admin_daemon_is_running(settings)) {
        if (admin_daemon_command(settings, NULL, &ignored_err, "wait 1s heard %s", node->name) == 0)
            return refuse_member(self, node->name, err);
        /* After the correction of a draft, the peer listens as a node of the new cluster. */
        if (contents == SETUP_CONTENTS_EMPTY)
            return 0;
    }
    const enum tcp_probe_result result =
        tcp_probe_connect(&node->address, (uint16_t)settings->cluster.port);
    if (result == TCP_PROBE_CONNECTED)
        return refuse_member(self, node->name, err);
    if (result == TCP_PROBE_NO_RESPONSE && contents != SETUP_CONTENTS_EMPTY)
        return handle_silent_peer(reset, node->name, contents, err);
    return 0;
}

static bool copy_admin_token(void *owner, const struct toml_value *value)
{
    struct admin_api *api = owner;

    return strcmp(value->key, "admin.admin_token") != 0 ||
           strbuf_format_exact(api->token, sizeof(api->token), "%s", value->text) >= 0;
}

/* After a purge, only Garage still knows the other nodes. */
static int check_garage_not_needed(struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct admin_api api = {.token = ""};
    struct admin_layout_status status;
    struct err ignored_err;
    const char *self = "", *peer = NULL;

    if (file_read(GARAGE_TOML_PATH, GARAGE_TOML_BYTES_MAX, &file, &ignored_err) < 0 ||
        toml_scan(file.bytes, file.length_bytes, copy_admin_token, &api) != 0 ||
        admin_api_get_status(&api, NULL, &status, &ignored_err) < 0)
        return 0;
    for (size_t i = 0; i < status.server_count; i++) {
        const struct admin_layout_server *server = &status.servers[i];

        if (strcmp(server->role.id, status.own_id) == 0)
            self = server->role.node;
        else if (server->is_up && admin_api_is_port_open(server->host, SETUP_CHECK_CLUSTER_PORT))
            peer = server->host;
    }
    return peer && self[0] != '\0' ? refuse_member(self, peer, err) : 0;
}

static int check_not_needed(const struct setup_reset *reset, struct err *err)
{
    const struct settings *settings = reset->settings;
    struct err ignored_reason;

    if (!settings && reset->has_config)
        return err_set(
            err, EPERM,
            "the configuration is invalid, so this node may belong to a serving cluster; "
            "if it does not, use --force");
    if (!settings)
        return reset->garage_directory[0] != '\0' ? check_garage_not_needed(err) : 0;
    if (settings->node_count < 2 || !is_member(settings))
        return 0;
    const enum setup_contents contents = setup_contents_inspect(&ignored_reason);
    if (contents == SETUP_CONTENTS_NO_STORAGE)
        return 0;
    int r = 0;
    for (size_t i = 0; r == 0 && i < settings->node_count; i++)
        if ((int)i != settings->self_index)
            r = check_peer_stopped(reset, &settings->nodes[i], contents, err);
    return r;
}

static int confirm(const struct setup_plan *plan, const struct setup_reset *reset, struct err *err)
{
    puts(reset->options->dry_run ? "Reset would:" : "Reset will:");
    setup_actions_print_undo(plan, reset);
    if (reset->garage_directory[0] != '\0' && !reset->is_beside_old_registry)
        fputs(
            "Warning: a new setup does not serve the images in that data, which may be their only copy.\n",
            stderr);
    setup_adopt_report_reset();
    return setup_prompt_confirm_plan(
        reset->options, reset->is_set_up ? "\nReset this node?" : "\nDelete them?", err);
}

static void report(const struct setup_reset *reset, struct admin_call *call)
{
    puts("Reset leaves:");
    setup_actions_print_remains(reset);
    if (!reset->is_set_up)
        return;
    puts(
        "This node is reset. Delete the moved files when you no longer need their keys and images.");
    if (reset->is_beside_old_registry)
        puts(
            "The old registry has all images. Next: run `reghactl reset --force` on the other nodes.");
    else
        puts("Next: run `reghactl setup`, or paste a join line.");
    if (!call->json)
        return;
    json_object_object_add(call->json, "files", json_object_new_string(reset->target));
    if (reset->garage_target[0] != '\0')
        json_object_object_add(call->json, "garage_data",
                               json_object_new_string(reset->garage_target));
    if (reset->metadata_target[0] != '\0')
        json_object_object_add(call->json, "garage_metadata",
                               json_object_new_string(reset->metadata_target));
}

int setup_reset_command_run(const struct setup_options *options, struct admin_call *call,
                            struct err *err)
{
    CLEANUP(setup_reset_fini) struct setup_reset reset = {.options = options};
    const bool needs_lock = setup_adopt_cutover_can_undo();
    CLEANUP(cleanup_close) const int lock_fd = needs_lock ? setup_adopt_record_lock(err) : -1;
    int r = needs_lock && lock_fd < 0 ? lock_fd : setup_reset_inspect(&reset, err);

    if (r < 0)
        return r;
    const struct setup_plan plan = setup_plan_make_reset(&reset);
    if (!plan.has_changes) {
        puts("Nothing to reset: this machine is not set up.");
        return 0;
    }
    if (!options->forces_reset && !reset.is_beside_old_registry)
        r = check_not_needed(&reset, err);
    if (r == 0)
        r = confirm(&plan, &reset, err);
    call->is_changed = r == 0;
    if (r < 0 || options->dry_run)
        return r;
    r = setup_actions_undo_services(&plan, &reset, err);
    if (r == 0)
        r = setup_actions_undo_files(&plan, &reset, err);
    if (r == 0)
        report(&reset, call);
    return r;
}
