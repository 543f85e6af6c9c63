/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/maintenance_query.h"

#include <stdio.h>
#include <string.h>

#include "base/net/url.h"
#include "base/strbuf.h"
#include "probes/message.h"
#include "supervisord/settings/model/probe_retarget.h"
#include "supervisord/world/own_server.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/redundancy.h"
#include "supervisord/world/spare_nodes.h"

/*
 * MinIO itself waits up to 10 s for an unresponsive storage node, so a much later reply is
 * meaningless.
 */
#define QUERY_TIMEOUT_NS           (12 * NS_PER_S)
#define ONE_SHOT_PROBE_INTERVAL_NS (3600 * NS_PER_S)

static void set_query_result(struct maintenance_query *query, enum storage_maintenance_result kind,
                             const char *server, const char *text)
{
    query->result->kind = kind;
    strbuf_format_message(query->result->text, sizeof(query->result->text), "%s: %s", server, text);
}

static enum storage_maintenance_result classify_reply(const struct maintenance_query *query,
                                                      const struct probe_state *state)
{
    if (state->outcome == PROBE_OUTCOME_SUCCESS)
        return state->has_offline_storage_nodes ? STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM
                                                : STORAGE_MAINTENANCE_ALLOWED;
    if (state->outcome == PROBE_OUTCOME_FAILURE && state->reason == PROBE_REASON_BAD_STATUS)
        return state->healing_drive_count > 0 ? STORAGE_MAINTENANCE_DRIVES_HEALING
                                              : STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM;
    if (state->params.type == PROBE_TYPE_MINIO && query->uses_node_address &&
        state->reason == PROBE_REASON_CONNECTION_REFUSED)
        return STORAGE_MAINTENANCE_NO_LOCAL_SERVER;
    return STORAGE_MAINTENANCE_INCONCLUSIVE;
}

/* The first reply that forbids maintenance decides; otherwise the last reply does. */
static void handle_probe_result(void *owner, const struct probe_state *state, bool health_changed,
                                struct monotime now)
{
    struct maintenance_query *query = owner;
    const enum storage_maintenance_result kind = classify_reply(query, state);

    (void)health_changed;
    if (query->result->kind != STORAGE_MAINTENANCE_PENDING)
        return;
    if (--query->pending_reply_count > 0 &&
        (kind == STORAGE_MAINTENANCE_ALLOWED || kind == STORAGE_MAINTENANCE_NO_LOCAL_SERVER))
        return;
    set_query_result(query, kind, state->params.url, state->text);
    query->result->store_kind = state->store_kind;
    (void)loop_timer_set(query->loop, &query->cleanup_timer, now);
}

static void handle_cleanup_timer(struct loop_timer *timer, struct monotime now)
{
    struct maintenance_query *query = timer->owner;

    (void)now;
    probe_set_free(query->probes);
    query->probes = NULL;
}

void maintenance_query_init(struct maintenance_query *query, struct loop *loop,
                            struct storage_maintenance_check *ret_result)
{
    *query = (struct maintenance_query){.loop = loop, .result = ret_result};
    loop_timer_init(&query->cleanup_timer, "maintenance asked", handle_cleanup_timer, query);
}

void maintenance_query_fini(struct maintenance_query *query)
{
    if (!query->loop)
        return;
    loop_timer_cancel(query->loop, &query->cleanup_timer);
    probe_set_free(query->probes);
    query->probes = NULL;
}

/*
 * Whether the MinIO probe targets this host. The probe's `scope` setting is not enough to decide
 * this: a cluster health probe defaults to "shared" even if its URL is local.
 */
static bool is_probe_target_local(const struct probe_params *minio_probe)
{
    struct address address;
    struct url url;

    if (minio_probe->failure_scope == PROBE_FAILURE_SCOPE_LOCAL)
        return true;
    if (url_parse(minio_probe->url, &url) != URL_OK)
        return false;
    return strcmp(url.host, "localhost") == 0 ||
           (address_parse(url.host, &address) == 0 && address_is_loopback(&address));
}

