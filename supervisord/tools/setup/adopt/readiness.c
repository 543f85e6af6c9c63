/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/readiness.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/port_owner.h"
#include "base/net/tcp_probe.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/setup/adopt/compose/project.h"
#include "supervisord/tools/setup/adopt/rules.h"
#include "supervisord/tools/setup/adopt/source/proxy.h"
#include "supervisord/tools/setup/facts/check.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

#define START_OVER      "start over with `reghactl reset`"
#define STEP_TIMEOUT_NS (3 * NS_PER_S) /* A reloaded proxy closes its port a moment later. */
#define FREE_PORT       "free the cluster's port for good: "

static int check_same_storage(const struct setup_source *source,
                              const struct setup_adopt_record *record, struct err *err)
{
    struct backup_location recorded, current;
    int r = setup_adopt_record_locate_storage(record, &recorded, err);

    if (r == 0)
        r = setup_source_locate_storage(&source->storage, &current, err);
    if (r == 0 &&
        registry_storage_hash(&recorded.storage) != registry_storage_hash(&current.storage))
        r = err_set(err, ESTALE, "%s now uses %s instead of %s; " START_OVER, source->description,
                    current.name, recorded.name);
    explicit_bzero(&recorded, sizeof(recorded));
    explicit_bzero(&current, sizeof(current));
    return r;
}

static int check_port_free(const char *host, uint16_t port, struct err *err)
{
    struct port_owner owner;

    if (port == 0 || !port_owner_exists(host, port))
        return 0;
    port_owner_find(host, port, &owner);
    port_owner_describe(&owner, err->text, sizeof(err->text));
    return -EADDRINUSE;
}

void setup_adopt_readiness_plan_stop(const struct setup_source *source, uint16_t port,
                                     struct setup_adopt_record *record)
{
    const bool is_released = (source->process && port == source->own_port) ||
                             (source->proxy_file && port == source->port);
    const char *earlier_step = strstr(record->stop.manual_steps, FREE_PORT);
    struct setup_stop stop = source->stop;
    struct err owner;

    setup_stop_append(&stop, &source->proxy_stop);
    /* A step that is done stays in the list, because the way back must undo it. */
    if (!is_released && check_port_free("", port, &owner) < 0)
        setup_stop_add_manual_step(&stop, FREE_PORT "%s", owner.text);
    else if (earlier_step)
        setup_stop_add_manual_step(&stop, "%.*s", (int)strcspn(earlier_step, "\n"), earlier_step);
    if (stop.manual_steps[0] == '\0' && record->compose.project[0] == '\0')
        memcpy(stop.manual_steps, record->stop.manual_steps, sizeof(stop.manual_steps));
    record->stop = stop;
}

static uint16_t get_missing_port(const struct registry_config_info *info)
{
    return info->has_node_proxy || info->port == info->adoption.port ? 0 : info->adoption.port;
}

/* Returns 1 if the old registry runs, 0 if not, or a negative errno. */
static int inspect_again(const struct setup_machine *machine,
                         const struct setup_adopt_record *record, struct setup_source *source,
                         struct err *err)
{
    struct err ignored_err;
    int r = setup_adopt_record_is_source_running(record, err);

    if (r <= 0)
        return r;
    r = setup_source_find(record->source_name, source, err);
    if (r == 0 && record->proxy.url[0] != '\0')
        r = setup_source_keep_proxy(source, err);
    else if (r ==
             0) /* A site that adopt has refused only since the first run changes the digest. */
        (void)setup_proxy_inspect(source, machine, &ignored_err);
    return r < 0 ? r : 1;
}

static int check_same_access(const struct setup_source *source,
                             const struct setup_adopt_record *record, struct err *err)
{
    char digest[DIGEST_TEXT_BYTES];

    setup_source_digest_access(source, digest);
    /* The operator may already have removed the proxy. */
    if (strcmp(digest, record->access_digest) != 0 &&
        (record->stop.manual_steps[0] == '\0' || source->proxy_file ||
         record->proxy.url[0] != '\0'))
        return err_set(
            err, ESTALE,
            "the port, TLS or login of %s has changed since the adoption began; " START_OVER,
            source->description);
    return 0;
}

int setup_adopt_readiness_check_source(const struct setup_machine *machine,
                                       const struct setup_options *options,
                                       struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(setup_source_fini) struct setup_source source = {.arena = NULL};
    const struct setup_adopt_rules_input input = {options, machine, &source,
                                                  machine->registry.adoption.port};
    int r = inspect_again(machine, record, &source, err);

    if (r <= 0)
        return r;
    if (record->proxy.url[0] == '\0')
        setup_proxy_inspect_for_port(&source, input.port);
    r = check_same_storage(&source, record, err);
    if (r == 0)
        r = check_same_access(&source, record, err);
    if (r == 0)
        r = setup_adopt_rules_confirm(&input, record, err);
    if (r == 0 && (record->compose.project[0] != '\0' || options->adopt.changes_compose))
        r = setup_compose_project_plan(&source, record->proxy.is_local, &record->compose, err);
    if (r == 0)
        setup_adopt_readiness_plan_stop(&source, get_missing_port(&machine->registry), record);
    return r;
}

