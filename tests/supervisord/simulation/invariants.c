/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/invariants.h"

#include <assert.h>
#include <string.h>

#include "base/fnv.h"
#include "tests/supervisord/simulation/counters.h"
#include "tests/supervisord/simulation/daemon.h"
#include "tests/supervisord/simulation/installed.h"
#include "tests/supervisord/simulation/ledger.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define CONTENTS_MAX     8192
#define ROOT_GENERATIONS SIM_AGREEMENT_COUNT /* The series after those of reghad's agreements. */

static const char *const series_names[] = {"bundle", "vote generation", "generation"};

/* What a machine had at the last check. */
static struct observation {
    unsigned commit_count;
    struct sim_installed installed;
    const struct sim_inode *state_file, *files[SIM_FILE_COUNT];
    struct sim_marks file_marks[SIM_FILE_COUNT];
    struct sim_marks registry_marks;
    struct bundle_consensus_version versions[SIM_AGREEMENT_COUNT];
    bool lacks_vote_record;
    int64_t installing_in_boot; /* The machine's clock origin when an installation began. */
} observations[SIM_MACHINE_COUNT];

/* The edits that a machine must keep, and all that were ever made on it. */
static struct sim_marks edits[SIM_MACHINE_COUNT][SIM_FILE_COUNT], all_edits[SIM_MACHINE_COUNT];

static struct content {
    size_t series;
    uint64_t number, hash;
    const struct sim_machine *first_seen_on;
} contents[CONTENTS_MAX];
static size_t content_count;

struct sim_history sim_history;

/* Returns a mark of `wanted` that `marks` lack, or 0. */
static unsigned find_missing(struct sim_marks wanted, struct sim_marks marks)
{
    return sim_marks_last(sim_marks_difference(wanted, marks));
}

static bool is_foreign(const struct sim_machine *machine)
{
    return sim_history.foreign & sim_machine_bit(machine);
}

static void check_one_content(const struct sim_machine *machine, size_t series, uint64_t number,
                              uint64_t hash)
{
    if (sim_history.may_have_forked)
        return;
    for (size_t i = content_count; i-- > 0;) {
        if (contents[i].series != series || contents[i].number != number)
            continue;
        if (contents[i].hash != hash)
            sim_fail("two contents", "%s %llu on %s differs from that on %s", series_names[series],
                     (unsigned long long)number, machine->name, contents[i].first_seen_on->name);
        return;
    }
    assert(content_count < CONTENTS_MAX);
    contents[content_count++] = (struct content){series, number, hash, machine};
}

/* Root's state. */

static void check_no_node_is_missed(const struct sim_installed *now)
{
    const unsigned exempt = sim_history.must_join | sim_history.may_be_outdated;

    if (now->nodes == sim_history.members && now->witnesses == sim_history.witnesses &&
        now->keys_hash == sim_history.keys_hash)
        return;
    SIM_FOR_EACH_MACHINE (machine, now->nodes & sim_history.members & ~exempt)
        if (sim_installed_get(machine)->serial + 1 < now->serial)
            sim_fail("missed node", "generation %llu changes the keys or the node list without %s",
                     (unsigned long long)now->serial, machine->name);
}

static void advance_history(const struct sim_machine *machine, const struct sim_installed *now)
{
    const unsigned lost = find_missing(sim_history.acknowledged, now->marks);
    const bool is_continuous = !sim_history.is_being_forced && !sim_history.may_have_forked;

    if (is_continuous)
        check_no_node_is_missed(now);
    if (is_continuous && lost)
        sim_fail("lost change", "generation %llu on %s lacks the acknowledged change #%u",
                 (unsigned long long)now->serial, machine->name, lost);
    sim_history.serial = now->serial;
    sim_history.members = now->nodes;
    sim_history.witnesses = now->witnesses;
    sim_history.keys_hash = now->keys_hash;
    sim_history.must_join |= SIM_ALL_MACHINES & ~now->nodes;
}

