/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/jobs/garage/recovery.h"

#include <errno.h>

#include "base/cleanup.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/keys/key.h"
#include "supervisord/tools/admin/nodes/invite.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/garage/server.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

static void free_change(struct admin_change **change)
{
    admin_change_free(*change);
}

/* This node's Garage also counts a server as down if it is the one that is cut off. */
static int check_other_servers_are_stopped(const struct settings *settings, struct err *err)
{
    char host[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];

        if ((int)i != settings->self_index && !node->is_witness &&
            admin_api_is_port_open(address_format_host(&node->address, host),
                                   MANAGED_STORE_S3_PORT))
            return err_set(
                err, EPERM,
                "a storage server is running on %s, and may have newer images; stop it if its disk is lost",
                node->name);
    }
    return 0;
}

static int plan(const struct admin_change *change, struct admin_layout_step *ret_step,
                struct err *err)
{
    struct setup_garage_server server = {.settings = change->settings};
    struct admin_layout_status status;
    int r = setup_garage_server_inspect(&server, &change->files, err);

    if (r == 0)
        r = admin_api_get_status(&server.files.api, NULL, &status, err);
    if (r < 0)
        return r;
    admin_layout_plan_recovery(&server.files.record, &status, ret_step);
    if (ret_step->action == ADMIN_LAYOUT_CLAIM)
        return check_other_servers_are_stopped(change->settings, err);
    return ret_step->action == ADMIN_LAYOUT_REFUSE
               ? err_set(err, EPERM, "%s", ret_step->reason.text)
               : 0;
}

static int confirm(const struct setup_options *options, const struct admin_change *change,
                   struct admin_layout_step *step, struct err *err)
{
    printf(
        "The storage is rebuilt from this node's disk, and %s.\n"
        "- Pushes that had not reached this node are missing or damaged: those of the last minutes\n"
        "  before the loss, and any from a time when this node was down or still catching up.\n"
        "- Tags that were moved or deleted in those times can have their former state.\n"
        "- If the other nodes are only cut off from this one, the cluster splits in two.\n",
        step->reason.text);
    if (options->assume_yes || options->dry_run)
        return 0;
    if (!setup_prompt_has_terminal() || !setup_prompt_confirm("\nAre both disks lost?", false))
        return err_set(err, ECANCELED, "nothing was changed; confirm at the prompt or with --yes");
    return plan(change, step, err); /* A server may have returned meanwhile. */
}

static int commit(struct admin_change *change, const struct admin_layout_record *record,
                  struct err *err)
{
    int r = admin_garage_files_replace_rpc_secret(change, err);

    if (r == 0)
        r = admin_garage_files_put_record(change, record, err);
    if (r == 0 && !setup_check_are_all_nodes_reachable(change->settings))
        r = admin_key_request_rotation(change, "setup --recover-store", err);
    return r < 0 ? r : admin_change_commit(change, err);
}

static int restart_server(const struct admin_change *change, struct err *err)
{
    struct setup_garage_server server = {.settings = change->settings};
    struct admin_layout_status status;
    const int r = setup_garage_server_inspect(&server, &change->files, err);

    /* An interrupted run may have written the new secret without a restart. */
    server.starts = true;
    return r < 0 ? r : setup_garage_server_install(&server, &status, err);
}

static int give_up_lost_servers(const struct setup_options *options, struct admin_call *call,
                                struct err *err)
{
    CLEANUP(free_change) struct admin_change *change = NULL;
    struct admin_layout_step step = {.action = ADMIN_LAYOUT_REFUSE};
    int r = admin_change_begin(call, &change, err);

    if (r == 0 && change->is_shared)
        r = admin_change_accept_minority(change, err);
    if (r < 0)
        return r;
    if (!change->is_shared || !admin_garage_files_get_directory(change->settings) ||
        change->settings->self_index == SETTINGS_NO_NODE ||
        settings_is_local_node_witness(change->settings))
        return err_set(err, EPERM, "this node has no server of a Garage that setup created");
    r = plan(change, &step, err);
    if (r == 0 && step.action == ADMIN_LAYOUT_CLAIM)
        r = confirm(options, change, &step, err);
    if (r == 0 && step.action == ADMIN_LAYOUT_CLAIM)
        r = commit(change, &step.claim, err);
    return r < 0 || options->dry_run ? r : restart_server(change, err);
}

int setup_garage_recovery_run(const struct setup_options *options, struct admin_call *call,
                              struct err *err)
{
    call->is_brief = true;
    const int r = give_up_lost_servers(options, call, err);
    if (r < 0 || options->dry_run)
        return r;
    puts("\nGive the other nodes empty disks. The last one to join copies the images.");
    return admin_invite_nodes(call, NULL, err);
}