/* Returns the probe of the local MinIO, or else the first MinIO probe. */
static const struct probe_params *find_minio_probe(const struct settings *settings)
{
    const struct probe_params *first_minio_probe = NULL;

    for (size_t i = 0; i < settings->probe_count; i++) {
        const struct probe_params *params = &settings->probes[i];

        if (params->type != PROBE_TYPE_MINIO)
            continue;
        if (is_probe_target_local(params))
            return params;
        first_minio_probe = first_minio_probe ? first_minio_probe : params;
    }
    return first_minio_probe;
}

/*
 * Builds the probe parameters for the maintenance query. A MinIO server only reports whether the
 * cluster would work without that server, so the query must go to this node's MinIO. If
 * `minio_probe` targets a remote server, this node's address is used with the same port.
 */
static bool build_local_minio_probe_params(struct maintenance_query *query,
                                           const struct settings *settings,
                                           const struct probe_params *minio_probe,
                                           struct probe_params *ret_params)
{
    query->uses_node_address = !is_probe_target_local(minio_probe);
    if (!query->uses_node_address) {
        *ret_params = *minio_probe;
        return true;
    }
    if (settings->self_index == SETTINGS_NO_NODE ||
        !probe_retarget_to_address(minio_probe, &settings->nodes[settings->self_index].address,
                                   ret_params))
        return false;
    /*
     * The TLS certificate may not cover this node's address. Skipping verification is safe, because
     * the node queries itself and sends no secret.
     */
    ret_params->tls_verify = false;
    return true;
}

/* Returns a probe of a Garage that runs on the nodes, or NULL. */
static const struct probe_params *find_garage_probe(const struct settings *settings)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_store *store = &settings->registries[i].store;

        for (size_t j = 0; j < settings->probe_count && store->is_on_nodes; j++)
            if (settings->probes[j].type == PROBE_TYPE_GARAGE &&
                strcmp(settings->probes[j].url, store->health_url) == 0)
                return &settings->probes[j];
    }
    return NULL;
}

static void send_queries(struct maintenance_query *query, struct probe_params *params, size_t count)
{
    struct err err;

    for (size_t i = 0; i < count; i++) {
        snprintf(params[i].name, sizeof(params[i].name), "maintenance%zu", i);
        params[i].interval_ns = ONE_SHOT_PROBE_INTERVAL_NS;
        params[i].timeout_ns = QUERY_TIMEOUT_NS;
    }
    query->result->kind = STORAGE_MAINTENANCE_PENDING;
    query->pending_reply_count = count;
    int r = probe_set_new(query->loop, handle_probe_result, query, &query->probes, &err);
    if (r == 0)
        r = probe_set_reconfigure(query->probes, params, count, &err);
    if (r < 0)
        set_query_result(query, STORAGE_MAINTENANCE_INCONCLUSIVE, "cannot send the query",
                         err.text);
}

void maintenance_query_start(struct maintenance_query *query, const struct world *world,
                             struct monotime now)
{
    const struct probe_params *minio_probe = find_minio_probe(world->settings);
    const struct probe_params *garage_probe = find_garage_probe(world->settings);
    struct probe_params params[2];
    struct err err;
    size_t count = 0;

    if (query->result->kind == STORAGE_MAINTENANCE_PENDING)
        return;
    loop_timer_cancel(query->loop, &query->cleanup_timer);
    handle_cleanup_timer(&query->cleanup_timer, now);
    *query->result = world_spare_nodes_check(world, minio_probe != NULL);
    if (query->result->kind == STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM)
        return;
    if (world_redundancy_check_maintenance(world, &err) < 0) {
        set_query_result(query, STORAGE_MAINTENANCE_DRIVES_HEALING, "copies are missing", err.text);
        return;
    }
    if (minio_probe && world_own_server_is_outside_quorum(world, now)) {
        set_query_result(query, STORAGE_MAINTENANCE_ALLOWED, minio_probe->url,
                         "only this server lacks the quorum");
    } else if (minio_probe) {
        if (!build_local_minio_probe_params(query, world->settings, minio_probe, &params[count])) {
            set_query_result(query, STORAGE_MAINTENANCE_INCONCLUSIVE, minio_probe->url,
                             "this node's own address is not known");
            return;
        }
        params[count++].minio_check = PROBE_MINIO_CHECK_MAINTENANCE;
    }
    if (garage_probe && !world_readiness_is_probed_server_absent(world, garage_probe))
        params[count++] = *garage_probe;
    if (count > 0)
        send_queries(query, params, count);
}