static void count_recovery_paths(const struct sim_machine *machine, struct observation *last,
                                 const struct sim_installed *now)
{
    const unsigned new_flags = now->flags & ~last->installed.flags;

    if (now->serial > sim_history.serial && now->failure[0] != '\0')
        sim_count(SIM_ROLLBACK);
    if (new_flags & ADMIN_GENERATION_REVERTED)
        sim_count(SIM_REVERT);
    if (last->installed.serial > 0 && now->serial > last->installed.serial + 2)
        sim_count(SIM_CATCH_UP);
    if (new_flags & ADMIN_GENERATION_INSTALLING)
        last->installing_in_boot = machine->clock_origin_ns;
    if ((last->installed.flags & ~now->flags & ADMIN_GENERATION_INSTALLING) &&
        last->installing_in_boot != machine->clock_origin_ns)
        sim_count(SIM_RESUMED_INSTALLATION);
}

static void check_state(const struct sim_machine *machine, struct observation *last)
{
    const struct sim_installed *now = sim_installed_get(machine);
    const unsigned dropped = find_missing(last->installed.marks, now->marks);
    const unsigned foreign =
        sim_marks_last(sim_marks_intersection(now->marks, sim_history.foreign_marks));

    if (dropped)
        sim_fail("older files", "%s had the final change #%u, but installs generation %llu without",
                 machine->name, dropped, (unsigned long long)now->serial);
    if (now->serial == 0)
        return;
    if (foreign)
        sim_fail("other history", "%s installs the change #%u of a node that was split off",
                 machine->name, foreign);
    if (strstr(now->texts[SIM_FILE_CONFIG_YML], SIM_CONFIG_BROKEN_LINE))
        sim_fail("broken change", "it is final on %s", machine->name);
    if (!sim_disk_is_synced(sim_installed_find_file(&machine->disk->durable)))
        sim_fail("write order", "root's state on %s is in place before it is synced",
                 machine->name);
    if (!(now->flags & ADMIN_GENERATION_INSTALLING) &&
        !sim_installed_is_written(now, &machine->disk->durable))
        sim_fail("write order", "%s ends an installation before it has the files", machine->name);
    check_one_content(machine, ROOT_GENERATIONS, now->serial, now->files_hash);
    count_recovery_paths(machine, last, now);
    /* A node that installs its own removal cannot know whether that has become final. */
    if (now->serial > sim_history.serial && (now->nodes & sim_machine_bit(machine)))
        advance_history(machine, now);
    last->installed = *now;
}

static void trace_state(const struct sim_machine *machine)
{
    const struct sim_installed *now = sim_installed_get(machine);

    sim_trace_at(machine, "has generation %llu%s%s%s; final: nodes %s, change #%u, keys %04x",
                 (unsigned long long)now->serial,
                 now->flags & ADMIN_GENERATION_TRIAL ? ", on trial" : "",
                 now->flags & ADMIN_GENERATION_REVERTED ? ", reverted" : "",
                 now->flags & ADMIN_GENERATION_INSTALLING ? ", installing" : "",
                 sim_machine_format_set(now->nodes), sim_marks_last(now->marks),
                 (unsigned)(now->keys_hash & 0xffff));
}

/* The files. */

static void check_marks_are_recorded(const struct sim_machine *machine, enum sim_file file,
                                     struct sim_marks added)
{
    const struct sim_marks recorded =
        sim_marks_in_text(sim_installed_get(machine)->active_texts[file]);
    const unsigned unknown =
        find_missing(added, sim_marks_union(recorded, all_edits[machine->index]));

    if (unknown)
        sim_fail("write order", "%s on %s has #%u before root's state", sim_config_paths[file],
                 machine->name, unknown);
}

static void check_file(const struct sim_machine *machine, struct observation *last,
                       enum sim_file file)
{
    const struct sim_inode *inode = sim_disk_find(&machine->disk->durable, sim_config_paths[file]);

