/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/net/tcp_probe.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/settings/garage_toml.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/setup/http.h"

#define STORE_GROUP_PATH "registries[0].store"

static const char *get_garage_path(const struct setup_options *options)
{
    return options->garage_config_path ? options->garage_config_path : GARAGE_TOML_PATH;
}

static int read_garage_config(const char *path, struct garage_toml *ret, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(path, GARAGE_TOML_BYTES_MAX, &file, err);

    if (r == 0)
        *ret = garage_toml_parse(file.bytes);
    return r;
}

static bool is_listening_on_loopback(uint16_t port)
{
    const struct address loopback = address_from_ipv4((struct in_addr){htonl(INADDR_LOOPBACK)});

    return port != 0 && tcp_probe_connect(&loopback, port) == TCP_PROBE_CONNECTED;
}

void setup_store_guess_url(struct setup_options *options)
{
    struct setup_answers *guess = &options->answers;
    struct garage_toml garage = {.s3_address = ""};
    struct err ignored_err;
    struct url url;

    if (url_parse(guess->minio_url, &url) != URL_OK || is_listening_on_loopback(url.port))
        return;
    (void)read_garage_config(get_garage_path(options), &garage, &ignored_err);
    uint16_t port = garage_toml_get_port(garage.s3_address);
    for (enum store_kind kind = 0; !is_listening_on_loopback(port); kind++) {
        if (kind == STORE_KIND_COUNT)
            return;
        port = store_kind_get(kind)->s3_port;
    }
    snprintf(guess->minio_url, sizeof(guess->minio_url), "http://127.0.0.1:%u", port);
}

static const struct settings_store *find_configured_store(const struct setup_machine *machine,
                                                          const struct setup_answers *answers)
{
    if (!setup_machine_is_configured(machine) ||
        machine->settings->registries[0].store.kind == STORE_KIND_AUTO ||
        strcmp(answers->minio_url, machine->configured_values.minio_url) != 0)
        return NULL;
    return &machine->settings->registries[0].store;
}

/* Copies the values of garage.toml that differ from the defaults in the table of store kinds. */
static void apply_garage_config(const struct garage_toml *garage, struct setup_answers *answers)
{
    const struct store_kind_info *kind = store_kind_get(STORE_KIND_GARAGE);
    const uint16_t public_port = garage_toml_get_port(garage->rpc_public_address);
    const uint16_t rpc_port =
        public_port != 0 ? public_port : garage_toml_get_port(garage->rpc_address);
    const uint16_t admin_port = garage_toml_get_port(garage->admin_address);
    const struct url_substring host = url_split(answers->minio_url).host;
    struct settings_store *store = &answers->store;

    store->is_consistent = true;
    store->has_single_copy = garage->replication_factor == 1;
    store->spare_node_count = garage_toml_count_spare_nodes(garage);
    if (rpc_port != 0 && rpc_port != kind->peer_ports[0])
        store->peer_ports[store->peer_port_count++] = rpc_port;
    if (admin_port != kind->health_port)
        snprintf(store->health_url, sizeof(store->health_url), "http://%.*s:%u", (int)host.length,
                 host.start, admin_port);
}

static int confirm_garage(const struct setup_machine *machine, struct setup_options *options,
                          struct err *err)
{
    const struct settings_store *configured = find_configured_store(machine, &options->answers);
    const char *path = get_garage_path(options);
    struct garage_toml garage;
    struct err cause;
    const int r = read_garage_config(path, &garage, &cause);

    /* The mode is already confirmed, and this node need not run Garage itself. */
    if (r == -ENOENT && !options->garage_config_path && configured && configured->is_consistent)
        return 0;
    if (r < 0)
        return err_set(err, -r,
                       "cannot confirm that Garage runs in consistent mode: %.80s %.60s; use "
                       "--garage-config FILE",
                       path, cause.text);
    if (!garage.is_consistent)
        return err_set(err, EINVAL,
                       "Garage can lose images unless consistency_mode is \"consistent\": change "
                       "%.80s on every node and restart Garage",
                       path);
    if (garage.replication_factor == 0)
        return err_set(err, EINVAL,
                       "%.80s is not a Garage configuration: it has no replication_factor", path);
    if (!configured && garage_toml_get_port(garage.admin_address) == 0)
        return err_set(err, EINVAL,
                       "regha needs Garage's health endpoint: add api_bind_addr = "
                       "\"127.0.0.1:3903\" to [admin] in %.80s and restart Garage",
                       path);
    if (garage.replication_factor > 1 && !(garage.has_metadata_fsync && garage.is_lmdb))
        fprintf(stderr,
                "Warning: after a power failure Garage can forget recent pushes and deletions.\n"
                "Use db_engine = \"lmdb\" and metadata_fsync = true in %s; see regha-install(7).\n",
                path);
    apply_garage_config(&garage, &options->answers);
    return 0;
}

