/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/inputs/oom_watch.h"

#include <fcntl.h>
#include <string.h>

#include "base/file.h"
#include "base/os/memory.h"
#include "base/store_kind.h"
#include "base/strbuf.h"
#include "supervisord/world/journal.h"

#define RECORD_PATH PROCESS_RUNTIME_DIR "/reghad/oom"

struct record {
    bool is_reghad_running;
    struct oom_history history;
};

static const struct wire_field victim_fields[] = {
    WIRE_TEXT_FIELD(oom_victim, name),
    WIRE_BOUNDED_INT_FIELD(oom_victim, killed_at.ns, INT64_MAX),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field record_fields[] = {
    WIRE_BOOL_FIELD(record, is_reghad_running),
    WIRE_INT_FIELD(record, history.kill_count),
    WIRE_ARRAY_FIELD(record, history.victims, history.victim_count, victim_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout record_layout = {
    .type = 1,
    .version = 1,
    .struct_bytes = sizeof(struct record),
    .fields = record_fields,
    .name = "OOM kills",
};

/* After a failure, the next reghad merely lacks the history. */
static void save_record(const struct core *core, bool is_reghad_running)
{
    const struct file_replace_params params = {.path = RECORD_PATH, .mode = 0600};
    const struct record record = {is_reghad_running, core->world.oom};
    uint8_t bytes[WIRE_MESSAGE_BYTES_MAX];
    const int length = wire_encode(&record_layout, &record, bytes, sizeof(bytes));

    if (length > 0)
        (void)file_replace(AT_FDCWD, &params, bytes, (size_t)length);
}

static void load_record(struct core *core)
{
    const uint64_t kill_count = memory_count_oom_kills("");
    struct record record = {.is_reghad_running = false};
    struct file file;
    struct err err;

    if (file_read(RECORD_PATH, WIRE_MESSAGE_BYTES_MAX, &file, &err) == 0) {
        (void)wire_decode(&record_layout, (const uint8_t *)file.bytes, file.length_bytes, &record,
                          sizeof(record));
        file_free(&file);
    }
    /* A container's /run can outlast a reboot, which resets the counter. */
    if (record.history.kill_count > kill_count)
        record = (struct record){.is_reghad_running = false};
    core->world.oom = record.history;
    if (record.is_reghad_running)
        core->oom_sample.processes[core->oom_sample.process_count++] =
            (struct oom_process){.name = "reghad"};
    else
        core->world.oom.kill_count = kill_count;
}

static bool is_watched_unit(const char *unit_name)
{
    return string_has_prefix(unit_name, "regha-") || store_kind_is_unit(unit_name);
}

static void add_unit_process(void *sample, const char *unit_name, int pid)
{
    const bool is_server =
        store_kind_is_unit(unit_name) || strcmp(unit_name, "regha-proxy.service") == 0;

    oom_add_process(sample, unit_name, pid,
                    is_server ? OOM_SERVER_WARM_UP_SAMPLES : OOM_HELPER_WARM_UP_SAMPLES);
}

/* The daemons and the registries are also known on a host without systemd. */
static void take_sample(const struct world *world, struct oom_sample *ret_sample)
{
    char name[OOM_NAME_BYTES];

    ret_sample->process_count = 0;
    for (enum world_process_kind kind = 0; kind < WORLD_PROCESS_COUNT; kind++)
        oom_add_process(ret_sample, world_process_name(kind), world->processes[kind].stats.pid, 0);
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        strbuf_format_message(name, sizeof(name), "registry %s", registry->settings.params.name);
        oom_add_process(ret_sample, name, registry->status.pid, 0);
        oom_add_process(ret_sample, name, registry->status.draining_pid, 0);
    }
    memory_list_unit_processes("", is_watched_unit,
                               (struct memory_process_visitor){add_unit_process, ret_sample});
}

static void log_new_victims(struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->oom.victim_count; i++) {
        const struct oom_victim *victim = &world->oom.victims[i];
        const struct journal_entry entry = {WORLD_EVENT_PROCESS, LOG_LEVEL_WARNING, victim->name,
                                            "", "killed"};

        if (victim->killed_at.ns == now.ns)
            journal_add(world, now, &entry, "out of memory");
    }
}

void oom_watch_poll(struct core *core, struct monotime now)
{
    const bool is_first_poll = !core->has_oom_sample;
    struct oom_sample sample;

    if (is_first_poll)
        load_record(core);
    take_sample(&core->world, &sample);
    const bool has_changed =
        oom_update(&core->world.oom, &core->oom_sample, &sample, memory_count_oom_kills(""), now);
    core->oom_sample = sample;
    core->has_oom_sample = true;
    log_new_victims(&core->world, now);
    if (has_changed || is_first_poll)
        save_record(core, true);
}

void oom_watch_fini(const struct core *core)
{
    if (core->has_oom_sample)
        save_record(core, false);
}
