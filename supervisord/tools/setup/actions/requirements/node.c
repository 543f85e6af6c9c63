/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/actions/requirements/node.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/net/node_proxy.h"
#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/cluster/requirements_report.h"
#include "supervisord/settings/applied.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/setup/adopt/record.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"

/* For this long after a change, a removed node can still learn of its removal. */
#define REMOVAL_DELAY_NS (30 * NS_PER_S)

int setup_node_load(struct admin_state **ret_state, struct setup_facts *facts, struct err *err)
{
    int r = admin_state_load(stderr, ret_state, err);

    if (r < 0)
        return r;
    const struct settings *settings = facts->settings = (*ret_state)->settings;
    if (!settings)
        return err_set(
            err, ENOENT,
            "this machine has no valid shared configuration; run reghactl setup or reghactl join");
    facts->needs.is_installed = true;
    r = setup_needs_derive(&facts->needs, settings,
                           admin_generation_get_active(&(*ret_state)->generation), err);
    if (r == 0)
        setup_firewall_record_inspect(settings, &facts->needs.list, SETUP_FIREWALL_UNSEEN,
                                      &facts->firewall);
    return r;
}

static int64_t read_change_wall_ns(void)
{
    struct stat status;

    return stat(SETTINGS_APPLIED_PATH, &status) < 0
               ? 0
               : status.st_mtim.tv_sec * NS_PER_S + status.st_mtim.tv_nsec;
}

/* Garage may still copy images from a removed node. */
static bool may_close_firewall(void)
{
    return access(MANAGED_STORE_PENDING, F_OK) < 0 &&
           llabs(wall_clock_ns() - read_change_wall_ns()) >= REMOVAL_DELAY_NS;
}

static void add_gap(struct peer_status_requirements *report, const struct peer_status_gap *gap,
                    bool keeps_clients_out)
{
    if (keeps_clients_out && report->gap_count < PEER_STATUS_GAPS_MAX)
        report->blocking_gaps |= (uint8_t)(1U << report->gap_count);
    setup_gap_add(report, gap);
}

/* The client check cannot find this, because the firewall admits the nodes. */
static bool is_login_closed(const struct setup_firewall *firewall)
{
    bool is_closed = false;

    for (size_t i = 0; i < firewall->rule_count; i++) {
        if (firewall->rules[i].is_copy && firewall->rules[i].is_present)
            return false;
        is_closed |= firewall->rules[i].is_login_closed;
    }
    return is_closed;
}

static void update_firewall(struct setup_facts *facts, struct peer_status_requirements *report)
{
    struct peer_status_gap gap = {.remedy = "add a rule, or run reghactl setup --open-firewall"};
    struct err err;
    int r = setup_firewall_record_follow(&facts->firewall, &err);

    if (r == 0 && may_close_firewall())
        r = setup_firewall_record_prune(&facts->firewall, facts->settings, &err);
    if (r == 0)
        r = setup_firewall_record_check(&facts->firewall, &err);
    if (r == 0)
        return;
    strbuf_format_message(gap.text, sizeof(gap.text), "%s", err.text);
    add_gap(report, &gap, is_login_closed(&facts->firewall));
}

static void note_possible_proxy(void *owner, const struct tcp_socket *socket)
{
    static const char *const other_programs[] = {"regha", "garage", "minio",
                                                 "sshd",  "rpc",    "systemd-resolve"};
    bool *is_found = owner;
    struct port_owner listener;

    if (*is_found || address_is_loopback(&socket->local_address))
        return;
    port_owner_find("", socket->local_port, &listener);
    for (size_t i = 0; i < ARRAY_SIZE(other_programs); i++)
        if (string_has_prefix(listener.process_name, other_programs[i]))
            return;
    *is_found = true;
}

static bool may_have_proxy(const struct registry_config_info *config)
{
    bool is_found = config->external_url[0] != '\0' || config->kept_proxy_url[0] != '\0' ||
                    config->is_behind_proxy;

    return tcp_sockets_for_each(TCP_SOCKETS_LISTENING, note_possible_proxy, &is_found) < 0 ||
           is_found;
}