    if (inode == last->files[file])
        return;
    const struct sim_marks marks = sim_marks_in_text(inode ? inode->bytes : "");
    const unsigned dropped =
        find_missing(sim_marks_intersection(last->file_marks[file], last->installed.marks), marks);
    if (dropped)
        sim_fail("older files", "%s on %s has lost the final change #%u", sim_config_paths[file],
                 machine->name, dropped);
    if (inode && !sim_disk_is_synced(inode))
        sim_fail("write order", "%s on %s is in place before it is synced", sim_config_paths[file],
                 machine->name);
    if (last->files[file] && sim_installed_get(machine)->serial > 0)
        check_marks_are_recorded(machine, file,
                                 sim_marks_difference(marks, last->file_marks[file]));
    last->files[file] = inode;
    last->file_marks[file] = marks;
}

/* Returns the marks in the file and in its copies, whose names begin with the file's name. */
static struct sim_marks find_marks_in_copies(const struct sim_tree *tree, const char *path)
{
    const struct sim_entry place = sim_disk_resolve(tree, NULL, path);
    struct sim_marks marks = {{0}};

    for (const struct sim_entry *entry = tree->entries; entry < tree->entries + tree->count;
         entry++)
        if (entry->dir == place.dir && strncmp(entry->name, place.name, strlen(place.name)) == 0 &&
            !strstr(entry->name, ".new") && sim_disk_is_synced(entry->inode))
            marks = sim_marks_union(marks, sim_marks_in_text(entry->inode->bytes));
    return marks;
}

static void check_edits(const struct sim_machine *machine, enum sim_file file)
{
    static struct sim_marks counted;
    const struct sim_tree *tree = &machine->disk->durable;
    const char *path = sim_config_paths[file];
    struct sim_marks *pending = &edits[machine->index][file];

    if (!sim_marks_last(*pending))
        return;
    *pending = sim_marks_difference(*pending, sim_installed_get(machine)->marks);
    const unsigned lost = find_missing(*pending, find_marks_in_copies(tree, path));
    if (lost)
        sim_fail("lost edit", "neither %s on %s nor a copy has the edit #%u", path, machine->name,
                 lost);
    const unsigned saved = find_missing(sim_marks_difference(*pending, counted),
                                        sim_marks_in_text(sim_disk_read(machine->disk, path)));
    if (saved) {
        sim_marks_add(&counted, saved);
        sim_count(SIM_SAVED_EDIT);
    }
}

static void check_disk(const struct sim_machine *machine, struct observation *last)
{
    const struct sim_inode *state_file = sim_installed_find_file(&machine->disk->durable);

    if (state_file != last->state_file && sim_trace_is_enabled())
        trace_state(machine);
    if (state_file != last->state_file && !is_foreign(machine))
        check_state(machine, last);
    last->state_file = state_file;
    for (enum sim_file file = 0; file < SIM_FILE_COUNT; file++) {
        if (!is_foreign(machine))
            check_file(machine, last, file);
        check_edits(machine, file);
    }
}

/* reghad. */

static void check_votes(const struct sim_machine *machine, struct observation *last)
{
    for (size_t i = 0; i < SIM_AGREEMENT_COUNT; i++) {
        const struct bundle_consensus_node_report *votes = sim_daemon_get_votes(machine, i);

        if (!votes)
            continue;
        const struct bundle_consensus_version *version = &votes->current_version;
        if (version->generation > 0 && memcmp(version, &last->versions[i], sizeof(*version)) != 0) {
            sim_trace("    reghad: has saved %s %llu (%.12s)", series_names[i],
                      (unsigned long long)version->generation, version->digest);
            check_one_content(machine, i, version->generation,
                              fnv64_add(FNV64_INIT, version->digest, strlen(version->digest)));
        }
        memcpy(&last->versions[i], version, sizeof(*version));
        if (i == 0 && last->lacks_vote_record && !votes->lacks_vote_record &&
            version->generation > 0)
            sim_count(SIM_RESUMED_VOTING);
        if (i == 0)
            last->lacks_vote_record = votes->lacks_vote_record;
    }
}

