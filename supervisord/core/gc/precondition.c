/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/gc/precondition.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "base/strbuf.h"
#include "supervisord/world/redundancy.h"
#include "supervisord/world/storage_mount.h"

/* A healthy storage peer is probed twice per second. */
#define PEER_REPLY_AGE_MAX_NS (2 * NS_PER_S)

static int compare_strings(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Computes an order-independent digest of the addresses of all nodes that may run a registry. */
static void compute_node_list_digest(const struct world *world, char ret_digest[DIGEST_TEXT_BYTES])
{
    char addresses[SETTINGS_NODES_MAX][ADDRESS_TEXT_BYTES], text[sizeof(addresses) + 1];
    struct strbuf list = strbuf_from_buffer(text, sizeof(text));
    size_t count = 0;

    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->settings.is_witness)
            address_format_host(&world->nodes[i]->settings.address, addresses[count++]);
    qsort(addresses, count, sizeof(addresses[0]), compare_strings);
    for (size_t i = 0; i < count; i++)
        strbuf_format(&list, "%s\n", addresses[i]);
    digest_compute(text, list.length, ret_digest);
}

static uint64_t hash_retention_settings(const struct settings_gc *gc)
{
    uint64_t hash = fnv64_add(FNV64_INIT, gc->keep_file, strlen(gc->keep_file));

    hash = fnv64_add_value(hash, (uint64_t)gc->untagged_retention_ns);
    hash = fnv64_add_value(hash, (uint64_t)gc->min_blob_age_ns);
    hash = fnv64_add_value(hash, (uint64_t)gc->keep_deleted_ns);
    for (size_t i = 0; i < gc->retention_rule_count; i++)
        hash += gc_message_hash_rule(gc, &gc->retention_rules[i]);
    return hash;
}

void gc_precondition_fill_request(const struct world *world, const struct world_registry *registry,
                                  struct gc_request *request)
{
    memcpy(request->registry, registry->settings.params.name, sizeof(request->registry));
    memcpy(request->bundle_digest,
           registry->bundle.digest[0] ? registry->bundle.digest
                                      : registry->status.local_config_digest,
           sizeof(request->bundle_digest));
    compute_node_list_digest(world, request->node_list_digest);
    request->retention_hash = hash_retention_settings(&registry->settings.gc);
}

static const struct registry_cache_entry *find_cached_config(const struct core *core,
                                                             const struct gc_request *request)
{
    const struct world_registry *registry = world_find_registry(&core->world, request->registry);

    if (!registry)
        return NULL;
    return registry_cache_find(&core->registry_cache, registry->settings.params.config_path);
}

void gc_precondition_fill_storage_hash(const struct core *core, struct gc_request *request)
{
    const struct registry_cache_entry *config = find_cached_config(core, request);

    if (config && strcmp(config->bundle_digest, request->bundle_digest) == 0)
        request->storage_hash = config->bundle_storage_hash;
}

/* A bundle that differs only in its users or its certificate, for example, does not affect a job. */
static bool uses_storage_of_job(const struct core *core, const char *bundle_digest,
                                const struct gc_request *request)
{
    const struct registry_cache_entry *config = find_cached_config(core, request);

    if (bundle_digest[0] == '\0')
        return false;
    if (strcmp(bundle_digest, request->bundle_digest) == 0)
        return true;
    return config && request->storage_hash != 0 &&
           request->storage_hash == config->bundle_storage_hash;
}

static int check_storage_is_not_healing(const struct world *world, struct err *err)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->healing_drive_count > 0)
            return err_set(err, EAGAIN, "the storage is healing, according to probe %s",
                           probe->params.name);
    }
    return 0;
}