/* A larger cluster probes its VIP instead. A program on the HTTPS port is taken for a proxy. */
static void check_listen_addresses(const struct admin_state *state,
                                   struct peer_status_requirements *report)
{
    const struct settings *settings = state->settings;
    struct peer_status_gap gap = {
        .remedy = "remove the host from http.addr, unless a proxy serves the clients"};
    struct registry_config_info config;
    struct err ignored_err;

    for (size_t i = 0; i < settings->registry_count && settings->node_count < 2; i++) {
        const struct registry_params *params = &settings->registries[i].params;

        if (admin_stage_parse_registry(admin_generation_get_active(&state->generation), params,
                                       &config, &ignored_err) < 0 ||
            !requirements_is_loopback_only(&config) || port_owner_exists("", NODE_PROXY_PORT))
            continue;
        strbuf_format_message(gap.text, sizeof(gap.text),
                              "registry %s listens only on %s, not at the VIP", params->name,
                              config.listen_address);
        add_gap(report, &gap, i == 0 && !may_have_proxy(&config));
    }
}

/* The client check cannot see behind a proxy for which it has no login. */
static void check_old_registry(const struct admin_state *state,
                               struct peer_status_requirements *report)
{
    CLEANUP(setup_adopt_record_fini) struct setup_adopt_record record = {.storage = NULL};
    struct peer_status_gap gap = {
        .remedy = "stop it, restore the relay or backend, and run reghactl import"};
    struct registry_config_info config;
    struct err ignored_err;

    if (setup_adopt_record_load(&record, &ignored_err) < 0 ||
        record.phase != SETUP_ADOPT_PHASE_FINISHED || record.proxy.url[0] == '\0' ||
        setup_adopt_record_is_source_running(&record, &ignored_err) != 1)
        return;
    strbuf_format_message(gap.text, sizeof(gap.text),
                          "%s runs again, and may get the proxy's clients", record.description);
    /* In the relay's place it gets all of them, unless the proxy has been retired. */
    add_gap(report, &gap,
            record.compose.relay == SETUP_COMPOSE_RELAY_IN_PLACE &&
                state->settings->registry_count > 0 &&
                admin_stage_parse_registry(admin_generation_get_active(&state->generation),
                                           &state->settings->registries[0].params, &config,
                                           &ignored_err) == 0 &&
                config.kept_proxy_url[0] != '\0');
}

static void report_failure(const struct err *err)
{
    struct peer_status_requirements report = {.gap_count = 0};
    struct peer_status_gap gap = {.remedy = REQUIREMENTS_REPORT_REMEDY};

    strbuf_format_message(gap.text, sizeof(gap.text), "the check of the requirements failed: %s",
                          err->text);
    setup_gap_add(&report, &gap);
    (void)requirements_report_save(&report); /* Else the report becomes stale. */
}

static int check_once(struct err *err)
{
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    struct setup_facts facts = {.settings = NULL};
    struct peer_status_requirements report = {.gap_count = 0};
    int r = setup_node_load(&state, &facts, err);

    if (r < 0) {
        report_failure(err);
        return r;
    }
    if (state->settings->self_index != SETTINGS_NO_NODE) {
        update_firewall(&facts, &report);
        check_listen_addresses(state, &report);
        check_old_registry(state, &report);
        /* These come last, because the report has room for only a few gaps. */
        setup_gap_find_all(&facts.needs.list, &report);
    }
    r = requirements_report_save(&report);
    return r < 0 ? err_set(err, -r, "cannot write " REQUIREMENTS_REPORT_PATH ": %s", strerror(-r))
                 : 0;
}

bool setup_node_has_report(void)
{
    return access(REQUIREMENTS_REPORT_PATH, F_OK) == 0;
}

int setup_node_check(struct err *err)
{
    /* This becomes stale if no check ever ends. */
    if (!setup_node_has_report())
        (void)requirements_report_save(&(struct peer_status_requirements){.gap_count = 0});
    /* The path unit misses a change while its service runs. */
    for (;;) {
        const int64_t change_wall_ns = read_change_wall_ns();
        const int r = check_once(err);

        if (change_wall_ns == read_change_wall_ns())
            return r;
    }
}

void setup_node_refresh_report(void)
{
    struct err ignored_err;

    if (setup_node_has_report())
        (void)check_once(&ignored_err);
}
