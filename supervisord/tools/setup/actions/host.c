/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host - the actions on this machine's packages, sysctl, firewall and units. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/setup/actions/action.h"
#include "supervisord/tools/setup/actions/requirements/node.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/firewall/firewall_record.h"
#include "supervisord/tools/setup/system/package.h"
#include "supervisord/tools/setup/system/port_limit.h"

/* Packages. */

static void describe_packages(const struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->needs.package_count; i++)
        printf("  install the package %s, for %s\n", facts->needs.packages[i]->package,
               facts->needs.packages[i]->purpose);
}

/* Fails only for nginx, without which clients are not served. */
static int install_package(const struct requirement *item, struct err *err)
{
    setup_package_install(item->package);
    if (strcmp(item->name, REQUIREMENTS_NGINX_PATH) != 0)
        return 0;
    const int r = setup_ports_check_nginx(err);
    /* The package's own service would occupy port 80, which certbot needs. */
    return r < 0 ? r : setup_command_run(err, "systemctl --quiet disable --now nginx.service");
}

static int install_packages(struct setup_execution *run, struct err *err)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < run->facts->needs.package_count; i++)
        r = install_package(run->facts->needs.packages[i], err);
    return r;
}

static void describe_remaining_packages(const struct setup_reset *reset)
{
    (void)reset;
    puts(
        "  any package that setup has installed (nginx, certbot, docker-registry), with its files");
}

/* The port limit. */

static void describe_port_limit(const struct setup_facts *facts)
{
    printf("  set " SETUP_PORT_LIMIT_SYSCTL "=%u in " SETUP_PORT_LIMIT_CONFIG ",\n"
           "    which lets every user of this machine listen on ports from %u up\n",
           facts->needs.privileged_port, facts->needs.privileged_port);
}

static int lower_port_limit(struct setup_execution *run, struct err *err)
{
    return setup_port_limit_lower(run->facts->needs.privileged_port, err);
}

static void describe_port_limit_undo(const struct setup_reset *reset)
{
    (void)reset;
    puts("  withdraw " SETUP_PORT_LIMIT_CONFIG ", unless another program uses a low port");
}

static int withdraw_port_limit(const struct setup_reset *reset, struct err *err)
{
    (void)reset;
    if (setup_port_limit_withdraw(err) < 0)
        fprintf(stderr, "Warning: %s.\n", err->text);
    return 0;
}

static void describe_remaining_port_limit(const struct setup_reset *reset)
{
    if (access(SETUP_PORT_LIMIT_CONFIG, F_OK) == 0)
        printf("  " SETUP_PORT_LIMIT_CONFIG
               ", which lets every user listen on low ports, because %s\n",
               reset->has_port_limit ? "another program may need it" : "it was edited");
}

/* The firewall. */

static void describe_firewall(const struct setup_facts *facts)
{
    printf("  add rules to %s:\n", facts->firewall.name);
    setup_firewall_print(&facts->firewall, "", stdout);
}

static int open_firewall(struct setup_execution *run, struct err *err)
{
    return setup_firewall_record_open(&run->facts->firewall, err);
}

static void describe_following(const struct setup_facts *facts)
{
    const struct setup_firewall *firewall = &facts->firewall;

    if (firewall->name && facts->options->opens_firewall)
        printf("  let regha update its rules in %s when the cluster changes\n", firewall->name);
    else if (setup_firewall_record_is_followed(firewall))
        printf("  add any rules to %s that a change of the cluster has made necessary\n",
               firewall->name);
}

/* With the option, the rules follow the cluster from now on, even if none was missing. */
static int follow_firewall(struct setup_execution *run, struct err *err)
{
    return run->facts->options->opens_firewall
               ? open_firewall(run, err)
               : setup_firewall_record_follow(&run->facts->firewall, err);
}

static void describe_firewall_undo(const struct setup_reset *reset)
{
    (void)reset;
    setup_firewall_record_print_removal(stdout);
}

static int close_firewall(const struct setup_reset *reset, struct err *err)
{
    (void)reset;
    (void)err;
    setup_firewall_record_remove();
    return 0;
}

/* That release has left no record of its rules. */
static void describe_remaining_rules(const struct setup_reset *reset)
{
    if (reset->has_firewall_rules || access("/etc/ufw", F_OK) == 0 ||
        access("/etc/firewalld", F_OK) == 0)
        puts("  any firewall rule that you or regha 0.4.0 have added");
}

/* regha's own service. */

static int disable_registry_unit(struct setup_execution *run, struct err *err)
{
    (void)run;
    return setup_command_run(err, "systemctl --quiet disable --now " SETUP_CONFIG_REGISTRY_UNIT);
}

static void summarize_start(const struct setup_facts *facts)
{
    printf("  start regha%s\n", facts->is_registry_unit_on && !facts->has_old_registry
                                    ? " in place of " SETUP_CONFIG_REGISTRY_UNIT
                                    : "");
}

static int start_regha(struct setup_execution *run, struct err *err)
{
    (void)run;
    return setup_command_run(err, "systemctl --quiet enable --now reghad.service");
}

static void describe_stop(const struct setup_reset *reset)
{
    (void)reset;
    puts("  stop regha and its registry on this node");
}

static int stop_unit(const char *unit, struct err *err)
{
    char ignored[1];

    if (!setup_command_query(ignored, sizeof(ignored), "systemctl cat %s", unit))
        return 0;
    /* Setup enables only a reghad that is not active, so an interruption must not leave it active. */
    const int r = setup_command_run(err, "systemctl --quiet stop %s", unit);
    if (r < 0 || !setup_command_check_unit_state("is-enabled", unit))
        return r;
    return setup_command_run(err, "systemctl --quiet disable %s", unit);
}