void sim_invariants_check(void)
{
    const struct sim_machine *current = sim_current_machine();

    SIM_FOR_EACH_MACHINE (machine, SIM_ALL_MACHINES) {
        struct observation *last = &observations[machine->index];

        sim_ledger_update(machine);
        if (machine->disk->commit_count != last->commit_count)
            check_disk(machine, last);
        last->commit_count = machine->disk->commit_count;
    }
    if (current && !is_foreign(current))
        check_votes(current, &observations[current->index]);
}

void sim_invariants_check_registry(const struct sim_machine *machine, const char *config)
{
    struct observation *last = &observations[machine->index];
    const struct sim_marks marks = sim_marks_in_text(config);
    const unsigned dropped =
        find_missing(sim_marks_intersection(last->registry_marks, last->installed.marks), marks);

    /* In a fork, root keeps its files and reports that, but all registries follow the majority. */
    if (dropped && !is_foreign(machine) && !sim_history.may_have_forked)
        sim_fail("older files", "the registry on %s had the final change #%u, but starts without",
                 machine->name, dropped);
    last->registry_marks = marks;
}

/* Reports from the operator. */

void sim_invariants_acknowledge(const struct sim_machine *machine, struct sim_marks earlier,
                                unsigned mark)
{
    const struct sim_marks marks = sim_installed_get(machine)->marks;
    const unsigned lost =
        find_missing(sim_marks_intersection(earlier, sim_history.acknowledged), marks);

    if (is_foreign(machine) || sim_history.may_have_forked)
        return;
    if (lost)
        sim_fail("lost change", "a command succeeds on %s, which lacks the acknowledged change #%u",
                 machine->name, lost);
    sim_history.acknowledged = sim_marks_union(sim_history.acknowledged, marks);
    /* The node itself lacks this one if its disk has just filled up. */
    if (mark)
        sim_marks_add(&sim_history.acknowledged, mark);
}

void sim_invariants_add_edit(const struct sim_machine *machine, enum sim_file file, unsigned mark)
{
    sim_marks_add(&edits[machine->index][file], mark);
    sim_marks_add(&all_edits[machine->index], mark);
}

bool sim_invariants_has_edit(const struct sim_machine *machine, enum sim_file file)
{
    const struct sim_marks marks =
        sim_marks_in_text(sim_disk_read(machine->disk, sim_config_paths[file]));

    return find_missing(sim_marks_intersection(marks, all_edits[machine->index]),
                        sim_installed_get(machine)->marks) > 0;
}

void sim_invariants_forget_edits(const struct sim_machine *machine)
{
    memset(edits[machine->index], 0, sizeof(edits[machine->index]));
}

void sim_invariants_forget_state(const struct sim_machine *machine)
{
    observations[machine->index] = (struct observation){.commit_count = 0};
    sim_ledger_forget_records(machine);
}

void sim_invariants_keep_only(unsigned survivors)
{
    struct sim_marks kept = {{0}};

    sim_invariants_check();
    content_count = 0;
    sim_history.serial = 0;
    sim_history.foreign |= SIM_ALL_MACHINES & ~survivors;
    sim_history.must_join |= SIM_ALL_MACHINES & ~survivors;
    SIM_FOR_EACH_MACHINE (machine, survivors) {
        const struct sim_installed *installed = sim_installed_get(machine);

        kept = sim_marks_union(kept, installed->marks);
        check_one_content(machine, ROOT_GENERATIONS, installed->serial, installed->files_hash);
        memset(observations[machine->index].versions, 0, sizeof(observations[0].versions));
        if (installed->serial > sim_history.serial) {
            sim_history.serial = installed->serial;
            sim_history.keys_hash = installed->keys_hash;
        }
    }
    sim_history.acknowledged = sim_marks_intersection(sim_history.acknowledged, kept);
}
