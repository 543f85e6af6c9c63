/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/daemon.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/replication.h"
#include "supervisord/commands/command.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/config.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/network.h"
#include "tests/supervisord/simulation/registry.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"
#include "tests/supervisord/simulation/voting.h"

REPLACE(admin_daemon_command);
REPLACE(admin_daemon_is_running);
REPLACE(admin_daemon_is_true);
REPLACE(admin_daemon_reload);
REPLACE(bundle_store_fini);
REPLACE(bundle_store_start_write);
REPLACE(loop_timer_cancel);
REPLACE(loop_timer_set);

const char *const sim_daemon_agreement_names[SIM_AGREEMENT_COUNT] = {"registry", "@cluster"};

size_t sim_daemon_get_node_index(const struct sim_daemon *daemon, const struct sim_machine *machine)
{
    size_t index = 0;

    while (index < daemon->core.world.node_count && daemon->machines[index] != machine)
        index++;
    return index;
}

const struct bundle_consensus_node_report *sim_daemon_get_votes(const struct sim_machine *machine,
                                                                size_t agreement_index)
{
    const struct agreement *agreement =
        machine->daemon ? bundle_agreement_get(machine->daemon->core.bundles, agreement_index)
                        : NULL;

    return agreement ? &agreement->state.consensus.reports[agreement->state.consensus.self_index]
                     : NULL;
}

bool sim_daemon_reports_own_conflict(const struct sim_machine *machine)
{
    return machine->daemon &&
           machine->daemon->core.world.shared_config.install.status == BUNDLE_INSTALL_CONFLICT;
}

bool sim_daemon_reports_conflict(const struct sim_machine *machine)
{
    const struct sim_daemon *daemon = machine->daemon;

    if (!daemon)
        return false;
    return sim_daemon_reports_own_conflict(machine) ||
           daemon->core.world.shared_config.foreign_node[0] != '\0' ||
           daemon->registry.bundle.node_list_mismatch_count > 0;
}

/* The event loop. */

void sim_daemon_evaluate(struct sim_daemon *daemon)
{
    const struct monotime now = monotime_now();

    daemon->core.world.wall_ns = wall_clock_ns();
    (void)bundle_replication_evaluate(daemon->core.bundles, now);
    sim_voting_check(daemon);
    sim_registry_reconcile(daemon);
}

/* An event cannot be withdrawn, so each one checks whether its timer is still due. */
static void run_timer(void *data)
{
    struct loop_timer *timer = data;
    struct sim_daemon *daemon = sim_current_machine()->daemon;

    if (!daemon || timer->owner != daemon->core.bundles || timer->deadline.ns > monotime_now().ns)
        return;
    timer->deadline = MONOTIME_NEVER;
    timer->handler(timer, monotime_now());
    sim_daemon_evaluate(daemon);
}

int __wrap_loop_timer_set(struct loop *loop, struct loop_timer *timer, struct monotime deadline)
{
    (void)loop;
    assert(timer->owner == sim_current_machine()->daemon->core.bundles);
    if (timer->deadline.ns != deadline.ns)
        sim_schedule(sim_current_machine(), deadline.ns - monotime_now().ns, run_timer, timer);
    timer->deadline = deadline;
    return 0;
}

void __wrap_loop_timer_cancel(struct loop *loop, struct loop_timer *timer)
{
    (void)loop;
    timer->deadline = MONOTIME_NEVER;
}

/* The child process that saves the votes. */

struct store_child {
    struct bundle_store *store;
    struct bundle_store_write_job job;
    struct bundle_buffer *bundles[2];
};

static void run_store_child(void *data)
{
    struct store_child *child = data;
    const int r = bundle_store_write(&child->job);

    child->store->on_done(child->store->owner, r, monotime_now());
    sim_daemon_evaluate(sim_current_machine()->daemon);
    bundle_buffer_unref(child->bundles[0]);
    bundle_buffer_unref(child->bundles[1]);
    free(child);
}

int __wrap_bundle_store_start_write(struct bundle_store *store, struct monotime now)
{
    struct store_child *child = malloc(sizeof(*child));

    (void)now;
    assert(child);
    *child = (struct store_child){.store = store, .job = store->job};
    for (size_t i = 0; i < ARRAY_SIZE(child->bundles); i++) {
        const struct bundle_buffer *bundle = store->job.bundles[i];

        if (bundle)
            child->job.bundles[i] = child->bundles[i] =
                bundle_buffer_new(bundle->bytes, bundle->length_bytes);
    }
    store->child_job.argument =
        sim_process_start(sim_current_machine(), SIM_PROCESS_STORE, run_store_child, child);
    return 0;
}

