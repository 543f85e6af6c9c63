/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/nodes/restart.h"

#include <errno.h>
#include <poll.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "supervisord/settings/node_programs.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/session.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/garage/files.h"
#include "supervisord/tools/admin/nodes/states.h"

#define REACTION_TIMEOUT_NS NS_PER_MINUTE
#define RESTART_TIMEOUT_NS  (10 * NS_PER_MINUTE) /* Exceeds that of regha-restart.service. */
#define RECOVERY_TIMEOUT_NS (5 * NS_PER_MINUTE)
#define HEALING_TIMEOUT_NS  NS_PER_HOUR
#define STATUS_INTERVAL_MS  1000 /* Both nodes log each query. */
#define DRAIN_ATTEMPTS_MAX  6

static const char *const mode_commands[OPERATOR_MODE_COUNT] = {
    [OPERATOR_MODE_READY] = "ready",
    [OPERATOR_MODE_DRAINED] = "drain",
    [OPERATOR_MODE_MAINTENANCE] = "maint",
};

/* The arrays are indexed like settings->nodes. */
struct restart {
    struct admin_call *call;
    const struct settings *settings;
    struct admin_node_state states[SETTINGS_NODES_MAX];
    bool is_pending[SETTINGS_NODES_MAX];
};

static const char *get_name(const struct restart *restart, size_t node)
{
    return restart->settings->nodes[node].name;
}

static bool has_managed_garage(const struct restart *restart, size_t node)
{
    return admin_garage_files_get_directory(restart->settings) &&
           !restart->settings->nodes[node].is_witness;
}

static bool is_only_server(const struct restart *restart, size_t node)
{
    for (size_t i = 0; i < restart->settings->node_count; i++)
        if (i != node && !restart->settings->nodes[i].is_witness)
            return false;
    return true;
}

static bool has_elapsed(struct monotime start, int64_t duration_ns)
{
    return monotime_since(start, monotime_now()) >= duration_ns;
}

static int query_status(const struct restart *restart, size_t node,
                        char ret_status[NODE_PROGRAMS_STATUS_BYTES], struct err *err)
{
    CLEANUP(cleanup_free_string) char *output = NULL;
    const int r = admin_daemon_command(restart->settings, &output, err, "restart-step %s",
                                       get_name(restart, node));

    if (r == 0)
        snprintf(ret_status, NODE_PROGRAMS_STATUS_BYTES, "%s", output);
    return r;
}

/* Preconditions. */

static int select_nodes(struct restart *restart, struct err *err)
{
    const struct cli_line *line = restart->call->line;

    for (size_t i = 0; i < restart->settings->node_count; i++)
        restart->is_pending[i] = line->argument_count == 0;
    for (size_t i = 0; i < line->argument_count; i++) {
        const int node = settings_find_node(restart->settings, line->arguments[i]);

        if (node == SETTINGS_NO_NODE)
            return err_set(err, ADMIN_CALL_EUSAGE,
                           "there is no node \"%s\"; see reghactl show nodes", line->arguments[i]);
        restart->is_pending[node] = true;
    }
    return 0;
}

static int check_can_restart(const struct restart *restart, size_t node, struct err *err)
{
    const char *name = get_name(restart, node);
    char status[NODE_PROGRAMS_STATUS_BYTES];

    for (size_t i = 0; i < restart->settings->node_count; i++)
        if (i != node && has_managed_garage(restart, node) && has_managed_garage(restart, i) &&
            restart->states[i].mode == OPERATOR_MODE_MAINTENANCE)
            return err_set(
                err, EPERM,
                "Garage needs %s while %s is in maintenance; first run reghactl ready %s", name,
                get_name(restart, i), get_name(restart, i));
    if (query_status(restart, node, status, err) < 0)
        return err_set(err, EPERM, "cannot restart %s: %s", name, err->text);
    if (string_has_prefix(status, "running "))
        return err_set(err, EPERM, "node %s is already restarting", name);
    return 0;
}

/* Also updates the nodes' states. */
static int check_nodes(struct restart *restart, struct err *err)
{
    int r = admin_states_query(restart->settings, restart->states, err);

    for (size_t i = 0; r == 0 && i < restart->settings->node_count; i++) {
        if (!restart->states[i].is_reachable || restart->states[i].mode == OPERATOR_MODE_COUNT)
            return err_set(err, EPERM, "node %s is unreachable; start it, or remove it",
                           get_name(restart, i));
        if (restart->is_pending[i])
            r = check_can_restart(restart, i, err);
    }
    return r;
}

/* The steps for one node. */

