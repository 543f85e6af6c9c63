/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>
#include <string.h>

#include <json.h>
#include <sodium.h>

#include "base/macro.h"
#include "supervisord/bundle/publish.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/commands/table.h"
#include "supervisord/console/health/access.h"
#include "supervisord/console/health/health.h"
#include "supervisord/core/filter/link.h"
#include "supervisord/core/inputs/probe_image.h"
#include "supervisord/core/inputs/proxy_watch.h"
#include "supervisord/core/issuer_link.h"
#include "supervisord/core/state/freeze.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/client_view.h"

#define OFFER_TIMEOUT_NS (20 * NS_PER_S)

/* "nodes" has the reachable nodes, each with whether it has installed the generation. */
static void add_nodes(struct json_object *status, const struct bundle_replication *replication)
{
    const struct bundle_consensus *consensus = &replication->shared.agreement->state.consensus;
    struct json_object *nodes = json_object_new_object(), *failures = json_object_new_object();
    struct json_object *silent = json_object_new_object();

    for (size_t i = 0; nodes && failures && silent && i < consensus->node_count; i++) {
        const char *name = replication->world->nodes[i]->settings.name;
        const struct bundle_install install = bundle_shared_get_install(replication, i);

        if (!consensus->reports[i].is_reachable)
            continue;
        json_object_object_add(nodes, name,
                               json_object_new_boolean(install.status == BUNDLE_INSTALL_DONE));
        if (i != consensus->self_index && !replication->world->nodes[i]->is_reachable)
            json_object_object_add(silent, name, json_object_new_boolean(true));
        struct json_object *failure =
            bundle_install_has_failed(install) ? json_object_new_object() : NULL;
        if (!failure)
            continue;
        json_object_object_add(failure, "status", json_object_new_int(install.status));
        json_object_object_add(failure, "errno", json_object_new_int(install.error));
        json_object_object_add(failures, name, failure);
    }
    json_object_object_add(status, "nodes", nodes);
    json_object_object_add(status, "failures", failures);
    json_object_object_add(status, "silent", silent);
}

static struct json_object *encode_generation(const struct bundle_buffer *buffer)
{
    const size_t size_bytes = buffer ? 2 * buffer->length_bytes + 1 : 0;
    char *hex = buffer ? malloc(size_bytes) : NULL;
    struct json_object *text = hex ? json_object_new_string(sodium_bin2hex(
                                         hex, size_bytes, buffer->bytes, buffer->length_bytes))
                                   : NULL;

    free(hex);
    return text;
}

/* The reader is admin/shared/cluster.c, which already has the generation `known_digest`. */
static int write_status(struct command_call *call, struct bundle_replication *replication,
                        const char *known_digest)
{
    const struct agreement *agreement = replication->shared.agreement;
    const struct bundle_buffer *generation = agreement->current_bundle;
    const struct monotime now = monotime_now();
    const int64_t age_ns = monotime_since(bundle_shared_confirm_majority(replication, now), now);
    struct json_object *status = json_object_new_object();

    if (!status)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "out of memory");
    json_object_object_add(
        status, "majority",
        json_object_new_boolean(bundle_consensus_has_majority(&agreement->state.consensus)));
    json_object_object_add(status, "majority_age_ms",
                           json_object_new_int64((age_ns + NS_PER_MS - 1) / NS_PER_MS));
    json_object_object_add(status, "stable",
                           json_object_new_boolean(bundle_shared_is_stable(replication)));
    json_object_object_add(status, "serving",
                           json_object_new_boolean(bundle_shared_is_serving(replication)));
    add_nodes(status, replication);
    if (generation && strcmp(generation->digest, known_digest) == 0)
        json_object_object_add(status, "unchanged", json_object_new_boolean(true));
    else
        json_object_object_add(status, "generation", encode_generation(generation));
    fprintf(call->out, "%s\n", json_object_to_json_string_ext(status, JSON_C_TO_STRING_PLAIN));
    json_object_put(status);
    return WORLD_COMMAND_DONE;
}

static int poll_offer(struct command_call *call)
{
    const struct agreement *agreement = call->context->core->bundles->shared.agreement;

    if (!agreement)
        return WORLD_COMMAND_FAILED;
    const struct world_bundle_publish_attempt *attempt =
        &agreement->registry->bundle.publish_attempt;
    if (attempt->is_running)
        return COMMAND_RESULT_PENDING;
    return attempt->succeeded
               ? WORLD_COMMAND_DONE
               : command_call_finish(call, WORLD_COMMAND_FAILED, "%s", attempt->message);
}

