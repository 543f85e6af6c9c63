/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/registry.h"
#include "supervisord/console/format/display.h"

FIELD_DEFINE_NUMBER(majority_size, world_registry,
                    (int64_t)bundle_order_majority_size(object->bundle.node_count))
FIELD_DEFINE_NUMBER(tolerated_losses, world_registry,
                    object->bundle.node_count
                        ? (int64_t)bundle_order_tolerated_failures(object->bundle.node_count)
                        : 0)
FIELD_DEFINE_NUMBER(is_confirmed, world_registry,
                    object->bundle.is_confirmed && object->bundle.generation > 0)
FIELD_DEFINE_NUMBER(was_rolled_back, world_registry,
                    object->bundle.differs_from_local_files &&
                        (object->bundle.trial.state == BUNDLE_ORDER_TRIAL_ROLLBACK ||
                         object->bundle.trial.state == BUNDLE_ORDER_TRIAL_ROLLED_BACK))
FIELD_DEFINE_NUMBER(is_voting, world_registry,
                    object->bundle.can_agree && !object->bundle.lacks_vote_record)

static void write_publish_attempt(const struct field_context *ctx, FILE *out)
{
    const struct world_registry *registry = ctx->object;
    const struct world_bundle_attempt *attempt = &registry->bundle.attempt;

    if (attempt->number == 0)
        return;
    fprintf(out, "generation %llu ", (unsigned long long)attempt->generation);
    if (attempt->is_running)
        fputs("is being published", out);
    else if (attempt->succeeded)
        fputs("was published", out);
    else
        fprintf(out, "was not: %s", attempt->message);
}

static void write_trial_state(const struct field_context *ctx, FILE *out)
{
    static const char *const texts[BUNDLE_ORDER_TRIAL_STATE_COUNT] = {
        [BUNDLE_ORDER_TRIAL_NEW] = "has not served yet; else comes back",
        [BUNDLE_ORDER_TRIAL_ROLLBACK] = "came back, has not served yet; did not serve",
        [BUNDLE_ORDER_TRIAL_ROLLED_BACK] = "came back; did not serve",
        [BUNDLE_ORDER_TRIAL_BOTH_FAILED] = "has not served; nor did",
    };
    const struct bundle_order_trial *trial =
        &((const struct world_registry *)ctx->object)->bundle.trial;

    if (trial->state < BUNDLE_ORDER_TRIAL_STATE_COUNT && texts[trial->state])
        fprintf(out, "%s generation %llu%s%s", texts[trial->state],
                (unsigned long long)trial->other_version.generation,
                trial->reason[0] != '\0' ? ": " : "", trial->reason);
}

static const char *offer_result_name(int result)
{
    return result == WORLD_BUNDLE_OFFER_FAILED
               ? "failed"
               : bundle_order_vote_name((enum bundle_order_vote)result);
}

static const char *damage_source_name(int source)
{
    static const char *const names[WORLD_BUNDLE_DAMAGE_SOURCES] = {"offered", "fetched", "stored"};

    return names[source];
}

#define VALUE(kind, member) FIELD_VALUE(kind, world_registry, member)
#define IF_STATUS_REPORTED  FIELDS_REGISTRY_IF_REPORTED