static int check_storage_is_usable(const struct world *world, struct err *err)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);
        /*
         * A storage that only refuses writes may be full. That must not block garbage collection,
         * which frees space.
         */
        const bool may_storage_be_full = probe->params.type == PROBE_TYPE_FILE ||
                                         (probe->params.type == PROBE_TYPE_S3 &&
                                          probe->read_access == PROBE_STORAGE_ACCESS_WORKS);

        if (probe_params_is_storage_probe(&probe->params) && probe->health == PROBE_HEALTH_DOWN &&
            !may_storage_be_full &&
            !settings_is_auxiliary_storage_probe(world->settings, &probe->params))
            return err_set(err, EAGAIN, "storage probe %s is down: %s", probe->params.name,
                           probe->text);
    }
    return check_storage_is_not_healing(world, err);
}

int gc_precondition_check_start(const struct world *world, const struct world_registry *registry,
                                struct err *err)
{
    const struct probe_state *probe = world_storage_mount_find_probe(world, registry);
    size_t reachable_count = 0;

    if (probe && world_storage_mount_is_hung(probe))
        return err_set(err, EAGAIN, "storage probe %s is down: %s", probe->params.name,
                       probe->text);
    if (world->lacks_cluster_key)
        return err_set(err, ENOKEY, "cannot reach the other nodes without a cluster key");
    for (size_t i = 0; i < world->node_count; i++)
        reachable_count += world->nodes[i]->is_local || world->nodes[i]->is_reachable;
    if (world->node_count > 1 && 2 * reachable_count <= world->node_count)
        return err_set(err, EAGAIN,
                       "gc needs a majority of the nodes, but can reach only %zu of %zu",
                       reachable_count, world->node_count);
    return check_storage_is_usable(world, err);
}

int gc_precondition_check_schedule(const struct world *world, const struct world_registry *registry,
                                   struct monotime now, struct err *err)
{
    const struct settings_store *store = &registry->settings.store;
    const bool needs_all_replicas =
        store_kind_get(store->kind)->failed_writes_may_persist && !store->has_single_copy;
    const int r = gc_precondition_check_start(world, registry, err);

    if (r < 0 || !needs_all_replicas)
        return r;
    return gc_precondition_check_replicas(world, registry, now, err);
}

static bool has_recent_reply(const struct breaker_view_peer *peer, struct monotime now)
{
    return peer->last_reply_at.ns != 0 &&
           monotime_since(peer->last_reply_at, now) <= PEER_REPLY_AGE_MAX_NS;
}

/* One late reply makes a busy peer suspect. That peer still gets the deletions. */
static bool has_silent_peer(const struct breaker_view *breakers, struct monotime now)
{
    for (size_t i = 0; i < breakers->peer_count; i++) {
        const struct breaker_view_peer *peer = &breakers->peers[i];
        const bool is_only_slow =
            peer->verdict.state == BREAKER_CLOSED && has_recent_reply(peer, now);

        if (peer->verdict.is_suspect && !is_only_slow)
            return true;
    }
    return false;
}

static int check_storage_peers_answer(const struct world *world, struct monotime now,
                                      struct err *err)
{
    if (world->breakers.open_breaker_count > 0 ||
        (world->breakers.has_recent_peer_failure && has_silent_peer(&world->breakers, now)))
        return err_set(err, EAGAIN, "a storage node does not answer; see reghactl show breakers");
    for (size_t i = 0; i < world->breakers.peer_count; i++)
        if (world->breakers.peers[i].is_refusing_connections)
            return err_set(err, EAGAIN, "the storage is degraded: %s is down",
                           world->breakers.peers[i].label);
    return 0;
}

static const struct probe_state *find_garage_probe(const struct world *world,
                                                   const struct settings_store *store)
{
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->params.type == PROBE_TYPE_GARAGE &&
            strcmp(probe->params.url, store->health_url) == 0)
            return probe;
    }
    return NULL;
}

static bool is_storage_peer(const struct world *world, const struct world_node *node)
{
    for (size_t i = 0; i < world->breakers.peer_count; i++)
        if (strcmp(world->breakers.peers[i].node_name, node->settings.name) == 0)
            return true;
    return false;
}

/* Garage reports a server as online even if it cannot write or has not caught up. */
static int check_replicas_take_deletions(const struct world *world,
                                         const struct world_registry *registry, struct monotime now,
                                         struct err *err)
{
    const struct settings_store *store = &registry->settings.store;

