/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <json.h>

#include "base/digest.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/tools/admin/garage/version.h"

/* Lines of a sync worker's status, from the patch "sync-report". */
#define SYNC_ID_PREFIX     "Full sync: "
#define UNDELIVERED_PREFIX "Not delivered to "

struct json_object *admin_reader_get(struct json_object *object, const char *key)
{
    struct json_object *member = NULL;

    (void)json_object_object_get_ex(object, key, &member);
    return member;
}

const char *admin_reader_get_text(struct json_object *object, const char *key)
{
    struct json_object *member = admin_reader_get(object, key);

    return json_object_is_type(member, json_type_string) ? json_object_get_string(member) : "";
}

uint64_t admin_reader_get_number(struct json_object *object, const char *key)
{
    const int64_t number = json_object_get_int64(admin_reader_get(object, key));

    return number > 0 ? (uint64_t)number : 0;
}

size_t admin_reader_count(struct json_object *array)
{
    return json_object_is_type(array, json_type_array) ? json_object_array_length(array) : 0;
}

/* Names reach messages and garage.toml. */
static bool copy_name(const char *text, char name[ADMIN_LAYOUT_NAME_BYTES])
{
    for (const char *c = text; *c != '\0'; c++)
        if (!ascii_is_alnum_or(*c, "._-:"))
            return false;
    return strbuf_format_exact(name, ADMIN_LAYOUT_NAME_BYTES, "%s", text) >= 0;
}

static bool read_role(const char *id, struct json_object *role, struct admin_layout_role *ret_role)
{
    if (!digest_is_valid(id))
        return false;
    memcpy(ret_role->id, id, sizeof(ret_role->id));
    ret_role->capacity_bytes = admin_reader_get_number(role, "capacity");
    return copy_name(admin_reader_get_text(role, "zone"), ret_role->node);
}

bool admin_reader_read_record(const char *text, struct admin_layout_record *ret_record)
{
    struct json_object *record = text ? json_tokener_parse(text) : NULL;
    struct json_object *roles = admin_reader_get(record, "roles");

    *ret_record = (struct admin_layout_record){
        .version = admin_reader_get_number(record, "version"),
        .is_pending = json_object_get_boolean(admin_reader_get(record, "pending")),
        .needs_bucket = json_object_get_boolean(admin_reader_get(record, "needs_bucket")),
        .is_removal = json_object_get_boolean(admin_reader_get(record, "removal")),
        .is_recovery = json_object_get_boolean(admin_reader_get(record, "recovery")),
        .role_count = admin_reader_count(roles)};
    bool is_valid = roles && ret_record->role_count <= ADMIN_LAYOUT_ROLES_MAX &&
                    copy_name(admin_reader_get_text(record, "claimant"), ret_record->claimant);
    for (size_t i = 0; is_valid && i < ret_record->role_count; i++) {
        struct json_object *role = json_object_array_get_idx(roles, i);

        is_valid = read_role(admin_reader_get_text(role, "id"), role, &ret_record->roles[i]);
    }
    json_object_put(record);
    return is_valid;
}

char *admin_reader_format_record(const struct admin_layout_record *record)
{
    char *text = NULL;
    size_t length;
    FILE *out = open_memstream(&text, &length);

    if (!out)
        return NULL;
    /* copy_name() and the rules for node names admit no character that JSON escapes. */
    fprintf(out,
            "{\"version\": %llu, \"pending\": %s, \"needs_bucket\": %s, \"removal\": %s, "
            "\"recovery\": %s, \"claimant\": \"%s\", \"roles\": [",
            (unsigned long long)record->version, record->is_pending ? "true" : "false",
            record->needs_bucket ? "true" : "false", record->is_removal ? "true" : "false",
            record->is_recovery ? "true" : "false", record->claimant);
    for (size_t i = 0; i < record->role_count; i++)
        fprintf(out, "%s\n  {\"zone\": \"%s\", \"id\": \"%s\", \"capacity\": %llu}",
                i > 0 ? "," : "", record->roles[i].node, record->roles[i].id,
                (unsigned long long)record->roles[i].capacity_bytes);
    fputs("\n]}\n", out);
    if (fclose(out) == 0)
        return text;
    free(text);
    return NULL;
}