static int begin_offer(struct command_call *call, const char *base_digest)
{
    struct err err;

    if (bundle_shared_offer(call->context->core->bundles, base_digest, call->uid, &err) < 0)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET, "%s", err.text);
    return command_call_set_pending(
        call, poll_offer, OFFER_TIMEOUT_NS,
        "waiting for a majority of the nodes to commit the configuration");
}

/* `report` is "DIGEST,STATUS,ERRNO". */
static int record_failure(struct command_call *call, const char *report)
{
    char digest[DIGEST_TEXT_BYTES];
    struct bundle_install failure;

    if (sscanf(report, "%64[0-9a-f],%3hhu,%3hhu", digest, &failure.status, &failure.error) != 3 ||
        !bundle_install_has_failed(failure) || failure.status >= BUNDLE_INSTALL_STATUS_COUNT)
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR, "malformed report");
    bundle_shared_set_failed(call->context->core->bundles, digest, failure);
    return WORLD_COMMAND_DONE;
}

static bool has_outdated_files(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->bundle.differs_from_local_files)
            return true;
    return false;
}

static bool requires_login(const struct world *world, const char *name)
{
    const struct world_registry *registry = world_find_registry(world, name);

    return registry && registry->settings.is_config_parsed && !registry->settings.is_open;
}

/*
 * Whether the first registry has evidently never had the probes' image. A lost image may be the only
 * sign of a wrong storage, so setup must not replace it.
 */
static bool needs_probe_image(const struct world *world, struct monotime now)
{
    const struct world_registry *registry = world->registry_count > 0 ? world->registries[0] : NULL;

    return registry && probe_image_is_missing_everywhere(world, registry, now) &&
           registry->check.history.worked_with[PROBE_CHECK_BLOB] == 0;
}

/* Whether `text` is neither a VIP nor the listen address of a registry. */
static bool is_new_address(const struct settings *settings, const char *text)
{
    struct address address;

    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.listen_address, text) == 0)
            return false;
    return address_parse(text, &address) < 0 || !router_family_is_vip(settings, &address);
}

static int reload_applied_files(struct command_call *call)
{
    struct err err;

    return core_reload_applied_config(call->context->core, call->now, &err) < 0
               ? command_call_finish(call, WORLD_COMMAND_FAILED, "%s", err.text)
               : WORLD_COMMAND_DONE;
}

/* Whether the peer `name` has a shared configuration. The reader is admin/nodes/living_cluster.c. */
static const char *describe_peer(const struct bundle_replication *replication, const char *name)
{
    const int node = settings_find_node(replication->world->settings, name);
    const struct peer_poll_state *peer =
        node == SETTINGS_NO_NODE ? NULL : &replication->peers[node];

    if (!peer || peer->last_reply_at.ns == 0 || peer->last_poll_failed)
        return "unknown";
    return peer->has_shared_config ? "yes" : "no";
}

/* Returns the name of a node that is known to run no issuer, or "-". */
static const char *find_node_without_issuer(const struct core *core)
{
    for (size_t i = 0; i < core->world.node_count; i++) {
        const struct world_node *node = core->world.nodes[i];

        if (node->is_local ? !issuer_link_is_connected(core)
                           : node->status.registry_count > 0 && !(node->status.registries[0].flags &
                                                                  PEER_STATUS_REGISTRY_HAS_ISSUER))
            return node->settings.name;
    }
    return "-";
}

/* `seconds` is the caller's time since 1970. */
static bool is_outvoted(const struct world *world, const char *seconds)
{
    const int64_t time_s = (int64_t)MIN(strtoull(seconds, NULL, 10), UINT32_MAX);

    return world_client_view_is_clock_outvoted(world, time_s * NS_PER_S, monotime_now());
}

static int answer(struct command_call *call, bool is_true)
{
    return command_call_finish(call, WORLD_COMMAND_DONE, is_true ? "yes" : "no");
}

static int print_proxy_progress(struct command_call *call, bool is_web, const char *hash)
{
    proxy_watch_write_progress(&call->context->core->world, is_web,
                               (uint32_t)strtoul(hash, NULL, 16), call->out);
    return WORLD_COMMAND_DONE;
}

