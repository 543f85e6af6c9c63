/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/invite.h"

#include <errno.h>
#include <stdlib.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "base/wall_clock.h"
#include "supervisord/cluster/join_server.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/nodes/ticket.h"
#include "supervisord/tools/admin/shared/shared.h"

static_assert(JOIN_FRAME_ADDRESSES_MAX >= SETTINGS_NODES_MAX, "a ticket can name every node");

struct export
{
    char *bytes;
    size_t length;
    struct settings *settings;
};

static void free_export(struct export *export)
{
    request_crypto_wipe_and_free(export->bytes, export->length);
    settings_free(export->settings);
}

static int load_export(struct export *export, struct err *err)
{
    struct admin_snapshot files;
    int r = admin_shared_export(&export->bytes, &export->length, err);

    if (r == 0)
        r = admin_shared_list(export->bytes, export->length, &files, err);
    if (r == 0)
        r = admin_stage_parse(&files, stderr, &export->settings, err);
    if (r == 0 && export->settings->self_index == SETTINGS_NO_NODE)
        return err_set(err, EPERM, "this host is not a node of the cluster");
    return r;
}

int admin_invite_read_settings(struct settings **ret_settings, struct err *err)
{
    CLEANUP(free_export) struct export export = {.bytes = NULL};
    const int r = load_export(&export, err);

    if (r < 0)
        return r;
    *ret_settings = export.settings;
    export.settings = NULL;
    return 0;
}

static bool is_invited(const struct settings *settings, size_t node, const char *name)
{
    return node != (size_t)settings->self_index &&
           (!name || strcmp(settings->nodes[node].name, name) == 0);
}

static struct admin_ticket_params make_ticket_params(const struct settings *settings,
                                                     const char *name)
{
    struct admin_ticket_params params = {
        .dirs = {JOIN_SERVER_TICKET_DIR, JOIN_SERVER_REVOCATION_DIR},
        .server = settings->nodes[settings->self_index].address,
        .port = (uint16_t)settings->cluster.port,
        .header.expires_at_s =
            (uint32_t)(wall_clock_ns() / NS_PER_S + ADMIN_INVITE_LIFETIME_MINUTES * 60),
    };

    for (size_t i = 0; i < settings->node_count; i++)
        if (is_invited(settings, i, name))
            params.header.addresses[params.header.address_count++] = settings->nodes[i].address;
    return params;
}

/* Any other node may have issued an earlier token for `name`. */
static void revoke_on_other_nodes(const struct admin_ticket_params *params,
                                  const struct settings *settings, const char *name, FILE *out)
{
    for (size_t i = 0; name && i < settings->node_count; i++)
        if (i != (size_t)settings->self_index && !is_invited(settings, i, name) &&
            admin_ticket_revoke_at(&settings->nodes[i].address, params->port, &params->server,
                                   &params->header.addresses[0]) < 0)
            fprintf(out, "%s is unreachable; a token that it issued for %s may still be valid\n",
                    settings->nodes[i].name, name);
}

static void print_token(const struct admin_call *call, const struct settings *settings,
                        const char *name, const struct admin_join_token *token)
{
    char text[ADMIN_JOIN_TOKEN_TEXT_BYTES], address[ADDRESS_TEXT_BYTES];
    const char *separator = "";

    admin_join_token_format(token, text);
    if (call->json) {
        json_object_object_add(call->json, "token", json_object_new_string(text));
        json_object_object_add(call->json, "token_expires",
                               json_object_new_int64(token->expires_at_s));
        return;
    }
    fprintf(call->out, "\nWithin %d minutes, run this on ", ADMIN_INVITE_LIFETIME_MINUTES);
    for (size_t i = 0; i < settings->node_count; i++) {
        if (!is_invited(settings, i, name))
            continue;
        fprintf(call->out, "%s%s (%s)", separator, settings->nodes[i].name,
                address_format_host(&settings->nodes[i].address, address));
        separator = ", ";
    }
    /* The other machine may have a release before 0.4.0, which lacks `reghactl join`. */
    fprintf(call->out, ":\n\n  %sreghactl setup --join - <<<%s\n\n",
            getenv("SUDO_UID") ? "sudo " : "", text);
}

static void fill_invite(const struct join_frame_header *header,
                        const struct admin_join_token *token, struct admin_invite *invite)
{
    admin_join_token_format(token, invite->token);
    invite->node_count = header->address_count;
    for (size_t i = 0; i < invite->node_count; i++)
        address_format_host(&header->addresses[i], invite->addresses[i]);
}

int admin_invite_nodes(struct admin_call *call, const char *name, struct err *err)
{
    CLEANUP(free_export) struct export export = {.bytes = NULL};
    struct admin_join_token token;
    uid_t uid;

    if (call->is_dry_run)
        return 0;
    int r = load_export(&export, err);
    if (r < 0)
        return r;
    struct admin_ticket_params params = make_ticket_params(export.settings, name);
    if (params.header.address_count == 0)
        return 0;
    r = privileges_lookup_user(PROCESS_REGHAD_USER, &uid, &params.reader_group, err);
    if (r == 0)
        r = admin_ticket_issue(&params, (const uint8_t *)export.bytes, export.length, &token, err);
    if (r < 0)
        return r;
    revoke_on_other_nodes(&params, export.settings, name, call->out);
    print_token(call, export.settings, name, &token);
    if (call->invite)
        fill_invite(&params.header, &token, call->invite);
    return 0;
}