    if (store->kind != STORE_KIND_GARAGE || !store->is_on_nodes)
        return 0;
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local ? world->replica.is_test_overdue : node->status.replica.is_test_overdue)
            return err_set(err, EAGAIN, "the storage disk of %s is untested", node->settings.name);
        if (store->managed_directory[0] != '\0' && !node->is_local && !node->settings.is_witness &&
            !garage_monitor_is_recent(node->status_received_at, now))
            return err_set(err, EAGAIN, "node %s does not report the state of its storage disk",
                           node->settings.name);
    }
    return world_redundancy_check_replicas(world, WORLD_REPLICA_NEEDS_METADATA, err);
}

int gc_precondition_check_replicas(const struct world *world, const struct world_registry *registry,
                                   struct monotime now, struct err *err)
{
    if (settings_cache_is_managed(&registry->settings.cache))
        registry = world->registries[0];
    const struct settings_store *store = &registry->settings.store;
    const struct probe_state *garage = find_garage_probe(world, store);

    if (garage)
        probe_set_run_probe_now(world->probes, garage->params.name, now);
    if (garage && garage->has_offline_storage_nodes)
        return err_set(err, EAGAIN, "%s", garage->text);
    /* A server that is being filled can list an object again that the others have deleted. */
    if (world->pending_store_work[0] != '\0')
        return err_set(err, EAGAIN, "the storage %s", world->pending_store_work);
    for (size_t i = 0; i < world->node_count && store->is_on_nodes; i++) {
        const struct world_node *node = world->nodes[i];

        /* The breaker watches a storage peer even while that node's regha is stopped. */
        if (!node->is_local && !node->settings.is_witness && !node->is_reachable &&
            !is_storage_peer(world, node))
            return err_set(err, EAGAIN, "node %s is unreachable", node->settings.name);
    }
    const int r = check_storage_peers_answer(world, now, err);
    return r < 0 ? r : check_replicas_take_deletions(world, registry, now, err);
}

static int check_all_nodes_are_storage_peers(const struct world *world, struct err *err)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!is_storage_peer(world, node) && !node->is_local && !node->settings.is_witness)
            return err_set(err, ENOTSUP,
                           "the storage on node %s is not monitored; add it to breaker.peers",
                           node->settings.name);
    }
    return 0;
}

int gc_precondition_check_storage_nodes(const struct world *world,
                                        const struct world_registry *registry, bool is_confirmed,
                                        struct monotime now, struct err *err)
{
    const struct settings_store *store = &registry->settings.store;
    const struct probe_state *garage = find_garage_probe(world, store);

    if (garage)
        probe_set_run_probe_now(world->probes, garage->params.name, now);
    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];

        if (peer->is_refusing_connections || peer->is_warming_up || !has_recent_reply(peer, now))
            return err_set(err, EAGAIN, "storage node %s is down or has only just returned",
                           peer->label);
    }
    if (garage && (garage->outcome != PROBE_OUTCOME_SUCCESS || garage->has_offline_storage_nodes))
        return err_set(err, EAGAIN, "Garage does not report all its nodes as online: %s",
                       garage->text);
    int r = check_storage_is_usable(world, err);
    if (r == 0)
        r = check_storage_peers_answer(world, now, err);
    if (r == 0)
        r = check_replicas_take_deletions(world, registry, now, err);
    if (r < 0 || garage || store->is_directory)
        return r;
    if (!store->is_on_nodes)
        return is_confirmed
                   ? 0
                   : err_set(
                         err, ENOTSUP,
                         "regha cannot see the nodes of this store; check that all are up, then add --confirm");
    if (store_kind_get(store->kind)->health_api == STORE_HEALTH_API_GARAGE)
        return err_set(err, ENOTSUP,
                       "no probe checks Garage's nodes; set store.health_url in regha.conf");
    return check_all_nodes_are_storage_peers(world, err);
}

/*
 * Returns the values read from the registry's configuration, such as its bucket and root directory;
 * NULL if they are unknown.
 */
