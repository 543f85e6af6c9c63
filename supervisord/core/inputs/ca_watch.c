/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/ca_watch.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/fnv.h"
#include "base/net/certificate.h"
#include "base/os/child_job.h"
#include "supervisord/bundle/client_check.h"

#define INTERVAL_NS  NS_PER_HOUR
#define TIMEOUT_NS   (30 * NS_PER_S)
#define CA_BYTES_MAX (64 * 1024)

struct ca_watch {
    struct world *world;
    struct child_job reader;
    struct monotime next_at;
    uint64_t config_hash; /* At the last read. */
    int pipe_fds[2];      /* For the reader's result. */
};

/* Only the registry's user can read the installed certificate, so it comes from the bundle. */
static int64_t find_expiry(const struct world_registry *registry, const char *ca)
{
    if (!registry->bundle_consensus)
        return 0;
    const char *chain = bundle_client_check_find_file(registry->bundle_consensus,
                                                      registry->settings.params.certificate_path);
    return chain ? certificate_read_previous_ca_expiry(ca, chain) : 0;
}

/* Runs in a child process. */
static int read_expiry(void *argument)
{
    const struct ca_watch *watch = argument;
    char ca[CA_BYTES_MAX];
    int64_t expiry_s = 0;

    if (file_read_start(CERTIFICATE_OWN_CA_PATH, ca, sizeof(ca)) > 0)
        for (size_t i = 0; i < watch->world->registry_count && expiry_s == 0; i++)
            expiry_s = find_expiry(watch->world->registries[i], ca);
    return write(watch->pipe_fds[1], &expiry_s, sizeof(expiry_s)) != sizeof(expiry_s);
}

static void handle_result(void *argument, int status, struct monotime now)
{
    const struct ca_watch *watch = argument;
    int64_t expiry_s;

    (void)status;
    (void)now;
    while (read(watch->pipe_fds[0], &expiry_s, sizeof(expiry_s)) == sizeof(expiry_s))
        watch->world->previous_ca_expiry_s = expiry_s;
}

static struct ca_watch *new_watch(struct core *core)
{
    struct ca_watch *watch = calloc(1, sizeof(*watch));

    if (!watch || pipe2(watch->pipe_fds, O_CLOEXEC | O_NONBLOCK) < 0) {
        free(watch);
        return NULL;
    }
    watch->world = &core->world;
    child_job_init(&watch->reader, core->loop, "CA's expiry");
    watch->reader.run = read_expiry;
    watch->reader.on_done = handle_result;
    watch->reader.argument = watch;
    watch->reader.kept_fds = KEPT_FDS(watch->pipe_fds[1]);
    watch->reader.timeout_ns = TIMEOUT_NS;
    return watch;
}

/* A reload follows each change of the CA, and a new bundle each change of a certificate. */
static uint64_t hash_config(const struct world *world)
{
    uint64_t hash = fnv64_add_value(FNV64_INIT, world->reload_stats.attempt_count);

    hash = fnv64_add_value(hash,
                           world->shared_config.is_installed ? world->shared_config.generation : 0);
    for (size_t i = 0; i < world->registry_count; i++)
        hash = fnv64_add_value(hash, peer_status_hash_name(world->registries[i]->bundle.digest));
    return hash;
}

void ca_watch_poll(struct core *core, struct monotime now)
{
    for (size_t i = 0; i < core->world.registry_count && !core->ca_watch; i++)
        if (core->world.registries[i]->settings.params.certificate_path[0] != '\0')
            core->ca_watch = new_watch(core);
    struct ca_watch *watch = core->ca_watch;
    if (!watch || child_job_is_busy(&watch->reader))
        return;
    const uint64_t config_hash = hash_config(&core->world);
    const bool is_due =
        config_hash != watch->config_hash || monotime_is_deadline_reached(watch->next_at, now);
    if (!is_due || child_job_start(&watch->reader, now) < 0)
        return;
    watch->config_hash = config_hash;
    watch->next_at = monotime_add(now, INTERVAL_NS);
}

void ca_watch_free(struct core *core)
{
    if (!core->ca_watch)
        return;
    child_job_fini(&core->ca_watch->reader);
    close(core->ca_watch->pipe_fds[0]);
    close(core->ca_watch->pipe_fds[1]);
    free(core->ca_watch);
    core->ca_watch = NULL;
}
