/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/check/garage.h"

#include "base/macro.h"
#include "base/strbuf.h"

#define RECOMMENDED_COPIES 3U

static const char *const problems[CHECK_GARAGE_TOPIC_COUNT] = {
    [CHECK_GARAGE_CONSISTENCY] = "Garage can lose images, because it is not in consistent mode",
    [CHECK_GARAGE_FLUSHING] = "Garage can lose acknowledged pushes in a power failure",
    [CHECK_GARAGE_RECOVERY] = "Garage may not recover by itself from a power failure",
};

static void check_readable(const struct garage_server *server, struct strbuf *problem,
                           struct strbuf *remedy)
{
    const bool has_error = server->error.text[0] != '\0';

    if (!has_error && !server->needs_restart)
        return;
    strbuf_format(problem, "Garage's durability is unchecked: %s %s", server->config_path,
                  has_error ? server->error.text : "was changed after Garage started");
    if (server->pid == 0)
        strbuf_add(remedy, "start Garage; if it runs in a container, copy its configuration file "
                           "to " GARAGE_TOML_PATH);
    else
        strbuf_add(remedy, has_error ? "correct the file, and restart Garage" : "restart Garage");
}

static void check_copies(const struct garage_server *server, size_t node_count,
                         struct strbuf *problem, struct strbuf *remedy)
{
    const unsigned copies = server->toml.replication_factor;
    const size_t possible_copies = MIN(node_count, RECOMMENDED_COPIES);

    if (copies >= possible_copies)
        return;
    strbuf_format(problem, "%s has replication_factor = %u for %zu nodes, so losing one node %s",
                  server->config_path, copies, node_count,
                  copies == 1 ? "loses images" : "stops pushes");
    strbuf_format(remedy,
                  "Garage cannot change that setting, so move the images to a new Garage with "
                  "replication_factor = %zu; see regha-storage(7)",
                  possible_copies);
}

static void check_settings(enum check_garage_topic topic, const struct garage_server *server,
                           struct strbuf *problem, struct strbuf *remedy)
{
    const struct garage_toml *toml = &server->toml;
    const struct {
        enum check_garage_topic topic;
        bool is_set;
        const char *setting;
    } rules[] = {
        {CHECK_GARAGE_CONSISTENCY, toml->is_consistent, "consistency_mode = \"consistent\""},
        {CHECK_GARAGE_FLUSHING, toml->has_data_fsync, "data_fsync = true"},
        {CHECK_GARAGE_FLUSHING, toml->has_metadata_fsync, "metadata_fsync = true"},
        /* Even with metadata_fsync, SQLite flushes only at a checkpoint. */
        {CHECK_GARAGE_FLUSHING, toml->is_lmdb, "db_engine = \"lmdb\" (after garage convert-db)"},
        {CHECK_GARAGE_RECOVERY, toml->has_snapshots, "metadata_auto_snapshot_interval = \"6h\""},
        {CHECK_GARAGE_RECOVERY, toml->has_peer_discovery || toml->replication_factor == 1,
         "bootstrap_peers = [each node's \"garage node id\"]"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
        if (rules[i].topic == topic && !rules[i].is_set)
            strbuf_add_strings(remedy, remedy->length == 0 ? "set " : " and ", rules[i].setting,
                               NULL);
    if (remedy->length == 0)
        return;
    strbuf_add(problem, problems[topic]);
    strbuf_format(remedy,
                  " at the top of %s, and restart Garage; see \"Make Garage durable\" in "
                  "regha-storage(7)",
                  server->config_path);
}

bool check_garage_examine(enum check_garage_topic topic, const struct garage_server *server,
                          size_t node_count, struct check_garage_finding *ret_finding)
{
    struct strbuf problem = strbuf_from_buffer(ret_finding->problem, sizeof(ret_finding->problem));
    struct strbuf remedy = strbuf_from_buffer(ret_finding->remedy, sizeof(ret_finding->remedy));

    if (topic == CHECK_GARAGE_READABLE)
        check_readable(server, &problem, &remedy);
    else if (server->error.text[0] != '\0')
        return false;
    else if (topic == CHECK_GARAGE_COPIES)
        check_copies(server, node_count, &problem, &remedy);
    else
        check_settings(topic, server, &problem, &remedy);
    return problem.length > 0;
}
