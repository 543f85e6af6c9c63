/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields_registry.h"

#define IS(kind, member) FIELD_IS(kind, world_registry, gc.member)
#define LAST(kind, member)                                                                         \
    IS(kind, report.member), .known = FIELD_WHILE(world_registry, gc.report.phase)

FIELD_NAMES(phase_name, gc_message_phase_name, gc_phase)
FIELD_NUMBER(is_closed, world_registry,
             world_gc_is(&of->world->gc_close, it->settings.params.name,
                         WORLD_GC_STOPPED | WORLD_GC_READONLY))
FIELD_NUMBER(opens_in, world_registry,
             is_closed(of) ? monotime_since(of->now, of->world->gc_close.until) : FIELD_NONE)

static void write_words(const struct field_of *of, FILE *out)
{
    const struct world_registry *registry = of->object;
    char words[WORLD_GC_WORDS_BYTES];

    fputs(world_gc_words(&registry->gc, words), out);
}

static const struct field fields[] = {
    {"registry", "REGISTRY", FIELD_IS(NAME, world_registry, settings.params.name),
     .help = "Name of the registry."},
    {"phase", "PHASE", FIELD_WORD(world_registry, gc.report.phase, phase_name),
     .help = "The latest phase: none, starting, marking, sweeping, done or failed."},
    {"running", NULL, IS(FLAG, is_running), FIELD_GAUGE("regha_gc_running"),
     .help = "Whether a collector runs on this node."},
    {"dry_run", NULL, IS(FLAG, dry_run), .help = "Whether the latest collection is a dry run."},
    {"closed", "CLOSED", FIELD_GET(FLAG, is_closed), FIELD_GAUGE("regha_gc_closed"),
     .help = "Whether the registry is stopped or read-only here for the collector of any node."},
    {"opens_in_seconds", "OPENS IN", FIELD_GET(SPAN, opens_in),
     .help = "Time until this node opens by itself."},
    {"stored_blobs", NULL, LAST(NUMBER, stored.blobs),
     .help = "Blobs that the latest collection found."},
    {"stored_bytes", NULL, LAST(NUMBER, stored.bytes), FIELD_GAUGE("regha_gc_stored_bytes"),
     .help = "Size of the blobs that the latest collection found."},
    {"garbage_blobs", NULL, LAST(NUMBER, garbage.blobs),
     .help = "Blobs that the latest collection found to be garbage."},
    {"garbage_manifests", NULL, LAST(NUMBER, garbage.manifests),
     .help = "Untagged manifests among the garbage."},
    {"garbage_bytes", NULL, LAST(NUMBER, garbage.bytes), FIELD_GAUGE("regha_gc_garbage_bytes"),
     .help = "Size of the garbage that the latest collection found."},
    {"deleted_blobs", NULL, LAST(NUMBER, deleted.blobs),
     .help = "Blobs that the latest collection deleted."},
    {"deleted_bytes", NULL, LAST(NUMBER, deleted.bytes),
     .help = "Size of the blobs that the latest collection deleted."},
    {"spared_blobs", NULL, LAST(NUMBER, spared),
     .help = "Blobs that no manifest names, kept for the grace."},
    {"untagged_manifests", NULL, LAST(NUMBER, untagged),
     .help = "Manifests that no tag leads to, and that were kept."},
    {"requests", NULL, LAST(NUMBER, requests),
     .help = "Requests of the latest collection to the storage."},
    {"closes", NULL, LAST(NUMBER, closes),
     .help = "Times that the latest collection closed the nodes."},
    {"longest_close_seconds", NULL, LAST(SPAN, closed_ns),
     FIELD_GAUGE("regha_gc_longest_close_seconds"),
     .help = "Longest close of the latest collection, without the start of the registries."},
    {FIELD_COUNTS(COUNTS, world_registry, gc.ends, phase_name, GC_PHASE_DONE, GC_PHASES),
     FIELD_COUNTER("regha_gc_collections_total", "result"),
     .help = "Collections on this node without dry runs, by result."},
    {IS(NUMBER, freed_bytes), FIELD_COUNTER("regha_gc_freed_bytes_total"),
     .help = "Size of the blobs that collections on this node deleted."},
    {"last_success", "LAST SUCCESS", IS(TIME, done_wall_ns),
     FIELD_GAUGE("regha_gc_last_success_timestamp_seconds"),
     .help = "When a collection on this node last went well."},
    {"next", "NEXT", IS(TIME, next_wall_ns),
     .help = "When the Active node begins the next scheduled collection."},
    {"postponed", "POSTPONED", IS(TEXT, postponed),
     .help = "Why a collection that is due has not begun."},
    {"text", "RESULT", FIELD_WRITE(TEXT, write_words),
     .help = "Progress or result of the latest collection."},
    {.help = NULL},
};

const struct field_table fields_gc = {
    .title = "Garbage collection",
    .command = "show gc",
    .empty = "no registries",
    .fields = fields,
    .each = fields_registry_each,
    .label = fields_registry_label,
    .labels = "registry",
};