/* `address` is "HOST:PORT" or "[HOST]:PORT", and a dual-stack socket reports IPv4 as "::ffff:HOST". */
static bool read_host(const char *address, char host[ADMIN_LAYOUT_NAME_BYTES])
{
    const char *port = strrchr(address, ':');
    const bool has_brackets = address[0] == '[';
    const char *start = address + has_brackets;
    char text[ADMIN_LAYOUT_NAME_BYTES] = "";

    if (string_has_prefix(start, "::ffff:") && strchr(start, '.'))
        start += strlen("::ffff:");
    if (port && port - has_brackets > start &&
        strbuf_format_exact(text, sizeof(text), "%.*s", (int)(port - has_brackets - start), start) <
            0)
        return false;
    return copy_name(text, host);
}

bool admin_reader_read_status(struct json_object *answer, struct admin_layout_status *status)
{
    struct json_object *nodes = admin_reader_get(answer, "nodes");
    const size_t count = admin_reader_count(nodes);

    status->version = admin_reader_get_number(answer, "layoutVersion");
    status->server_count = 0;
    for (size_t i = 0; i < count && count <= ADMIN_LAYOUT_SERVERS_MAX; i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        struct json_object *disk = admin_reader_get(node, "dataPartition");
        struct admin_layout_server *server = &status->servers[status->server_count++];

        *server = (struct admin_layout_server){
            .is_up = json_object_get_boolean(admin_reader_get(node, "isUp")),
            .is_draining = json_object_get_boolean(admin_reader_get(node, "draining")),
            .total_bytes = admin_reader_get_number(disk, "total"),
            .available_bytes = admin_reader_get_number(disk, "available")};
        if (!read_role(admin_reader_get_text(node, "id"), admin_reader_get(node, "role"),
                       &server->role) ||
            !read_host(admin_reader_get_text(node, "addr"), server->host))
            return false;
        /* A gateway that the operator has added stores nothing, and is left as it is. */
        if (server->role.capacity_bytes == 0)
            server->role.node[0] = '\0';
    }
    return status->server_count > 0;
}

/* Only the tables "object", "version" and "block_ref" describe images. */
static bool is_table_worker(const char *name, const char *job)
{
    return (string_has_prefix(name, "object ") || string_has_prefix(name, "version ") ||
            string_has_prefix(name, "block_ref ")) &&
           strcmp(name + strcspn(name, " ") + 1, job) == 0;
}

/*
 * A worker moves a failed partition to the end of its queue, so this count means that all have failed.
 * A full queue may have inherited the count. Only an offload reports a quorum without sets.
 */
static void read_busy_sync_worker(struct json_object *worker, struct admin_workers_sync *sync)
{
    const uint64_t partition_count = 256;
    const uint64_t queue_length = admin_reader_get_number(worker, "queueLength");
    const char *error = admin_reader_get_text(admin_reader_get(worker, "lastError"), "message");
    const uint64_t error_count = admin_reader_get_number(worker, "consecutiveErrors");

    if (error_count > 0 && !strstr(error, "(sets=None)"))
        sync->has_other_failure = true;
    else if (queue_length > 0 && queue_length < partition_count && error_count >= queue_length)
        sync->stuck_count = MAX(sync->stuck_count, queue_length);
    else
        sync->has_other_work = true;
}

static void read_delivery_line(const char *line, const char *receiver_id,
                               struct admin_workers_delivery *delivery)
{
    if (string_has_prefix(line, SYNC_ID_PREFIX)) {
        const uint64_t id = strtoull(line + strlen(SYNC_ID_PREFIX), NULL, 10);

        delivery->oldest_sync_id = delivery->is_reported ? MIN(delivery->oldest_sync_id, id) : id;
        delivery->newest_sync_id = MAX(delivery->newest_sync_id, id);
        delivery->is_reported = true;
    } else if (string_has_prefix(line, UNDELIVERED_PREFIX)) {
        const char *id = line + strlen(UNDELIVERED_PREFIX);

        /* Garage's own commands abbreviate an ID in this way. */
        if (!receiver_id || string_has_prefix(id, receiver_id))
            strbuf_format_message(delivery->failure, sizeof(delivery->failure), "server %.16s%s",
                                  id, id + strcspn(id, ":"));
    }
}

