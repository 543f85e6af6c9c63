/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/choices/store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/settings/check/garage.h"
#include "supervisord/settings/garage_server.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/minio_server.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/tools/admin/registry/program.h"
#include "supervisord/tools/setup/model/config.h"
#include "supervisord/tools/setup/system/http.h"

#define STORE_GROUP_PATH "registries[0].store"

static bool is_bound_to_loopback(const char *bind_address)
{
    return string_has_prefix(bind_address, "127.") || string_has_prefix(bind_address, "[::1]");
}

/*
 * Finds the host at which every node reaches a Garage that listens on `bind_address`, given the
 * host of the S3 endpoint. regha.conf is the same on all nodes, so one node's address is no use.
 */
static bool find_common_host(const char *bind_address, const char *s3_host, size_t node_count,
                             char ret_host[URL_HOST_BYTES])
{
    const struct url_substring host = url_split(bind_address).host;
    const bool is_local = registry_endpoint_is_loopback(s3_host);
    const bool is_any = strspn(host.start, "[0.:]") >= host.length;
    struct strbuf text = strbuf_from_buffer(ret_host, URL_HOST_BYTES);

    if (!is_any)
        strbuf_add_bytes(&text, host.start, host.length);
    else if (is_local)
        strbuf_add(&text, "127.0.0.1");
    else
        strbuf_format(&text, strchr(s3_host, ':') ? "[%s]" : "%s", s3_host);
    return !text.is_truncated && garage_toml_get_port(bind_address) != 0 &&
           (is_any ||
            (is_bound_to_loopback(bind_address) ? is_local : !is_local || node_count == 1));
}

