/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/maintenance_query.h"

#include <stdio.h>
#include <string.h>

#include "base/net/url.h"
#include "probes/message.h"
#include "supervisord/settings/model/probe_retarget.h"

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
    snprintf(query->result->text, sizeof(query->result->text), "%.60s: %.90s", server, text);
}

static void handle_minio_probe_result(void *owner, const struct probe_state *state,
                                      bool health_changed, struct monotime now)
{
    struct maintenance_query *query = owner;

    (void)health_changed;
    if (query->result->kind != STORAGE_MAINTENANCE_PENDING)
        return;
    if (state->outcome == PROBE_OUTCOME_SUCCESS)
        set_query_result(query, STORAGE_MAINTENANCE_ALLOWED, state->params.url, state->text);
    else if (state->outcome == PROBE_OUTCOME_FAILURE && state->reason == PROBE_REASON_BAD_STATUS)
        set_query_result(query,
                         state->healing_drive_count > 0 ? STORAGE_MAINTENANCE_DRIVES_HEALING
                                                        : STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM,
                         state->params.url, state->text);
    else if (query->uses_node_address && state->reason == PROBE_REASON_CONNECTION_REFUSED)
        set_query_result(query, STORAGE_MAINTENANCE_NO_LOCAL_SERVER, state->params.url,
                         state->text);
    else
        set_query_result(query, STORAGE_MAINTENANCE_INCONCLUSIVE, state->params.url, state->text);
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

void maintenance_query_start(struct maintenance_query *query, const struct world *world,
                             struct monotime now)
{
    const struct settings *settings = world->settings;
    const struct probe_params *minio_probe = find_minio_probe(settings);
    struct probe_params params;
    struct err err;

    if (query->result->kind == STORAGE_MAINTENANCE_PENDING)
        return;
    loop_timer_cancel(query->loop, &query->cleanup_timer);
    handle_cleanup_timer(&query->cleanup_timer, now);
    if (!minio_probe) {
        *query->result =
            (struct storage_maintenance_check){.kind = STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED};
        return;
    }
    if (!build_local_minio_probe_params(query, settings, minio_probe, &params)) {
        set_query_result(query, STORAGE_MAINTENANCE_INCONCLUSIVE, minio_probe->url,
                         "this node's own address is not known");
        return;
    }
    snprintf(params.name, sizeof(params.name), "maintenance");
    params.minio_check = PROBE_MINIO_CHECK_MAINTENANCE;
    params.interval_ns = ONE_SHOT_PROBE_INTERVAL_NS;
    params.timeout_ns = QUERY_TIMEOUT_NS;
    query->result->kind = STORAGE_MAINTENANCE_PENDING;
    int r = probe_set_new(query->loop, handle_minio_probe_result, query, &query->probes, &err);
    if (r == 0)
        r = probe_set_reconfigure(query->probes, &params, 1, &err);
    if (r < 0)
        set_query_result(query, STORAGE_MAINTENANCE_INCONCLUSIVE, "it could not be asked",
                         err.text);
}