/* reghad waits for the child. Repeating its work at once has the same result. */
void __wrap_bundle_store_fini(struct bundle_store *store)
{
    struct sim_process *process = store->child_job.argument;

    if (!process || store->child_job.argument == store || !process->is_alive)
        return;
    const struct store_child *child = process->data;
    sim_process_kill(process);
    (void)bundle_store_write(&child->job);
}

/* Starting and reloading. */

static uint64_t hash_key(const char *text)
{
    return fnv64_add(FNV64_INIT, text, strlen(text));
}

/* Returns NULL if reghad would refuse the files on disk. */
static struct settings *read_settings(const struct sim_machine *machine)
{
    struct settings *settings = sim_config_parse(sim_disk_read(machine->disk, ADMIN_REGHA_CONF));

    return settings && sim_disk_find(&machine->disk->live, settings->cluster.key_file) ? settings
                                                                                       : NULL;
}

static void load_settings(void *data)
{
    struct sim_daemon *daemon = data;
    struct settings *settings = read_settings(daemon->machine);
    const struct sim_disk *disk = daemon->machine->disk;
    const char *second_key = sim_disk_read(disk, PROCESS_ROTATION_KEY_PATH);
    struct world *world = &daemon->core.world;

    daemon->keys[0] = hash_key(sim_disk_read(disk, settings->cluster.key_file));
    daemon->keys[1] = second_key[0] != '\0' ? hash_key(second_key) : daemon->keys[0];
    daemon->nodes = 0;
    world->wall_ns = wall_clock_ns();
    world->settings = settings;
    world->node_count = settings->node_count;
    for (size_t i = 0; i < settings->node_count; i++) {
        daemon->machines[i] = &sim_machines[settings->nodes[i].name[1] - '1'];
        daemon->nodes |= sim_machine_bit(daemon->machines[i]);
        daemon->node_storage[i].settings = settings->nodes[i];
        daemon->node_storage[i].is_local = daemon->machines[i] == daemon->machine;
        daemon->node_pointers[i] = &daemon->node_storage[i];
    }
    daemon->registry.settings = settings->registries[0];
    daemon->registry.should_run = settings->self_index != SETTINGS_NO_NODE &&
                                  !settings->nodes[settings->self_index].is_witness;
    bundle_replication_apply_settings(daemon->core.bundles, true, monotime_now());
    sim_daemon_evaluate(daemon);
}

void sim_daemon_start(struct sim_machine *machine)
{
    assert(machine == sim_current_machine());
    if (!machine->is_on || machine->daemon || !read_settings(machine))
        return;
    sim_trace("reghad starts");
    struct sim_daemon *daemon = machine->daemon = calloc(1, sizeof(*daemon));
    assert(daemon);
    struct world *world = &daemon->core.world;
    daemon->machine = machine;
    daemon->commands.core = &daemon->core;
    daemon->registries[0] = &daemon->registry;
    daemon->registry.has_launcher_status = true;
    daemon->registry.status = *sim_registry_get_status(machine);
    daemon->registry.bundle_consensus = bundle_agreement_new(&daemon->registry);
    world->nodes = daemon->node_pointers;
    world->registries = daemon->registries;
    world->registry_count = 1;
    world->started_at = monotime_now();
    world->processes[WORLD_PROCESS_LAUNCHER].is_connected = true;
    daemon->core.bundles = bundle_replication_new(NULL, world, NULL, &daemon->core.registry_cache);
    sim_call(load_settings, daemon);
}

void sim_daemon_stop(struct sim_machine *machine)
{
    for (struct sim_process *child; (child = sim_process_find(machine, SIM_PROCESS_STORE));)
        sim_process_kill(child);
    machine->daemon = NULL;
}

static void start_after_stop(void *machine)
{
    sim_daemon_start(machine);
}

/* systemd passes keys to reghad only when it starts, and completes a restart by itself. */
static void restart(struct sim_machine *machine)
{
    const struct sim_daemon *daemon = machine->daemon;

    while (machine->daemon == daemon && sim_process_find(machine, SIM_PROCESS_STORE))
        sim_sleep(5 * NS_PER_MS);
    sim_daemon_stop(machine);
    sim_schedule(machine, sim_random_ms(50, 300), start_after_stop, machine);
    sim_sleep(300 * NS_PER_MS);
}

/* The calls from regha-admin. */

static struct sim_daemon *connect_to_daemon(struct err *err)
{
    sim_sleep(sim_random_ms(1, 6));
    if (!sim_current_machine()->daemon)
        err_set(err, ECONNREFUSED, "reghad is not running");
    return sim_current_machine()->daemon;
}

