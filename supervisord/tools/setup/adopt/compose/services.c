/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/services.h"

#include <string.h>

#include "base/cleanup.h"
#include "supervisord/tools/setup/adopt/compose/files.h"
#include "supervisord/tools/setup/adopt/compose/line.h"
#include "supervisord/tools/setup/adopt/compose/override.h"
#include "supervisord/tools/setup/adopt/source/containers.h"
#include "supervisord/tools/setup/adopt/source/stop.h"
#include "supervisord/tools/setup/system/command.h"

void setup_compose_services_print_volume(const struct setup_compose_plan *plan, FILE *out)
{
    if (plan->unnamed_volume[0] != '\0')
        fprintf(
            out,
            "The old images are in an unnamed volume, which Compose forgets when it removes the container.\n"
            "To keep the way back, prune no volumes. When you go back, add this to the volumes of %s:\n"
            "  - %s\n",
            plan->service, plan->unnamed_volume);
}

void setup_compose_services_print_plan(const struct setup_compose_plan *plan, const char *target,
                                       FILE *out)
{
    if (plan->project[0] == '\0')
        return;
    setup_compose_files_print_change(plan, target, out);
    fprintf(out, "  stop the registry of the Compose project %s\n", plan->project);
    if (plan->relay != SETUP_COMPOSE_RELAY_NONE)
        fprintf(out, "  relay the connections to the service %s to %s\n", plan->service, target);
    if (plan->driver == SETUP_COMPOSE_DRIVER_UNIT)
        fprintf(out, "  stop %s and its other services, and start them again after the import\n",
                plan->unit);
    if (plan->driver != SETUP_COMPOSE_DRIVER_COMMAND)
        return;
    if (plan->unit[0] != '\0')
        fprintf(out, "  leave %s running; it will start the changed project\n", plan->unit);
    if (plan->relay != SETUP_COMPOSE_RELAY_NONE && plan->dependents[0] != '\0')
        fprintf(out, "  restart the dependent services (%s), if the relay gets another address\n",
                plan->dependents);
}

static int control_unit(const struct setup_compose_plan *plan, const char *verb, struct err *err)
{
    return setup_command_capture((const char *const[]){"systemctl", verb, plan->unit, NULL}, NULL,
                                 err);
}

static int run_container_action(const struct setup_compose_plan *plan, enum setup_stop_kind kind,
                                struct err *err)
{
    struct setup_stop stop = {.action_count = 1, .actions[0] = {.kind = kind, .engine = "docker"}};

    memcpy(stop.actions[0].name, plan->container, sizeof(plan->container));
    return setup_stop_run(&stop, err);
}

int setup_compose_services_stop(const struct setup_compose_plan *plan, const char *target,
                                struct err *err)
{
    if (plan->project[0] == '\0')
        return 0;
    int r = setup_compose_files_write(plan, target, err);
    if (r < 0 || plan->driver == SETUP_COMPOSE_DRIVER_BLOCKED_UNIT)
        return r;
    if (plan->driver == SETUP_COMPOSE_DRIVER_UNIT)
        r = control_unit(plan, "stop", err);
    if (r == 0)
        r = run_container_action(plan, SETUP_STOP_CONTAINER, err);
    if (r == 0 && plan->driver == SETUP_COMPOSE_DRIVER_COMMAND)
        r = run_container_action(plan, SETUP_STOP_RESTART_POLICY, err);
    return r;
}

static bool has_old_address(const struct setup_compose_plan *plan, const char *name)
{
    CLEANUP(setup_inspect_fini) struct setup_inspect container = {.document = NULL};
    struct err ignored_err;

    return setup_containers_inspect("docker", name, &container, &ignored_err) == 0 &&
           setup_inspect_has_address(&container, plan->address);
}

static const char *get_relay_container(const struct setup_compose_plan *plan)
{
    return plan->relay == SETUP_COMPOSE_RELAY_SEPARATE ? SETUP_COMPOSE_RELAY_NAME : plan->container;
}

struct restart {
    const struct setup_compose_plan *plan;
    struct setup_compose_line line;
};

static bool add_dependent(void *owner, const char *engine, struct setup_inspect *container)
{
    struct restart *restart = owner;

    if (strcmp(engine, "docker") == 0 &&
        setup_compose_override_is_dependent(restart->plan, container))
        setup_compose_line_add(&restart->line, container->name);
    return true;
}

/* nginx resolves a name only when it starts. `compose restart` would also start stopped services. */
static int restart_dependents(const struct setup_compose_plan *plan, struct err *err)
{
    struct restart restart = {.plan = plan};

    if (plan->relay == SETUP_COMPOSE_RELAY_NONE || plan->dependents[0] == '\0')
        return 0;
    setup_compose_line_add(&restart.line, "docker,restart");
    const size_t empty_count = restart.line.word_count;
    setup_containers_for_each(add_dependent, &restart);
    return restart.line.word_count > empty_count ? setup_compose_line_run(&restart.line, NULL, err)
                                                 : 0;
}