static bool is_in_mode(const struct restart *restart, size_t node, enum operator_mode mode)
{
    struct admin_node_state states[SETTINGS_NODES_MAX];
    struct err ignored_err;

    return admin_states_query(restart->settings, states, &ignored_err) == 0 &&
           states[node].mode == mode;
}

/* A forwarded command times out before a long transfer ends, and the node then continues to drain. */
static int drain(const struct restart *restart, size_t node, enum operator_mode mode,
                 struct err *err)
{
    for (int attempt = 1;; attempt++) {
        const struct monotime start = monotime_now();
        const int r = admin_daemon_command(restart->settings, NULL, err, "%s %s%s",
                                           mode_commands[mode], get_name(restart, node),
                                           is_only_server(restart, node) ? " --force" : "");

        if (r != -EIO || attempt == DRAIN_ATTEMPTS_MAX ||
            !has_elapsed(start, REACTION_TIMEOUT_NS) || !is_in_mode(restart, node, mode))
            return r;
    }
}

/* Also waits for the heartbeat, because the check of the recovery skips a node that seems drained. */
static int restore_mode(const struct restart *restart, size_t node, struct err *err)
{
    const enum operator_mode mode = restart->states[node].mode;
    const int r = admin_daemon_command(restart->settings, NULL, err, "%s %s", mode_commands[mode],
                                       get_name(restart, node));
    const struct monotime start = monotime_now();

    while (r == 0 && !is_in_mode(restart, node, mode)) {
        if (has_elapsed(start, REACTION_TIMEOUT_NS))
            return err_set(err, ETIMEDOUT, "the node does not report mode %s",
                           operator_mode_name(mode));
        admin_daemon_pause();
    }
    return r;
}

static int wait_for_programs(const struct restart *restart, size_t node, const char *former_status,
                             struct err *err)
{
    const struct monotime start = monotime_now();
    char status[NODE_PROGRAMS_STATUS_BYTES], unit[32];

    while (!has_elapsed(start, RESTART_TIMEOUT_NS)) {
        (void)poll(NULL, 0, STATUS_INTERVAL_MS);
        if (query_status(restart, node, status, err) < 0)
            continue; /* reghad restarts too. */
        const bool has_begun = strcmp(status, former_status) != 0;
        if (!has_begun && has_elapsed(start, REACTION_TIMEOUT_NS))
            return err_set(
                err, ETIMEDOUT,
                "the restart did not begin; see systemctl status regha-restart.path there");
        if (has_begun && sscanf(status, "failed %31s", unit) == 1)
            return err_set(err, EIO, "%s.service did not restart; see journalctl -u %s there", unit,
                           unit);
        if (has_begun && string_has_prefix(status, "finished "))
            return 0;
    }
    return err_set(
        err, ETIMEDOUT,
        "the programs have not returned; see journalctl -u regha-restart -u reghad there");
}

static int restart_programs(const struct restart *restart, size_t node, struct err *err)
{
    char status[NODE_PROGRAMS_STATUS_BYTES];
    int r = query_status(restart, node, status, err);

    if (r == 0)
        r = admin_daemon_command(restart->settings, NULL, err, "restart-step %s --trigger",
                                 get_name(restart, node));
    return r < 0 ? r : wait_for_programs(restart, node, status, err);
}

static int wait_for_recovery(const struct restart *restart, struct err *err)
{
    const struct monotime start = monotime_now();
    struct monotime last_healing = start;
    char reason[ERR_TEXT_BYTES] = "";

    while (!has_elapsed(last_healing, RECOVERY_TIMEOUT_NS) &&
           !has_elapsed(start, HEALING_TIMEOUT_NS)) {
        CLEANUP(cleanup_free_string) char *output = NULL;
        const int r =
            admin_daemon_command(restart->settings, &output, err, "restart-step --recovery");

        if (r < 0 || strcmp(output, "recovered\n") == 0)
            return r;
        if (string_has_prefix(output, "healing: "))
            last_healing = monotime_now();
        output[strcspn(output, "\n")] = '\0';
        if (strcmp(output, reason) != 0)
            fprintf(restart->call->out, "%s\n", output);
        strbuf_format_message(reason, sizeof(reason), "%s", output);
    }
    return err_set(err, ETIMEDOUT, "timed out while %s; see reghactl show health", reason);
}

/* Maintenance includes a check of the storage's quorum, which matters only if Garage restarts. */
static enum operator_mode choose_mode(const struct restart *restart, size_t node)
{
    if (has_managed_garage(restart, node) ||
        restart->states[node].mode == OPERATOR_MODE_MAINTENANCE)
        return OPERATOR_MODE_MAINTENANCE;
    return OPERATOR_MODE_DRAINED;
}