int __wrap_admin_daemon_reload(const struct settings *settings, bool have_secrets_changed,
                               struct err *err)
{
    struct sim_machine *machine = sim_current_machine();
    struct sim_daemon *daemon = connect_to_daemon(err);

    (void)settings;
    if (!daemon)
        return -ECONNREFUSED;
    if (!read_settings(machine))
        return err_set(err, EIO, "the files are invalid");
    if (machine->has_systemd && have_secrets_changed)
        restart(machine);
    else
        sim_call(load_settings, daemon);
    return 0;
}

static int run_real_command(struct sim_daemon *daemon, const char *line, char **ret_output,
                            struct err *err)
{
    struct command_call call = {.context = &daemon->commands,
                                .permission_level = COMMAND_PERMISSION_ADMIN};
    struct parsed_command command;
    char words[CONTROL_LINE_MAX_BYTES];
    size_t offset = 0;

    memcpy(words, line, strlen(line) + 1);
    (void)line_parse_next_command(words, strlen(words), &offset, &command);
    int result = command_run(&call, &command, monotime_now());
    sim_daemon_evaluate(daemon);
    while (result == COMMAND_RESULT_PENDING) {
        sim_sleep(10 * NS_PER_MS);
        if (daemon->machine->daemon != daemon)
            return err_set(err, EIO, "reghad closed the connection");
        result = command_poll(&call, monotime_now());
    }
    *ret_output = call.output_text;
    if (result == WORLD_COMMAND_DONE)
        return 0;
    return err_set(err, result == WORLD_COMMAND_PRECONDITION_UNMET ? EPERM : EIO, "%.*s",
                   (int)strcspn(call.output_text, "\n"), call.output_text);
}

static char *show_nodes(const struct sim_daemon *daemon)
{
    char text[512];
    struct strbuf json = strbuf_from_buffer(text, sizeof(text));
    const char *separator = "[";

    SIM_FOR_EACH_MACHINE (peer, daemon->nodes) {
        const bool is_reachable =
            peer == daemon->machine || sim_network_has_heartbeats(peer, daemon->machine);

        strbuf_format(&json, "%s{\"name\":\"%s\",\"reachable\":%s,\"mode\":\"ready\"}", separator,
                      peer->name, is_reachable ? "true" : "false");
        separator = ",";
    }
    strbuf_add(&json, "]\n");
    return strdup(text);
}

static bool starts_with(const char *line, const char *words)
{
    return strncmp(line, words, strlen(words)) == 0;
}

__attribute__((format(printf, 3, 0))) static int run_command(char **ret_output, struct err *err,
                                                             const char *format, va_list args)
{
    struct sim_daemon *daemon = connect_to_daemon(err);
    char line[256], *output = NULL;
    int r = 0;

    if (!daemon)
        return -ECONNREFUSED;
    strbuf_vformat_message(line, sizeof(line), format, args);
    for (size_t i = 0; i < daemon->core.world.node_count; i++)
        daemon->node_storage[i].is_reachable =
            daemon->node_storage[i].is_local ||
            sim_network_has_heartbeats(daemon->machines[i], daemon->machine);
    if (starts_with(line, "bundle "))
        r = run_real_command(daemon, line, &output, err);
    else if (strcmp(line, "-j show nodes") == 0)
        output = show_nodes(daemon);
    else if (starts_with(line, "drain") || starts_with(line, "ready"))
        output = strdup(""); /* There are no virtual routers to act on. */
    else
        sim_fail("simulator", "the command \"%s\" is not simulated", line);
    if (r == 0 && ret_output)
        *ret_output = output;
    else
        free(output);
    return r;
}

__attribute__((format(printf, 4, 5))) int
__wrap_admin_daemon_command(const struct settings *settings, char **ret_output, struct err *err,
                            const char *format, ...)
{
    va_list args;

    (void)settings;
    va_start(args, format);
    const int r = run_command(ret_output, err, format, args);
    va_end(args);
    return r;
}

bool __wrap_admin_daemon_is_running(const struct settings *settings)
{
    struct err ignored_err;

    (void)settings;
    return connect_to_daemon(&ignored_err);
}

__attribute__((format(printf, 2, 3))) bool
__wrap_admin_daemon_is_true(const struct settings *settings, const char *format, ...)
{
    struct err ignored_err;
    char *output = NULL;
    va_list args;

    (void)settings;
    va_start(args, format);
    const bool is_true =
        run_command(&output, &ignored_err, format, args) == 0 && strcmp(output, "yes\n") == 0;
    va_end(args);
    free(output);
    return is_true;
}
