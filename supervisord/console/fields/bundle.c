/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/registry.h"
#include "supervisord/console/format/display.h"

FIELD_DEFINE_NUMBER_GETTER(get_majority_size, world_registry,
                           (int64_t)bundle_consensus_majority_size(object->bundle.node_count))
FIELD_DEFINE_NUMBER_GETTER(get_tolerated_node_failures, world_registry,
                           object->bundle.node_count ? (int64_t)bundle_consensus_tolerated_failures(
                                                           object->bundle.node_count)
                                                     : 0)
FIELD_DEFINE_NUMBER_GETTER(is_confirmed_by_majority, world_registry,
                           object->bundle.is_confirmed_by_majority && object->bundle.generation > 0)
FIELD_DEFINE_NUMBER_GETTER(
    was_rolled_back, world_registry,
    object->bundle.differs_from_local_files &&
        (object->bundle.config_trial.state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK ||
         object->bundle.config_trial.state == BUNDLE_CONFIG_TRIAL_ROLLED_BACK))
FIELD_DEFINE_NUMBER_GETTER(can_vote_in_config_consensus, world_registry,
                           object->bundle.is_consensus_possible &&
                               !object->bundle.lacks_vote_record)

static void write_last_publish_result(const struct field_context *ctx, FILE *out)
{
    const struct world_registry *registry = ctx->object;
    const struct world_bundle_publish_attempt *publish_attempt = &registry->bundle.publish_attempt;

    if (publish_attempt->number == 0)
        return;
    fprintf(out, "generation %llu ", (unsigned long long)publish_attempt->generation);
    if (publish_attempt->is_running)
        fputs("is being published", out);
    else if (publish_attempt->succeeded)
        fputs("was published", out);
    else
        fprintf(out, "was not published: %s", publish_attempt->message);
}

static void write_config_trial_state(const struct field_context *ctx, FILE *out)
{
    static const char *const state_texts[BUNDLE_CONFIG_TRIAL_STATE_COUNT] = {
        [BUNDLE_CONFIG_TRIAL_IN_PROGRESS] = "not verified yet; a failure rolls back to",
        [BUNDLE_CONFIG_TRIAL_ROLLING_BACK] = "rolled back, not verified yet, after the failure of",
        [BUNDLE_CONFIG_TRIAL_ROLLED_BACK] = "rolled back after the failure of",
        [BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED] = "failed, and so did the rollback to",
    };
    const struct bundle_config_trial *config_trial =
        &((const struct world_registry *)ctx->object)->bundle.config_trial;

    if (config_trial->state < BUNDLE_CONFIG_TRIAL_STATE_COUNT && state_texts[config_trial->state])
        fprintf(out, "%s generation %llu%s%s", state_texts[config_trial->state],
                (unsigned long long)config_trial->other_version.generation,
                config_trial->failure_reason[0] != '\0' ? ": " : "", config_trial->failure_reason);
}

static const char *get_bundle_offer_result_name(int result)
{
    return result == WORLD_BUNDLE_OFFER_FAILED
               ? "failed"
               : bundle_consensus_vote_name((enum bundle_consensus_vote)result);
}

static const char *get_corrupt_bundle_origin_name(int source)
{
    static const char *const names[WORLD_BUNDLE_CORRUPTION_SOURCE_COUNT] = {"offered", "fetched",
                                                                            "stored"};

    return names[source];
}

#define REGISTRY_FIELD(kind, member) FIELD_FROM_MEMBER(kind, world_registry, member)
#define IF_REGISTRY_STATUS_KNOWN     FIELDS_REGISTRY_IF_STATUS_KNOWN