int setup_adopt_readiness_check_project(const struct setup_machine *machine,
                                        struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(setup_source_fini) struct setup_source source = {.arena = NULL};
    const struct setup_compose_plan shown = record->compose;
    struct setup_compose_plan *plan = &record->compose;

    if (shown.project[0] == '\0')
        return 0;
    int r = inspect_again(machine, record, &source, err);
    if (r == 0)
        return err_set(err, ESRCH,
                       "adopt can check the Compose project only while its registry runs; "
                       "start the service %s, and repeat this command",
                       shown.service);
    if (r > 0)
        r = check_same_storage(&source, record, err);
    if (r == 0)
        r = setup_compose_project_plan(&source, record->proxy.is_local, plan, err);
    if (r < 0)
        return r;
    setup_adopt_readiness_plan_stop(&source, get_missing_port(&machine->registry), record);
    return plan->driver != shown.driver || strcmp(plan->path, shown.path) != 0 ||
           strcmp(plan->change, shown.change) != 0;
}

static bool may_stop_proxy(const struct setup_stop *stop)
{
    for (size_t i = 0; i < stop->action_count; i++)
        if (stop->actions[i].kind == SETUP_STOP_UNIT ||
            stop->actions[i].kind == SETUP_STOP_NGINX_SITE)
            return true;
    return false;
}

static int check_steps(const struct setup_machine *machine, const struct setup_source *source,
                       const struct setup_adopt_record *record, struct err *err)
{
    const uint16_t port = get_missing_port(&machine->registry);

    if (!source->process)
        return may_stop_proxy(&record->stop) ? 0 : check_port_free("", port, err);
    if (record->compose.project[0] == '\0' && !setup_stop_ends_process(&source->stop) &&
        record->stop.action_count > 0)
        return err_set(err, EBUSY, "%s is running, and only you can stop it", source->description);
    if (source->proxy_stop.action_count > 0 && port == source->port)
        return 0;
    if (port != source->own_port)
        return check_port_free("", port, err);
    /* A proxy can have the port of a private registry at another address. */
    return setup_source_is_private(source) ? check_port_free(machine->local_address, port, err) : 0;
}

int setup_adopt_readiness_check_steps(const struct setup_machine *machine,
                                      const struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(setup_source_fini) struct setup_source source = {.arena = NULL};
    const struct monotime deadline = monotime_add(monotime_now(), STEP_TIMEOUT_NS);
    int r = inspect_again(machine, record, &source, err);

    if (r < 0)
        return r;
    while ((r = check_steps(machine, &source, record, err)) == -EADDRINUSE &&
           !monotime_is_deadline_reached(deadline, monotime_now()))
        admin_daemon_pause();
    if (r == 0 && setup_compose_project_exists(&source))
        r = setup_compose_project_check_steps(&source, record->compose.project[0] != '\0',
                                              machine->registry.adoption.port, err);
    return r < 0 ? err_set(err, -r,
                           "%s; nothing was stopped, so do the steps above and repeat this command",
                           err->text)
                 : 0;
}

int setup_adopt_readiness_check_users(struct setup_adopt_record *record, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char digest[DIGEST_TEXT_BYTES];

    if (file_read(record->users_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err) < 0)
        return 0;
    digest_compute(file.bytes, file.length_bytes, digest);
    if (strcmp(digest, record->users_digest) == 0)
        return 0;
    fprintf(stderr,
            "\nWarning: %s has changed since the cluster took its users.\n"
            "Before the cutover, make the same changes with `reghactl user`.\n",
            record->users_path);
    memcpy(record->users_digest, digest, sizeof(digest));
    const int r = setup_adopt_record_save(record, err);
    return r < 0 ? r : 1;
}

int setup_adopt_readiness_check_remote_stop(const struct setup_machine *machine,
                                            const struct setup_options *options,
                                            const struct setup_adopt_record *record,
                                            struct err *err)
{
    char host[ADDRESS_TEXT_BYTES];
    struct address address;

    if (record->is_process || !setup_machine_resolve(machine, record->public_name, host) ||
        setup_check_is_local_address(machine, host) ||
        strcmp(host, machine->configured_values.virtual_address) == 0 ||
        address_parse(host, &address) < 0 ||
        tcp_probe_connect(&address, machine->registry.adoption.port) != TCP_PROBE_CONNECTED)
        return 0;
    printf(
        "The old registry still answers at %s. The cluster will lack each push that it accepts from now on.\n",
        host);
    if (setup_prompt_confirm_if_interactive(options, "Is it read-only?", false))
        return 0;
    return err_set(err, EBUSY,
                   "stop the old registry, or confirm on a terminal that it is read-only");
}