/* Garage names its region in every error response. */
static void copy_region(const char *body, struct setup_answers *answers)
{
    const char *element = strstr(body, "<Region>");

    if (!element)
        return;
    const char *region = element + strlen("<Region>");
    const size_t length = strcspn(region, "<");
    char text[sizeof(answers->region)] = "";
    if (length > 0 && length < sizeof(text))
        memcpy(text, region, length);
    if (text[0] != '\0' && !setup_answers_validate_region(text))
        memcpy(answers->region, text, sizeof(text));
}

static bool is_s3_response(const char *body)
{
    return strstr(body, "<Error") || strstr(body, "<ListAllMyBucketsResult");
}

int setup_store_identify(const struct setup_machine *machine, struct setup_options *options,
                         struct err *err)
{
    struct setup_answers *answers = &options->answers;
    struct setup_http_response root, health;
    int r = setup_http_get_unsigned(answers, "", &root, err);

    if (r < 0)
        return r;
    answers->store = (struct settings_store){.kind = store_kind_recognize(root.server, root.body)};
    if (answers->store.kind == STORE_KIND_GARAGE) {
        if (machine->configured_values.region[0] == '\0' &&
            strcmp(answers->region, machine->guessed_values.region) == 0)
            copy_region(root.body, answers);
        return confirm_garage(machine, options, err);
    }
    if (store_kind_get(answers->store.kind)->health_api != STORE_HEALTH_API_MINIO)
        return 0;
    /* A proxy may hide MinIO's name, and MinIO's console has that name without being the API. */
    r = setup_http_get_unsigned(answers, "minio/health/live", &health, err);
    if (r < 0 || health.status == 200)
        return r;
    if (!is_s3_response(root.body))
        return err_set(err, EPROTO, "%s is not the port of an S3 API: it returned status %ld",
                       answers->minio_url, root.status);
    /* Ceph answers the first request without an error, and so without its request ID. */
    const enum store_kind kind = store_kind_recognize("", health.body);
    answers->store.kind = kind != STORE_KIND_AUTO ? kind : STORE_KIND_OTHER_S3;
    return 0;
}

static void format_group(const struct settings_store *store, struct strbuf *text)
{
    strbuf_format(text, "{ kind = \"%s\"; ", store_kind_names[store->kind]);
    if (store->is_consistent)
        strbuf_add(text, "consistent = true; ");
    if (store->has_single_copy)
        strbuf_add(text, "single_copy = true; ");
    if (store->kind != STORE_KIND_AMAZON_S3)
        strbuf_format(text, "spare_nodes = %d; ", store->spare_node_count);
    if (store->health_url[0] != '\0')
        strbuf_format(text, "health_url = \"%s\"; ", store->health_url);
    if (store->peer_port_count > 0)
        strbuf_format(text, "peer_ports = ( %u ); ", store->peer_ports[0]);
    strbuf_add(text, "}");
}

int setup_store_edit_config(char **text, const struct setup_machine *machine,
                            const struct setup_answers *answers, struct err *err)
{
    char buffer[2 * PROBE_URL_BYTES];
    struct strbuf group = strbuf_from_buffer(buffer, sizeof(buffer));

    if (find_configured_store(machine, answers))
        return 0;
    if (store_kind_get(answers->store.kind)->health_api != STORE_HEALTH_API_MINIO) {
        format_group(&answers->store, &group);
        return settings_edit_set(text, STORE_GROUP_PATH, buffer, err);
    }
    if (setup_machine_is_configured(machine) &&
        machine->settings->registries[0].store.kind != STORE_KIND_AUTO)
        return settings_edit_remove(text, STORE_GROUP_PATH, err);
    return 0;
}