static const struct registry_config_info *find_registry_info(const struct core *core,
                                                             const struct world_registry *registry)
{
    const struct registry_cache_entry *entry =
        registry_cache_find(&core->registry_cache, registry->settings.params.config_path);

    if (entry && entry->has_bundle_info)
        return &entry->bundle_info;
    return entry && entry->has_local_file_info ? &entry->local_file_info : NULL;
}

/* Compares two paths, ignoring slashes. */
static bool is_same_path(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "/");
        b += strspn(b, "/");
        if (*a != *b || *a == '\0')
            return *a == *b;
    }
}

static int check_no_other_cache_of_storage(const struct core *core,
                                           const struct world_registry *registry, struct err *err)
{
    const struct registry_config_info *own_config = find_registry_info(core, registry);

    for (size_t i = 0; i < core->world.registry_count; i++) {
        const struct world_registry *other_registry = core->world.registries[i];
        const struct registry_config_info *other_config = find_registry_info(core, other_registry);

        /*
         * Compare only the bucket and root directory, because different S3 endpoints may lead to
         * the same storage.
         */
        if (other_registry != registry &&
            (!other_config || other_config->has_inmemory_cache || other_config->has_redis_cache) &&
            (!own_config || !other_config ||
             (strcmp(own_config->bucket, other_config->bucket) == 0 &&
              is_same_path(own_config->root_directory, other_config->root_directory))))
            return err_set(
                err, ENOTSUP,
                "registry \"%s\" might use the same storage, and its cache would offer deleted blobs",
                other_registry->settings.params.name);
    }
    return 0;
}

/* All nodes that may serve must have mounted a directory safely. */
static int check_mounts(const struct world *world, const struct world_registry *registry,
                        struct err *err)
{
    struct nfs_policy_report reports[SETTINGS_NODES_MAX];
    const char *names[SETTINGS_NODES_MAX];
    size_t count = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        names[count] = node->settings.name;
        reports[count] = world_storage_mount_get_report(world, registry, node);
        /* An unreachable node is checked when it returns. */
        count += !node->settings.is_witness &&
                 (node->is_local || node->is_reachable || reports[count].is_checked);
    }
    const int i = nfs_policy_find_gc_blocker(reports, count);
    if (i < 0)
        return 0;
    if (reports[i].faults != 0)
        return err_set(err, ENOTSUP, "the NFS mount options of node %s are unsafe: %s", names[i],
                       nfs_format_remedy(reports[i].faults).text);
    return err_set(err, EAGAIN,
                   "the NFS mount options of node %s are unknown: upgrade regha there, or see "
                   "reghactl show probes on that node",
                   names[i]);
}

int gc_precondition_check(const struct core *core, const struct gc_request *request,
                          struct err *err)
{
    const struct world *world = &core->world;
    const struct world_registry *registry = world_find_registry(world, request->registry);
    struct gc_request local_request;

    if (!registry || !registry->has_launcher_status || !core->may_send_desired_state ||
        world->is_waiting_for_node_address || !registry->is_cache_use_known)
        return err_set(err, ENODATA, "the state of the registry is not known");
    gc_precondition_fill_request(world, registry, &local_request);
    if (strcmp(local_request.node_list_digest, request->node_list_digest) != 0)
        return err_set(err, EAGAIN, "the node list differs from that of the node that runs gc");
    if (request->retention_hash != 0 && request->retention_hash != local_request.retention_hash)
        return err_set(err, EAGAIN,
                       "gc.retention, gc.keep_file, gc.untagged, gc.grace or gc.keep_deleted "
                       "differs from that of the node that runs gc; see reghactl apply");
    if (!uses_storage_of_job(core, local_request.bundle_digest, request))
        return err_set(
            err, EAGAIN,
            "the configuration bundle differs from that of the node that runs gc; see reghactl "
            "show bundle");
    int r = check_no_other_cache_of_storage(core, registry, err);
    if (r == 0)
        r = check_mounts(world, registry, err);
    return r < 0 ? r : check_storage_is_not_healing(world, err);
}