/* Another node may have failed during a long drain. A repeated `maint` asks the storage again. */
static int check_after_drain(const struct restart *restart, size_t node, enum operator_mode mode,
                             struct err *err)
{
    struct restart current = *restart; /* The original keeps the modes to restore. */

    /* The later nodes cannot restart while this node is in maintenance. */
    for (size_t i = 0; i < restart->settings->node_count; i++)
        current.is_pending[i] = i == node;
    const int r = check_nodes(&current, err);

    return r < 0 || mode != OPERATOR_MODE_MAINTENANCE ? r : drain(restart, node, mode, err);
}

static int restart_node(const struct restart *restart, size_t node, struct err *err)
{
    const enum operator_mode former_mode = restart->states[node].mode;
    const enum operator_mode mode = choose_mode(restart, node);
    const char *name = get_name(restart, node);
    FILE *out = restart->call->out;
    struct err ignored_err;

    fprintf(out, "%s: draining\n", name);
    int r = drain(restart, node, mode, err);
    if (r == 0)
        r = check_after_drain(restart, node, mode, err);
    if (r < 0) {
        if (mode != former_mode)
            (void)restore_mode(restart, node, &ignored_err);
        return err_set(err, -r, "reghactl %s %s failed: %s", mode_commands[mode], name, err->text);
    }
    restart->call->is_changed = true;
    fprintf(out, "%s: restarting the programs\n", name);
    r = restart_programs(restart, node, err);
    if (r == 0 && mode != former_mode)
        r = restore_mode(restart, node, err);
    if (r < 0)
        return err_set(err, -r, "node %s stays out of service until reghactl ready %s: %s", name,
                       name, err->text);
    fprintf(out, "%s: restarted, and in mode \"%s\" as before\n", name,
            operator_mode_name(former_mode));
    return 0;
}

/* All nodes. */

/* An Active node is last, so that its VIPs move only once. Returns false if no node is left. */
static bool choose_next_node(const struct restart *restart, size_t *ret_node)
{
    bool is_found = false;

    for (size_t i = 0; i < restart->settings->node_count; i++) {
        if (!restart->is_pending[i])
            continue;
        *ret_node = i;
        is_found = true;
        if (!restart->states[i].is_active)
            break;
    }
    return is_found;
}

static void print_plan(struct restart *restart)
{
    for (size_t node = 0; choose_next_node(restart, &node); restart->is_pending[node] = false)
        fprintf(restart->call->out, "Would restart %s\n", get_name(restart, node));
    restart->call->is_changed = true;
}

static int restart_pending_nodes(struct restart *restart, struct err *err)
{
    int r = wait_for_recovery(restart, err);
    size_t node = 0;

    while (r == 0 && choose_next_node(restart, &node)) {
        r = check_nodes(restart, err);
        if (r == 0)
            r = restart_node(restart, node, err);
        if (r < 0)
            return r;
        restart->is_pending[node] = false;
        r = wait_for_recovery(restart, err);
    }
    return r;
}

static void print_remaining_nodes(const struct restart *restart)
{
    char text[SETTINGS_NODES_MAX * SETTINGS_NAME_BYTES];
    struct strbuf names = strbuf_from_buffer(text, sizeof(text));

    for (size_t i = 0; i < restart->settings->node_count; i++)
        if (restart->is_pending[i])
            strbuf_add_item(&names, " ", "%s", get_name(restart, i));
    if (names.length > 0)
        fprintf(restart->call->out, "After the repair, continue with: reghactl node restart %s\n",
                text);
}

int admin_restart_run(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = admin_session_read_settings();
    struct restart restart = {.call = call, .settings = settings};

    call->command[0] = '\0'; /* The audit log is for changes of the configuration. */
    if (!settings)
        return err_set(err, EPERM, "this node has no valid regha.conf; see reghad -t");
    if (settings->node_count == 0)
        return err_set(err, EPERM, "regha.conf lists no nodes; reboot this machine instead");
    int r = select_nodes(&restart, err);
    if (r == 0)
        r = check_nodes(&restart, err);
    if (r < 0)
        return r;
    for (size_t i = 0; i < settings->node_count; i++)
        if (restart.is_pending[i] && is_only_server(&restart, i))
            fprintf(call->out, "Warning: no other node serves the clients while %s restarts.\n",
                    get_name(&restart, i));
    if (call->is_dry_run) {
        print_plan(&restart);
        return 0;
    }
    r = restart_pending_nodes(&restart, err);
    if (r < 0)
        print_remaining_nodes(&restart);
    return r;
}