int setup_compose_services_start(const struct setup_compose_plan *plan, struct err *err)
{
    /* Compose removes a container without replicas, and then could not find its unnamed volume again. */
    const bool updates_service =
        plan->relay == SETUP_COMPOSE_RELAY_IN_PLACE || plan->unnamed_volume[0] == '\0';
    struct setup_compose_line line;

    if (plan->project[0] == '\0' || plan->driver == SETUP_COMPOSE_DRIVER_BLOCKED_UNIT)
        return 0;
    if (plan->driver == SETUP_COMPOSE_DRIVER_UNIT)
        return control_unit(plan, "start", err);
    if (!updates_service && plan->relay == SETUP_COMPOSE_RELAY_NONE)
        return 0;
    setup_compose_line_init(&line, plan,
                            plan->file == SETUP_COMPOSE_FILE_EDITED ? NULL : plan->path);
    setup_compose_line_add(&line, "up,-d,--no-deps");
    /* A repeated cutover has removed the relay's restart policy. */
    if (plan->relay == SETUP_COMPOSE_RELAY_IN_PLACE)
        setup_compose_line_add(&line, "--force-recreate");
    if (updates_service)
        setup_compose_line_add(&line, plan->service);
    if (plan->relay == SETUP_COMPOSE_RELAY_SEPARATE)
        setup_compose_line_add(&line, SETUP_COMPOSE_RELAY_NAME);
    if (plan->relay != SETUP_COMPOSE_RELAY_NONE)
        setup_compose_line_add(&line, SETUP_COMPOSE_UPLINK_NAME);
    const int r = setup_compose_line_run(&line, NULL, err);
    return r < 0 || has_old_address(plan, get_relay_container(plan))
               ? r
               : restart_dependents(plan, err);
}

/* The way back. */

static void plan_removal_of_relay(const struct setup_compose_plan *plan,
                                  struct setup_compose_line *line)
{
    *line = (struct setup_compose_line){.word_count = 0};
    setup_compose_line_add(line, "docker,rm,--force," SETUP_COMPOSE_UPLINK_NAME);
    if (plan->relay == SETUP_COMPOSE_RELAY_SEPARATE)
        setup_compose_line_add(line, SETUP_COMPOSE_RELAY_NAME);
}

int setup_compose_services_undo(const struct setup_compose_plan *plan, struct err *err)
{
    struct setup_compose_line line;
    struct err ignored_err;

    if (plan->project[0] == '\0')
        return 0;
    int r = setup_compose_files_restore(plan, NULL, err);
    if (r < 0 || plan->driver == SETUP_COMPOSE_DRIVER_BLOCKED_UNIT)
        return r;
    const bool had_old_address = has_old_address(plan, get_relay_container(plan));
    plan_removal_of_relay(plan, &line);
    if (plan->relay != SETUP_COMPOSE_RELAY_NONE) /* The relay may not exist yet. */
        (void)setup_compose_line_run(&line, NULL, &ignored_err);
    if (plan->driver == SETUP_COMPOSE_DRIVER_UNIT)
        return control_unit(plan, "restart", err);
    setup_compose_line_init(&line, plan, NULL);
    setup_compose_line_add(&line, "up,-d,--no-deps,--force-recreate");
    setup_compose_line_add(&line, plan->service);
    r = setup_compose_line_run(&line, NULL, err);
    return r < 0 || (had_old_address && has_old_address(plan, plan->container))
               ? r
               : restart_dependents(plan, err);
}

void setup_compose_services_print_undo_commands(const struct setup_compose_plan *plan, FILE *out)
{
    struct setup_compose_line line;
    struct err ignored_err;

    if (plan->project[0] == '\0')
        return;
    (void)setup_compose_files_restore(plan, out, &ignored_err);
    plan_removal_of_relay(plan, &line);
    if (plan->relay != SETUP_COMPOSE_RELAY_NONE)
        setup_stop_print_command(line.words, out);
    if (plan->driver == SETUP_COMPOSE_DRIVER_UNIT)
        setup_stop_print_command((const char *const[]){"systemctl", "restart", plan->unit, NULL},
                                 out);
    if (plan->driver != SETUP_COMPOSE_DRIVER_COMMAND)
        return;
    setup_compose_line_init(&line, plan, NULL);
    setup_compose_line_add(&line, "up,-d,--force-recreate");
    setup_stop_print_command(line.words, out);
}