static const struct field fields[] = {
    {"registry", "REGISTRY", VALUE(NAME, settings.params.name), .help = "Name of the registry."},
    {"generation", "GENERATION", VALUE(NUMBER, bundle.generation),
     .help = "Number of the bundle that the nodes agreed on; 0 if there is none."},
    {"state", "STATE", FIELD_WRITE(NAME, fields_registry_write_bundle),
     .help = "State of the agreement: confirmed, unconfirmed, own files or awaited."},
    {FIELD_GET(FLAG, is_confirmed),
     FIELD_GAUGE("regha_bundle_confirmed", .known = IF_STATUS_REPORTED),
     .help = "Whether a majority of the nodes confirms the current generation."},
    {"digest", "DIGEST", VALUE(DIGEST, bundle.digest),
     .help = "Digest of the bundle that the nodes agreed on."},
    {"files", "FILES", VALUE(DIGEST, bundle.files_digest),
     .help = "Digest of the configuration files on this node."},
    {"differs", "DIFFERS", VALUE(FLAG, bundle.differs_from_local_files),
     .help = "Whether the files on this node differ from the agreed bundle."},
    {"heard", "HEARD", VALUE(NUMBER, bundle.reachable_count),
     .help = "Nodes that take part in the agreement now, including this one."},
    {"majority", "DECIDE", FIELD_GET(NUMBER, majority_size), .help = "Nodes that make a majority."},
    {"nodes", "NODES", VALUE(NUMBER, bundle.node_count), .help = "Nodes in the configuration."},
    {"survives", "MAY BE LOST", FIELD_GET(NUMBER, tolerated_losses),
     .help = "Nodes that may lose their disks before the agreed bundle is lost."},
    {"binary", "PROGRAM", VALUE(DIGEST, bundle.binary_digest),
     FIELD_INFO("regha_registry_binary_info", "digest", .known = IF_STATUS_REPORTED),
     .help = "Digest of the registry's program on this node."},
    {"other_binaries", "ELSEWHERE", VALUE(NUMBER, bundle.other_binary_count),
     FIELD_GAUGE("regha_registry_binary_differs", .known = IF_STATUS_REPORTED),
     .help = "Nodes whose registry program differs from the one on this node."},
    {"undecided", NULL, VALUE(NUMBER, bundle.undecided_generation),
     .help = "Generation whose agreement is not known yet; 0 if there is none."},
    {"blank", NULL, VALUE(FLAG, bundle.lacks_vote_record),
     .help = "Whether this node lost its record of former votes, and does not vote yet."},
    {FIELD_GET(FLAG, is_voting), FIELD_GAUGE("regha_bundle_votes", .known = IF_STATUS_REPORTED),
     .help = "Whether this node votes on which bundle is current."},
    {FIELD_GET(FLAG, was_rolled_back),
     FIELD_GAUGE("regha_bundle_returned", .known = IF_STATUS_REPORTED),
     .help = "Whether new files did not serve, and the former ones came back."},
    {VALUE(NUMBER, bundle.mismatched_nodes),
     FIELD_GAUGE("regha_bundle_strangers", .known = IF_STATUS_REPORTED),
     .help = "Nodes ignored in votes because their configuration lists other nodes."},
    {FIELD_COUNTS(COUNTS, world_registry, bundle.offer_counts, offer_result_name, 0,
                  WORLD_BUNDLE_OFFER_RESULT_COUNT),
     FIELD_COUNTER("regha_bundle_offers_total", "result", .known = IF_STATUS_REPORTED),
     .help = "Bundles that other nodes offered to this one, by result."},
    {FIELD_COUNTS(COUNTS, world_registry, bundle.damaged_counts, damage_source_name, 0,
                  WORLD_BUNDLE_DAMAGE_SOURCES),
     FIELD_COUNTER("regha_bundle_damaged_total", "where", .known = IF_STATUS_REPORTED),
     .help = "Bundles refused because their content did not match their digest, by source."},
    {"attempt", "LAST ATTEMPT", FIELD_WRITE(TEXT, write_publish_attempt),
     .help = "Result of the last attempt to publish a bundle."},
    {"trial", "TRIAL", FIELD_WRITE(TEXT, write_trial_state),
     .help = "Whether a new configuration has served, and which one comes or came back."},
    {"trouble", "TROUBLE", VALUE(TEXT, bundle.issue),
     .help = "Why the nodes cannot agree, or why this node cannot store the bundle."},
    {.help = NULL},
};

const struct field_table fields_bundle = {
    .title = "Bundles",
    .command = "show bundle",
    .empty_message = "no registries",
    .fields = fields,
    .each = fields_registry_visit_all,
    .label = fields_registry_label,
    .labels = "registry",
};

static void visit_history_entries(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->registry_count; i++) {
        const struct world_registry *registry = walk->ctx.world->registries[i];

        for (size_t index = 0; index < registry->bundle.history_count; index++)
            field_visit(walk, registry, index);
    }
}

FIELD_DEFINE_CONTAINER(history_entry, world_registry, &object->bundle.history[ctx->index])
FIELD_DEFINE_NUMBER(is_current, world_registry,
                    object->bundle.history[ctx->index].generation == object->bundle.generation)

static void write_entry_time(const struct field_context *ctx, FILE *out)
{
    const struct world_bundle_history_entry *entry = history_entry(ctx);
    char time[DISPLAY_TIME_BYTES];

    fputs(display_time(entry->wall_ns, time), out);
}

static const struct field history_fields[] = {
    {"registry", "REGISTRY", VALUE(NAME, settings.params.name), .help = "Name of the registry."},
    {"generation", "GENERATION", FIELD_VALUE(NUMBER, world_bundle_history_entry, generation),
     .container = history_entry, .help = "Generation of the former bundle."},
    {"digest", "DIGEST", FIELD_VALUE(DIGEST, world_bundle_history_entry, digest),
     .container = history_entry, .help = "Digest of the former bundle."},
    {"since", "SINCE", FIELD_WRITE(NAME, write_entry_time),
     .help = "Local time when this node learnt of the bundle."},
    {"in_force", "IN FORCE", FIELD_GET(FLAG, is_current),
     .help = "Whether the bundle is the current one."},
    {.help = NULL},
};

const struct field_table fields_bundle_history = {
    .title = "Former bundles",
    .command = "bundle history",
    .empty_message = "nothing was published",
    .fields = history_fields,
    .each = visit_history_entries,
};
