/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/ledger.h"

#include <assert.h>
#include <string.h>

#include "base/os/process.h"
#include "supervisord/bundle/store.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/system_calls.h"
#include "tests/supervisord/simulation/trace.h"

#define VERSIONS_MAX 8192
#define BUNDLES_DIR  PROCESS_STATE_DIR "/bundles"

static struct series {
    size_t count;
    struct sim_version entries[VERSIONS_MAX];
} all_series[SIM_AGREEMENT_COUNT];

static struct disk_records {
    unsigned commit_count;
    const struct sim_inode *files[SIM_AGREEMENT_COUNT];
    struct bundle_consensus_node_report records[SIM_AGREEMENT_COUNT];
} disks[SIM_MACHINE_COUNT];

/* Versions. */

struct sim_version *sim_ledger_get_version(enum sim_agreement agreement,
                                           const struct bundle_consensus_version *version)
{
    struct series *series = &all_series[agreement];

    for (size_t i = series->count; i-- > 0;)
        if (sim_ledger_is_same(&series->entries[i].version, version))
            return &series->entries[i];
    assert(series->count < VERSIONS_MAX);
    series->entries[series->count].version = *version;
    return &series->entries[series->count++];
}

struct sim_generation sim_ledger_find_generation(const char *digest)
{
    const struct series *series = &all_series[SIM_AGREEMENT_SHARED];
    struct sim_generation generation = {0, 0};

    for (size_t i = 0; i < series->count; i++) {
        if (strcmp(series->entries[i].version.digest, digest) != 0)
            continue;
        generation.stable_on |= series->entries[i].stable_on;
        generation.installed_on |= series->entries[i].installed_on;
    }
    return generation;
}

bool sim_ledger_is_same(const struct bundle_consensus_version *a,
                        const struct bundle_consensus_version *b)
{
    return a->generation == b->generation && strcmp(a->digest, b->digest) == 0;
}

bool sim_ledger_is_settled(const struct bundle_consensus_node_report *report)
{
    return !report->lacks_vote_record &&
           report->last_voted_version.generation <= report->current_version.generation;
}

static bool is_same_or_newer(const struct bundle_consensus_version *version,
                             const struct bundle_consensus_version *former)
{
    return version->generation > former->generation || sim_ledger_is_same(version, former);
}

void sim_ledger_check_advance(const struct sim_machine *machine,
                              const struct bundle_consensus_node_report *saved,
                              const struct bundle_consensus_node_report *next)
{
    const struct bundle_consensus_version *vote = &next->last_voted_version;
    /* The version that has won a generation may replace the vote for a loser. */
    const bool follows_winner = vote->generation == saved->last_voted_version.generation &&
                                sim_ledger_is_same(vote, &next->current_version);

    if (!is_same_or_newer(vote, &saved->last_voted_version) && !follows_winner)
        sim_fail("withdrawn vote",
                 "%s replaces its vote in generation %" PRIu64 " with one in %" PRIu64,
                 machine->name, saved->last_voted_version.generation, vote->generation);
    if (!is_same_or_newer(&next->current_version, &saved->current_version))
        sim_fail("withdrawn vote", "%s replaces its current generation %" PRIu64 " with %" PRIu64,
                 machine->name, saved->current_version.generation,
                 next->current_version.generation);
    if (next->highest_unvotable_generation < saved->highest_unvotable_generation)
        sim_fail("withdrawn vote", "%s forgets that it may have voted up to generation %" PRIu64,
                 machine->name, saved->highest_unvotable_generation);
}

/* Records. */

static const struct sim_inode *find_file(const struct sim_tree *tree, enum sim_agreement agreement,
                                         const char *name, const char *suffix)
{
    char path[BUNDLE_STORE_PATH_BYTES];

    snprintf(path, sizeof(path), BUNDLES_DIR "/%s/%s%s", sim_daemon_agreement_names[agreement],
             name, suffix);
    return sim_disk_find(tree, path);
}

bool sim_ledger_has_record_file(const struct sim_machine *machine, enum sim_agreement agreement)
{
    return find_file(&machine->disk->live, agreement, "state", "");
}

static struct bundle_consensus_node_report read_record(const struct sim_machine *machine,
                                                       enum sim_agreement agreement)
{
    char dir[BUNDLE_STORE_PATH_BYTES];
    struct bundle_store_state state;
    struct err err;

    snprintf(dir, sizeof(dir), BUNDLES_DIR "/%s", sim_daemon_agreement_names[agreement]);
    sim_system_calls_inspect(&machine->disk->durable);
    const int r = bundle_store_read_state(dir, &state, &err);
    sim_system_calls_inspect(NULL);
    if (r < 0)
        sim_fail("damaged record", "%s: %s", machine->name, err.text);
    return state.own_report;
}

static void add_to_versions(const struct sim_machine *machine, enum sim_agreement agreement,
                            const struct bundle_consensus_node_report *record)
{
    struct sim_version *current = sim_ledger_get_version(agreement, &record->current_version);
    const unsigned bit = sim_machine_bit(machine);

    sim_ledger_get_version(agreement, &record->last_voted_version)->voters |= bit;
    current->holders |= bit;
    if (sim_ledger_is_settled(record))
        current->settled_holders |= bit;
}

static void update_record(const struct sim_machine *machine, enum sim_agreement agreement)
{
    const struct sim_inode *file = find_file(&machine->disk->durable, agreement, "state", "");
    struct disk_records *disk = &disks[machine->index];
    struct bundle_consensus_node_report record = {.vote_record_id = 0};

    if (file == disk->files[agreement])
        return;
    if (file) {
        if (!sim_disk_is_synced(file))
            sim_fail("damaged record", "%s puts a record in place before it is synced",
                     machine->name);
        record = read_record(machine, agreement);
        add_to_versions(machine, agreement, &record);
    }
    if (record.vote_record_id == disk->records[agreement].vote_record_id)
        sim_ledger_check_advance(machine, &disk->records[agreement], &record);
    disk->files[agreement] = file;
    disk->records[agreement] = record;
}

static void check_bundle(const struct sim_machine *machine, enum sim_agreement agreement,
                         const struct bundle_consensus_version *version)
{
    if (version->generation > 0 && !sim_disk_is_synced(find_file(&machine->disk->durable, agreement,
                                                                 version->digest, ".bundle")))
        sim_fail("damaged record",
                 "%s has recorded generation %" PRIu64 " of %s without its bundle", machine->name,
                 version->generation, sim_daemon_agreement_names[agreement]);
}

void sim_ledger_update(const struct sim_machine *machine)
{
    struct disk_records *disk = &disks[machine->index];

    if (disk->commit_count == machine->disk->commit_count)
        return;
    disk->commit_count = machine->disk->commit_count;
    for (enum sim_agreement agreement = 0; agreement < SIM_AGREEMENT_COUNT; agreement++) {
        const struct bundle_consensus_node_report *record = &disk->records[agreement];

        update_record(machine, agreement);
        check_bundle(machine, agreement, &record->current_version);
        if (record->last_voted_version.generation > record->current_version.generation)
            check_bundle(machine, agreement, &record->last_voted_version);
    }
}

const struct bundle_consensus_node_report *sim_ledger_get_record(const struct sim_machine *machine,
                                                                 enum sim_agreement agreement)
{
    sim_ledger_update(machine);
    return &disks[machine->index].records[agreement];
}

void sim_ledger_forget_records(const struct sim_machine *machine)
{
    disks[machine->index] = (struct disk_records){.commit_count = 0};
}