int setup_store_guess_url(struct setup_choices *choices, struct err *err)
{
    struct setup_answers *guess = &choices->answers;
    struct garage_server garage;
    char host[URL_HOST_BYTES] = "127.0.0.1";
    struct url url;

    if (url_parse(guess->minio_url, &url) != URL_OK || setup_machine_is_listening(url.port))
        return 0;
    (void)garage_server_inspect(choices->garage_config_path, &garage);
    uint16_t port = garage_toml_get_port(garage.toml.s3_address);
    const bool is_running = garage.pid > 0 && garage.error.text[0] == '\0';
    if (is_running &&
        !find_common_host(garage.toml.s3_address, "127.0.0.1", guess->node_count, host))
        return err_set(err, EINVAL,
                       "each registry needs its node's Garage at one common address: set "
                       "api_bind_addr = \"0.0.0.0:3900\" under [s3_api] in %s and restart Garage",
                       garage.config_path);
    for (enum store_kind kind = 0; !is_running && !setup_machine_is_listening(port); kind++) {
        if (kind == STORE_KIND_COUNT)
            return 0;
        port = store_kind_get(kind)->s3_port;
    }
    snprintf(guess->minio_url, sizeof(guess->minio_url), "http://%s:%u", host, port);
    return 0;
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
static void apply_garage_config(const struct garage_toml *garage, struct settings_store *store)
{
    const uint16_t public_port = garage_toml_get_port(garage->rpc_public_address);
    const uint16_t rpc_port =
        public_port != 0 ? public_port : garage_toml_get_port(garage->rpc_address);

    store->is_consistent = true;
    store->has_single_copy = garage->replication_factor == 1;
    store->spare_node_count = garage_toml_count_spare_nodes(garage);
    if (rpc_port != 0 && rpc_port != store_kind_get(STORE_KIND_GARAGE)->peer_ports[0])
        store->peer_ports[store->peer_port_count++] = rpc_port;
}

/* Sets store.health_url, unless Garage's admin API is where regha.conf's default expects it. */
static int find_health_url(const struct garage_server *garage, const struct url *s3_url,
                           bool is_on_nodes, struct setup_answers *answers, struct err *err)
{
    const uint16_t port = garage_toml_get_port(garage->toml.admin_address);
    char host[URL_HOST_BYTES];

    if (!find_common_host(garage->toml.admin_address, is_on_nodes ? "127.0.0.1" : s3_url->host,
                          answers->node_count, host))
        return err_set(err, EINVAL,
                       "regha needs Garage's health endpoint at one address for all nodes: set "
                       "api_bind_addr = \"%s:3903\" under [admin] in %s and restart Garage",
                       is_on_nodes ? "127.0.0.1" : "0.0.0.0", garage->config_path);
    if (port != store_kind_get(STORE_KIND_GARAGE)->health_port ||
        strcmp(host, is_on_nodes ? "127.0.0.1" : s3_url->host) != 0)
        snprintf(answers->store.health_url, sizeof(answers->store.health_url), "http://%s:%u", host,
                 port);
    return 0;
}

/* A joining node's Garage may listen elsewhere than the cluster's regha.conf expects. */
static void warn_about_admin_address(const struct garage_server *garage,
                                     const struct settings_store *store, size_t node_count)
{
    struct url url = {.port = store_kind_get(STORE_KIND_GARAGE)->health_port};
    char host[URL_HOST_BYTES];

    (void)url_parse(store->health_url, &url);
    if (!find_common_host(garage->toml.admin_address, "127.0.0.1", node_count, host) ||
        garage_toml_get_port(garage->toml.admin_address) != url.port)
        fprintf(stderr,
                "Warning: regha cannot reach Garage's health endpoint; set api_bind_addr = "
                "\"127.0.0.1:%u\" under [admin] in %s, and restart Garage\n",
                url.port, garage->config_path);
}

static bool is_store_on_nodes(const struct setup_machine *machine,
                              const struct setup_answers *answers, const char *host)
{
    char address[ADDRESS_TEXT_BYTES];

    return registry_endpoint_is_loopback(host) ||
           (setup_machine_resolve(machine, host, address) &&
            (setup_answers_find_address(answers, address) ||
             strcmp(answers->virtual_address, address) == 0));
}

/* A refusal must not stop a registry that already uses the store. Health reports its faults. */
static bool is_store_in_use(const struct setup_machine *machine,
                            const struct setup_answers *answers)
{
    return machine->join || setup_machine_is_being_rebuilt(machine) ||
           (!machine->needs_new_registry_config &&
            !setup_machine_has_other_storage(machine, answers));
}

static int confirm_minio(const struct setup_machine *machine, const struct setup_answers *answers,
                         struct err *err)
{
    struct minio_server minio;
    struct url url;

    if (is_store_in_use(machine, answers) || url_parse(answers->minio_url, &url) != URL_OK ||
        !is_store_on_nodes(machine, answers, url.host))
        return 0;
    minio_server_inspect(&minio);
    if (!minio.lacks_dirsync)
        return 0;
    return err_set(err, EINVAL,
                   MINIO_SERVER_DIRSYNC_PROBLEM "; mount its drives with dirsync on every node");
}

static int confirm_garage(const struct setup_machine *machine, struct setup_choices *choices,
                          struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    const struct settings_store *configured = find_configured_store(machine, answers);
    struct check_garage_finding finding;
    struct garage_server garage;
    struct url url = {.host = ""};
    const int r = garage_server_inspect(choices->garage_config_path, &garage);

    (void)url_parse(answers->minio_url, &url);
    const bool is_on_nodes = is_store_on_nodes(machine, answers, url.host);
    /* If the mode is already confirmed, this node need not have the file. */
    if (r < 0 && (choices->garage_config_path || !configured || !configured->is_consistent))
        return err_set(err, -r,
                       "cannot confirm that Garage runs in consistent mode: %s %s; correct "
                       "it, or use --garage-config FILE",
                       garage.config_path, garage.error.text);
    if (r == 0 && !garage.toml.is_consistent)
        return err_set(err, EINVAL,
                       "Garage can lose images unless consistency_mode is \"consistent\": change "
                       "%s on every node and restart Garage",
                       garage.config_path);
    if (!is_store_in_use(machine, answers) &&
        check_garage_examine(CHECK_GARAGE_FLUSHING, &garage, answers->node_count, &finding))
        return err_set(err, EINVAL, "%s; %s", finding.problem, finding.remedy);
    if (r == 0 || is_on_nodes)
        garage_server_print_warnings(&garage, is_on_nodes ? answers->node_count : 1, "Warning",
                                     stderr);
    if (configured) {
        if (r == 0 && is_on_nodes)
            warn_about_admin_address(&garage, configured, answers->node_count);
        return 0;
    }
    apply_garage_config(&garage.toml, &answers->store);
    return find_health_url(&garage, &url, is_on_nodes, answers, err);
}

void setup_store_warn_about_configured_garage(const struct setup_machine *machine)
{
    const struct setup_answers *values = &machine->configured_values;
    const struct settings *settings = machine->settings;
    struct garage_server garage;
    struct url url;

    if (!setup_machine_is_configured(machine) ||
        settings->registries[0].store.kind != STORE_KIND_GARAGE ||
        settings_is_local_node_witness(settings) || url_parse(values->minio_url, &url) != URL_OK ||
        !is_store_on_nodes(machine, values, url.host))
        return;
    (void)garage_server_inspect(NULL, &garage);
    garage_server_print_warnings(&garage, values->node_count, "Warning", stderr);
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

/* Swift passes only signed requests to its S3 API. Setup may have yet to prompt for the keys. */
static int check_s3_api(const struct setup_answers *answers, const struct setup_http_response *root,
                        struct err *err)
{
    struct setup_http_response listing;

    if (is_s3_response(root->body))
        return 0;
    const int r = setup_http_list_with_unknown_key(answers, &listing, err);
    if (r < 0 || is_s3_response(listing.body))
        return r;
    return err_set(err, EPROTO, "%s is not the port of an S3 API: it returned status %ld",
                   answers->minio_url, root->status);
}

int setup_store_identify(const struct setup_machine *machine, struct setup_choices *choices,
                         struct err *err)
{
    struct setup_answers *answers = &choices->answers;
    struct setup_http_response root, health;
    int r = setup_http_get_unsigned(answers, "", &root, err);

    if (r < 0)
        return r;
    answers->store = (struct settings_store){.kind = store_kind_recognize(root.server, root.body)};
    if (answers->store.kind == STORE_KIND_GARAGE) {
        if (machine->configured_values.region[0] == '\0' &&
            strcmp(answers->region, machine->guessed_values.region) == 0)
            copy_region(root.body, answers);
        return confirm_garage(machine, choices, err);
    }
    if (store_kind_get(answers->store.kind)->health_api != STORE_HEALTH_API_MINIO)
        return 0;
    /* A proxy may hide MinIO's name, and MinIO's console has that name without being the API. */
    r = setup_http_get_unsigned(answers, "minio/health/live", &health, err);
    if (r < 0)
        return r;
    if (health.status == 200)
        return confirm_minio(machine, answers, err);
    r = check_s3_api(answers, &root, err);
    if (r < 0)
        return r;
    /* Ceph answers the first request without an error, and so without its request ID. */
    const enum store_kind kind = store_kind_recognize("", health.body);
    answers->store.kind = kind != STORE_KIND_AUTO ? kind : STORE_KIND_OTHER_S3;
    return 0;
}

static void format_group(const struct settings_store *store, int major_version, struct strbuf *text)
{
    strbuf_format(text, "{\n        kind = \"%s\";\n", store_kind_names[store->kind]);
    if (store->is_consistent)
        strbuf_add(text, "        consistent = true;\n");
    if (store->has_single_copy)
        strbuf_add(text, "        single_copy = true;\n");
    if (store->kind != STORE_KIND_AMAZON_S3)
        strbuf_format(text, "        spare_nodes = %d;\n", store->spare_node_count);
    if (store->health_url[0] != '\0')
        strbuf_format(text, "        health_url = \"%s\";\n", store->health_url);
    if (store->peer_port_count > 0)
        strbuf_format(text, "        peer_ports = ( %u );\n", store->peer_ports[0]);
    if (store->managed_directory[0] != '\0') {
        strbuf_format(text, "        managed_directory = \"%s\";\n", store->managed_directory);
        strbuf_format(text, "        download_mib = %d;\n",
                      admin_registry_program_get_download_mib(major_version));
    }
    strbuf_add(text, "    }");
}

int setup_store_edit_config(char **text, const struct setup_machine *machine,
                            const struct setup_answers *answers, struct err *err)
{
    char buffer[SETUP_CONFIG_TEXT_BYTES];
    struct strbuf group = strbuf_from_buffer(buffer, sizeof(buffer));

    if (find_configured_store(machine, answers))
        return 0;
    if (store_kind_get(answers->store.kind)->health_api != STORE_HEALTH_API_MINIO) {
        /* A new cluster's version is chosen later, which adapts the group. */
        const int major_version =
            setup_machine_is_configured(machine)
                ? admin_registry_program_get_version(&machine->settings->registries[0])
                : 2;

        format_group(&answers->store, major_version, &group);
        return settings_edit_set(text, STORE_GROUP_PATH, buffer, err);
    }
    if (setup_machine_is_configured(machine) &&
        machine->settings->registries[0].store.kind != STORE_KIND_AUTO)
        return settings_edit_remove(text, STORE_GROUP_PATH, err);
    return 0;
}

void setup_store_avoid_lost_vip(const struct setup_machine *machine, struct setup_answers *answers)
{
    const struct setup_answers *saved = &machine->configured_values;
    struct address host, vip;
    struct url url;

    if (!setup_machine_is_being_rebuilt(machine) || answers->minio_url[0] != '\0' ||
        answers->directory[0] != '\0' || url_parse(saved->minio_url, &url) != URL_OK ||
        address_parse(url.host, &host) < 0 || address_parse(saved->virtual_address, &vip) < 0 ||
        !address_is_same(&host, &vip))
        return;
    snprintf(answers->minio_url, sizeof(answers->minio_url), "%s://127.0.0.1:%u", url.scheme,
             url.port);
}