static int stop_regha(const struct setup_reset *reset, struct err *err)
{
    if (!setup_command_has_systemd())
        return admin_daemon_is_running(reset->settings)
                   ? err_set(err, EBUSY,
                             "stop regha-init first, because this machine has no systemd")
                   : 0;
    puts("Stopping regha, which waits for running transfers.");
    int r = 0;
    /* An earlier configuration may have needed any of the units. Garage must outlast the registries. */
    for (enum requirement_unit unit = 0; r == 0 && unit < REQUIREMENT_UNIT_COUNT; unit++)
        if (unit != REQUIREMENT_UNIT_GARAGE)
            r = stop_unit(requirements_get_unit_name(unit), err);
    /* The registries outlive a reghad that has failed. */
    if (r == 0)
        r = setup_command_run(err, "systemctl --quiet stop regha-*.path regha-*.service");
    /* With the separate path, that service is an old registry, which does not share the files. */
    if (r == 0 && reset->settings && reset->settings->registry_count > 0 &&
        strcmp(reset->settings->registries[0].params.config_path,
               SETUP_CONFIG_SEPARATE_REGISTRY_PATH) != 0)
        r = stop_unit("docker-registry.service", err);
    if (r == 0 && reset->garage_directory[0] != '\0')
        r = stop_unit(MANAGED_STORE_UNIT, err);
    return r;
}

/* The other units. */

static void describe_units(const struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->needs.unit_count; i++)
        printf("  systemctl enable --now %s, %s\n", facts->needs.units[i]->name,
               facts->needs.units[i]->purpose);
}

static int enable_each_unit(const struct setup_needs *needs, bool should_wait, struct err *err)
{
    for (size_t i = 0; i < needs->unit_count; i++) {
        const struct requirement *item = needs->units[i];
        const bool is_proxy = item->unit == REQUIREMENT_UNIT_PROXY;

        /* systemd repeats the proxy's start until a joining node has the shared configuration. */
        const int r = setup_command_run(err, "systemctl --quiet enable --now %s%s",
                                        is_proxy && !should_wait ? "--no-block " : "", item->name);
        if (r < 0 && is_proxy)
            return r;
        if (r < 0)
            fprintf(stderr, "Warning: cannot enable %s, %s: %s\n", item->name, item->purpose,
                    err->text);
    }
    return 0;
}

static int enable_units(struct setup_execution *run, struct err *err)
{
    return enable_each_unit(&run->facts->needs, false, err);
}

static int start_units(struct setup_execution *run, struct err *err)
{
    return enable_each_unit(&run->facts->needs, true, err);
}

/* The check also adds missing rules, and deletes those for former nodes. */
static void describe_check(const struct setup_facts *facts)
{
    const struct setup_firewall *firewall = &facts->firewall;

    if (firewall->name && setup_node_has_report() &&
        (facts->opens_firewall || facts->options->opens_firewall ||
         setup_firewall_record_is_followed(firewall)))
        printf("  repeat this node's periodic check, which updates regha's rules in %s\n",
               firewall->name);
}

static int check_node(struct setup_execution *run, struct err *err)
{
    (void)run;
    (void)err;
    setup_node_refresh_report();
    return 0;
}

const struct setup_action_type setup_actions_for_host[SETUP_ACTION_COUNT] = {
    [SETUP_ACTION_INSTALL_PACKAGES] = {"install-packages", .describe = describe_packages,
                                       .is_always_shown = true, .execute = install_packages,
                                       .describe_remains = describe_remaining_packages},
    [SETUP_ACTION_LOWER_PORT_LIMIT] = {"lower-port-limit", .describe = describe_port_limit,
                                       .is_always_shown = true, .execute = lower_port_limit,
                                       .describe_undo = describe_port_limit_undo,
                                       .undo = withdraw_port_limit,
                                       .describe_remains = describe_remaining_port_limit},
    [SETUP_NOTE_OTHER_PORT_LIMITS] = {"other-port-limits",
                                      .text = "  (the other nodes need the same setting first)",
                                      .is_always_shown = true},
    [SETUP_ACTION_OPEN_FIREWALL] = {"open-firewall", .describe = describe_firewall,
                                    .is_always_shown = true, .execute = open_firewall,
                                    .describe_undo = describe_firewall_undo, .undo = close_firewall,
                                    .describe_remains = describe_remaining_rules},
    [SETUP_ACTION_FOLLOW_FIREWALL] = {"follow-firewall", .describe = describe_following,
                                      .execute = follow_firewall},
    [SETUP_ACTION_DISABLE_REGISTRY_UNIT] =
        {"disable-registry-unit",
         .text = "systemctl disable --now " SETUP_CONFIG_REGISTRY_UNIT
                 ", because regha starts the registry",
         .execute = disable_registry_unit},
    [SETUP_ACTION_START_REGHA] = {"start-regha", .text = "systemctl enable --now reghad.service",
                                  .summarize = summarize_start, .execute = start_regha,
                                  .describe_undo = describe_stop, .undo = stop_regha},
    [SETUP_ACTION_ENABLE_UNITS] = {"enable-units", .describe = describe_units,
                                   .execute = enable_units},
    [SETUP_ACTION_START_UNITS] = {"start-units", .describe = describe_units,
                                  .execute = start_units},
    [SETUP_ACTION_CHECK_NODE] = {"check-node", .describe = describe_check, .execute = check_node},
};
