/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/registry.h"

#include <stdlib.h>
#include <string.h>

#include "base/bundle.h"
#include "supervisord/bundle/agreement.h"
#include "tests/supervisord/simulation/config.h"
#include "tests/supervisord/simulation/invariants.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

static struct launcher {
    struct registry_status status;
    char *config;
    const struct sim_daemon *starting_for; /* The reghad whose request is being carried out. */
} launchers[SIM_MACHINE_COUNT];

const struct registry_status *sim_registry_get_status(const struct sim_machine *machine)
{
    return &launchers[machine->index].status;
}

const char *sim_registry_get_config(const struct sim_machine *machine)
{
    const struct launcher *launcher = &launchers[machine->index];

    return launcher->status.pid != 0 ? launcher->config : "";
}

void sim_registry_stop(const struct sim_machine *machine)
{
    launchers[machine->index].status = (struct registry_status){.state = REGISTRY_STOPPED};
}

static void start_with(struct launcher *launcher, const struct bundle_buffer *buffer)
{
    struct registry_status *status = &launcher->status;
    struct bundle bundle;

    (void)bundle_decode(buffer->bytes, buffer->length_bytes, &bundle);
    const struct bundle_item *config = bundle_get_config_file(&bundle);
    free(launcher->config);
    launcher->config = strndup(config->data, config->data_bytes);
    const bool is_broken = strstr(launcher->config, SIM_CONFIG_BROKEN_LINE);
    sim_trace("the registry %s with %.12s", is_broken ? "fails" : "starts", buffer->digest);
    status->state = is_broken ? REGISTRY_BACKOFF : REGISTRY_RUNNING;
    status->exit_cause = REGISTRY_EXIT_ON_ITS_OWN;
    status->pid = is_broken ? 0 : 1;
    status->started_ns = monotime_now().ns;
    status->start_count++;
    memcpy(status->running_config_digest, buffer->digest, sizeof(buffer->digest));
    if (!is_broken)
        sim_invariants_check_registry(sim_current_machine(), launcher->config);
}

static void finish_start(void *data)
{
    struct sim_daemon *daemon = data;
    struct launcher *launcher = &launchers[daemon->machine->index];
    struct world_registry *registry = &daemon->registry;

    if (daemon->machine->daemon != daemon)
        return;
    const struct bundle_buffer *buffer =
        bundle_agreement_find_by_digest(registry->bundle_consensus, registry->bundle.digest);
    launcher->starting_for = NULL;
    if (buffer) {
        start_with(launcher, buffer);
        registry->restart_hold.phase = WORLD_RESTART_HOLD_NONE;
        registry->restart_serial = 0;
        registry->status = launcher->status;
    }
    sim_daemon_evaluate(daemon);
}

void sim_registry_reconcile(struct sim_daemon *daemon)
{
    struct launcher *launcher = &launchers[daemon->machine->index];
    struct world_registry *registry = &daemon->registry;
    const bool is_due = registry->status.pid == 0 || registry->restart_serial > 0 ||
                        registry->restart_hold.phase != WORLD_RESTART_HOLD_NONE;

    if (!registry->should_run && registry->status.state != REGISTRY_STOPPED) {
        sim_registry_stop(daemon->machine);
        registry->status = launcher->status;
    }
    if (!registry->should_run || !is_due || registry->bundle.generation == 0 ||
        launcher->starting_for == daemon)
        return;
    launcher->starting_for = daemon;
    sim_schedule(daemon->machine,
                 sim_random_ms(30, registry->status.state == REGISTRY_BACKOFF ? 2000 : 200),
                 finish_start, daemon);
}