static void read_delivery(struct json_object *lines, const char *receiver_id,
                          struct admin_workers_delivery *delivery)
{
    for (size_t i = 0; i < admin_reader_count(lines); i++) {
        struct json_object *line = json_object_array_get_idx(lines, i);

        if (json_object_is_type(line, json_type_string))
            read_delivery_line(json_object_get_string(line), receiver_id, delivery);
    }
}

bool admin_reader_read_workers(struct json_object *list, const char *receiver_id,
                               struct admin_workers *ret_workers)
{
    bool has_sync_worker = false, has_resync_worker = false;

    *ret_workers = (struct admin_workers){.is_fetching = false};
    for (size_t i = 0; i < admin_reader_count(list); i++) {
        struct json_object *worker = json_object_array_get_idx(list, i);
        const char *name = admin_reader_get_text(worker, "name");
        const char *state = admin_reader_get_text(worker, "state");
        const uint64_t id = admin_reader_get_number(worker, "id");
        const uint64_t queue_length = admin_reader_get_number(worker, "queueLength");
        const uint64_t error_count = admin_reader_get_number(worker, "persistentErrors");

        if (strcmp(name + strcspn(name, " "), " sync") == 0 && strcmp(state, "idle") != 0)
            read_busy_sync_worker(worker, &ret_workers->sync);
        if (is_table_worker(name, "Merkle")) {
            ret_workers->is_hashing |= queue_length > 0;
            ret_workers->has_hashing_failed |=
                admin_reader_get_number(worker, "consecutiveErrors") > 0;
        } else if (is_table_worker(name, "sync")) {
            has_sync_worker = true;
            ret_workers->is_syncing |= strcmp(state, "idle") != 0;
            read_delivery(admin_reader_get(worker, "freeform"), receiver_id,
                          &ret_workers->delivery);
        } else if (strcmp(name, "Block repair worker") == 0) {
            ret_workers->is_scanning |= strcmp(state, "done") != 0;
            ret_workers->last_scan_id = MAX(ret_workers->last_scan_id, id);
        } else if (string_has_prefix(name, "Block resync worker")) {
            has_resync_worker = true;
            ret_workers->is_fetching |= strcmp(state, "idle") != 0;
            ret_workers->queue_length = MAX(ret_workers->queue_length, queue_length);
            ret_workers->error_count = MAX(ret_workers->error_count, error_count);
        } else if (string_has_prefix(name, "Block resync queue")) {
            ret_workers->keeps_delays = true;
            /* It is busy while it writes a batch, which can take long on a slow disk. */
            ret_workers->is_queueing |= strcmp(state, "idle") != 0;
        }
    }
    return has_sync_worker && has_resync_worker;
}

bool admin_reader_has_complete_version(struct json_object *answer, const char *version_id)
{
    struct json_object *versions = admin_reader_get(answer, "versions");

    for (size_t i = 0; i < admin_reader_count(versions); i++) {
        struct json_object *version = json_object_array_get_idx(versions, i);

        if (strcmp(admin_reader_get_text(version, "uuid"), version_id) == 0)
            return !json_object_get_boolean(admin_reader_get(version, "uploading")) &&
                   !json_object_get_boolean(admin_reader_get(version, "aborted"));
    }
    return false;
}

uint32_t admin_reader_get_metric(const char *text, const char *name, const char *label)
{
    for (; text && *text != '\0'; text += strcspn(text, "\n"), text += *text == '\n') {
        /* Depending on its version, the exporter adds a prefix, "_total" or labels. */
        const char *line = string_has_prefix(text, "garage_") ? text + strlen("garage_") : text;
        const char *value = memrchr(line, ' ', strcspn(line, "\n"));

        if (value && string_has_prefix(line, name) &&
            memmem(line, (size_t)(value - line), label, strlen(label))) {
            const unsigned long long number = strtoull(value, NULL, 10);

            return (uint32_t)MIN(number, UINT32_MAX);
        }
    }
    return 0;
}

bool admin_reader_may_have_stuck_server(struct json_object *status)
{
    struct json_object *servers = admin_reader_get(status, "nodes");

    for (size_t i = 0; i < admin_reader_count(servers); i++) {
        struct json_object *server = json_object_array_get_idx(servers, i);

        if (json_object_get_boolean(admin_reader_get(server, "isUp")) &&
            !admin_version_names_patched_build(admin_reader_get_text(server, "garageVersion")))
            return true;
    }
    return false;
}