/* Prints the name of a node that may still accept pushes, or "-". */
static int print_writer(struct command_call *call, const char *registry_name)
{
    const struct core *core = call->context->core;
    const struct world_registry *registry = world_find_registry(&core->world, registry_name);

    if (!registry)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "there is no such registry");
    const struct world_node *node = freeze_find_writer(core, registry, call->now);
    return command_call_finish(call, WORLD_COMMAND_DONE, "%s", node ? node->settings.name : "-");
}

static void write_alarm(void *out, const struct health_issue *line)
{
    fprintf(out, "%s %s %s\n", health_level_name(line->level), line->code_name, line->message);
}

/* For `reghactl check`. */
static int write_client_alarms(struct command_call *call, const char *name)
{
    const struct world *world = &call->context->core->world;
    const struct world_registry *registry = world_find_registry(world, name);

    if (!registry)
        return command_call_finish(call, WORLD_COMMAND_FAILED, "there is no such registry");
    struct health_report report = {.world = world,
                                   .now = call->now,
                                   .level = HEALTH_DEGRADED,
                                   .on_issue = write_alarm,
                                   .owner = call->out};
    health_access_report_cluster(&report, registry);
    report.level = HEALTH_NOTICE;
    health_access_report_cluster(&report, registry);
    return WORLD_COMMAND_DONE;
}

static int run_shared_config_action(struct command_call *call, const char *action,
                                    const char *argument)
{
    struct bundle_replication *replication = call->context->core->bundles;

    if (!replication->shared.agreement)
        return command_call_finish(call, WORLD_COMMAND_PRECONDITION_UNMET,
                                   "reghad has not loaded a shared configuration");
    if (strcmp(action, "status") == 0)
        return write_status(call, replication, argument);
    if (strcmp(action, "offer") == 0)
        return begin_offer(call, argument);
    if (strcmp(action, "installed") == 0) {
        bundle_shared_set_installed(replication, argument);
    } else if (strcmp(action, "failed") == 0) {
        return record_failure(call, argument);
    } else if (strcmp(action, "publish") == 0) {
        bundle_shared_publish(replication, call->uid);
        bundle_shared_write_outcome(replication, call->out);
    } else {
        return command_call_finish(call, WORLD_COMMAND_USAGE_ERROR,
                                   "unknown action for reghactl bundle admin");
    }
    return WORLD_COMMAND_DONE;
}

int command_shared_run(struct command_call *call)
{
    struct bundle_replication *replication = call->context->core->bundles;
    const char *action = call->line.arguments[0];
    const char *argument = call->line.argument_count > 1 ? call->line.arguments[1] : "";

    if (strcmp(action, "outcome") == 0) {
        bundle_publish_write_outcome(replication->world, call->out);
        return WORLD_COMMAND_DONE;
    }
    if (strcmp(action, "reload") == 0)
        return reload_applied_files(call);
    if (strcmp(action, "outdated") == 0)
        return answer(call, has_outdated_files(replication->world));
    if (strcmp(action, "filter-pending") == 0)
        return answer(call, filter_link_is_pending(replication->world));
    if (strcmp(action, "filter-failed") == 0)
        return answer(call, filter_link_has_failed(replication->world));
    if (strcmp(action, "waiting") == 0)
        return answer(call, bundle_publish_is_waiting_for_nodes(replication->world));
    if (strcmp(action, "needs-image") == 0)
        return answer(call, needs_probe_image(replication->world, call->now));
    if (strcmp(action, "new") == 0)
        return answer(call, is_new_address(replication->world->settings, argument));
    if (strcmp(action, "no-issuer") == 0)
        return command_call_finish(call, WORLD_COMMAND_DONE, "%s",
                                   find_node_without_issuer(call->context->core));
    if (strcmp(action, "writer") == 0)
        return print_writer(call, argument);
    if (strcmp(action, "clients") == 0)
        return write_client_alarms(call, argument);
    if (strcmp(action, "closed") == 0)
        return answer(call, requires_login(replication->world, argument));
    if (strcmp(action, "shared") == 0)
        return command_call_finish(call, WORLD_COMMAND_DONE, "%s",
                                   describe_peer(replication, argument));
    if (strcmp(action, "proxy-rules") == 0 || strcmp(action, "proxy-web") == 0)
        return print_proxy_progress(call, strcmp(action, "proxy-web") == 0, argument);
    if (strcmp(action, "outvoted") == 0)
        return answer(call, is_outvoted(replication->world, argument));
    return run_shared_config_action(call, action, argument);
}