static const struct field bundle_fields[] = {
    {"registry", "REGISTRY", REGISTRY_FIELD(STRING, settings.params.name),
     .help = "Name of the registry."},
    {"generation", "GENERATION", REGISTRY_FIELD(NUMBER, bundle.generation),
     .help = "Generation number of the published bundle; 0 if there is none."},
    {"state", "STATE", FIELD_FROM_TEXT_WRITER(STRING, fields_registry_write_bundle_state),
     .help = "Replication state of the configuration bundle: confirmed, unconfirmed, own files "
             "(never published) or awaited."},
    {FIELD_FROM_GETTER(FLAG, is_confirmed_by_majority),
     FIELD_GAUGE_METRIC("regha_bundle_confirmed", .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Whether a majority of the nodes confirms the current configuration generation."},
    {"digest", "DIGEST", REGISTRY_FIELD(DIGEST, bundle.digest),
     .help = "Digest of the published bundle."},
    {"files", "LOCAL CONFIG", REGISTRY_FIELD(DIGEST, bundle.local_files_digest),
     .help = "Digest of the configuration files on this node."},
    {"differs", "DIFFERS", REGISTRY_FIELD(FLAG, bundle.differs_from_local_files),
     .help = "Whether the files on this node differ from the published bundle."},
    {"heard", "REACHABLE", REGISTRY_FIELD(NUMBER, bundle.reachable_count),
     .help = "Reachable nodes that can vote on a configuration change, including this one."},
    {"majority", "QUORUM", FIELD_FROM_GETTER(NUMBER, get_majority_size),
     .help = "Number of nodes that form a majority."},
    {"nodes", "NODES", REGISTRY_FIELD(NUMBER, bundle.node_count),
     .help = "Nodes in the configuration."},
    {"survives", "CAN LOSE", FIELD_FROM_GETTER(NUMBER, get_tolerated_node_failures),
     .help = "Number of nodes that can fail without the loss of the quorum or the "
             "published bundle."},
    {"binary", "BINARY", REGISTRY_FIELD(DIGEST, bundle.binary_digest),
     FIELD_INFO_METRIC("regha_registry_binary_info", "digest",
                       .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Digest of the registry binary on this node."},
    {"other_binaries", "OTHER BINARIES", REGISTRY_FIELD(NUMBER, bundle.binary_mismatch_count),
     FIELD_GAUGE_METRIC("regha_registry_binary_differs", .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Nodes whose registry binary differs from the one on this node."},
    {"undecided", NULL, REGISTRY_FIELD(NUMBER, bundle.unresolved_vote_generation),
     .help = "Configuration generation that was proposed but is not known to be committed; 0 if "
             "there is none."},
    {"blank", NULL, REGISTRY_FIELD(FLAG, bundle.lacks_vote_record),
     .help = "Whether this node lacks the record of its votes on configuration changes, and so "
             "cannot vote yet."},
    {FIELD_FROM_GETTER(FLAG, can_vote_in_config_consensus),
     FIELD_GAUGE_METRIC("regha_bundle_votes", .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Whether this node counts towards the quorum for configuration changes."},
    {FIELD_FROM_GETTER(FLAG, was_rolled_back),
     FIELD_GAUGE_METRIC("regha_bundle_returned", .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Whether a new registry configuration failed and was rolled back."},
    {REGISTRY_FIELD(NUMBER, bundle.node_list_mismatch_count),
     FIELD_GAUGE_METRIC("regha_bundle_strangers", .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help =
         "Nodes that do not count towards the quorum, because their node list differs from this "
         "node's."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_registry, bundle.offer_result_counts,
                              get_bundle_offer_result_name, 0, WORLD_BUNDLE_OFFER_RESULT_COUNT),
     FIELD_COUNTER_METRIC("regha_bundle_offers_total", "result",
                          .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Configuration bundles that other nodes offered to this one, by result."},
    {FIELD_FROM_COUNTER_ARRAY(COUNTER_ARRAY, world_registry, bundle.corrupt_bundle_counts,
                              get_corrupt_bundle_origin_name, 0,
                              WORLD_BUNDLE_CORRUPTION_SOURCE_COUNT),
     FIELD_COUNTER_METRIC("regha_bundle_damaged_total", "where",
                          .export_if = IF_REGISTRY_STATUS_KNOWN),
     .help = "Bundles refused because their content did not match their digest, by source."},
    {"attempt", "LAST ATTEMPT", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_last_publish_result),
     .help = "Result of the last attempt to publish a bundle."},
    {"trial", "TRIAL", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_config_trial_state),
     .help = "Whether a new configuration is unverified or has failed, with the generation that it "
             "replaced or that failed."},
    {"trouble", "PROBLEM", REGISTRY_FIELD(OPTIONAL_STRING, bundle.replication_issue),
     .help = "Why the nodes cannot commit a bundle, or why this node cannot store it."},
    {.help = NULL},
};

const struct field_table bundle_field_table = {
    .title = "Bundles",
    .show_command = "show bundle",
    .empty_message = "no registries",
    .fields = bundle_fields,
    .for_each_object = fields_registry_visit_all_registries,
    .add_labels = fields_registry_add_metric_label,
    .label_names = "registry",
};
