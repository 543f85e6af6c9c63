/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/tls/proxy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "base/net/http_client.h"
#include "base/net/url.h"
#include "base/os/file_save.h"
#include "base/os/privileges.h"
#include "base/strbuf.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/settings/name_lookup.h"
#include "supervisord/settings/proxy_gate.h"
#include "supervisord/settings/proxy_report.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/proxy/access.h"

#define RULES_HEADER      "Regha-Rules"
#define CHECK_TIMEOUT_S   10L
#define FILTER_TIMEOUT_NS (10 * NS_PER_S)
#define REQUIREMENTS_TEXT                                                                          \
    "the proxy needs TLS, roles and a shared configuration: run reghactl setup --recommended"

static int update_file(const struct admin_call *call, const char *path, const char *text,
                       struct err *err)
{
    const struct admin_file file = {.path = path, .data = text, .length = strlen(text)};
    struct file_replace_params params = {
        .path = path, .mode = 0640, .flags = FILE_REPLACE_SET_OWNER | FILE_REPLACE_IGNORE_UMASK};
    uid_t uid;
    int r = privileges_lookup_user(NODE_PROXY_USER, &uid, &params.group, err);

    if (r < 0 || admin_disk_has_file(&file))
        return r;
    r = file_save_bytes(&params, text, file.length, err);
    if (r == 0)
        fprintf(call->out, "%s\n", path);
    return r;
}

/* One file has the certificate and the key, so that nginx never reads half of a renewal. */
static int update_certificate(const struct admin_call *call, const struct admin_snapshot *files,
                              const struct registry_config_info *info, struct err *err)
{
    const struct admin_file *certificate = admin_snapshot_find(files, info->certificate_path);
    const struct admin_file *key = admin_snapshot_find(files, info->key_path);
    char *text;

    if (!certificate || !key)
        return err_set(err, EPERM, REQUIREMENTS_TEXT);
    if (asprintf(&text, "%s\n%s", certificate->data, key->data) < 0)
        return err_set(err, ENOMEM, "out of memory");
    const int r = update_file(call, ADMIN_PROXY_DIR "/tls.pem", text, err);
    explicit_bzero(text, strlen(text));
    free(text);
    return r;
}

const char *admin_proxy_get_registry_host(const struct registry_config_info *info)
{
    const bool is_wildcard = info->host[0] == '\0' || strcmp(info->host, "0.0.0.0") == 0 ||
                             strcmp(info->host, "::") == 0;

    return is_wildcard ? NODE_PROXY_ADDRESS : info->host;
}

static int update_upstreams(const struct admin_call *call, const struct registry_config_info *info,
                            struct err *err)
{
    const char *host = admin_proxy_get_registry_host(info);
    char text[1024];

    /*
     * Only reads share connections, because nginx cannot repeat another request if a stopping
     * registry has just closed the connection.
     */
    snprintf(text, sizeof(text),
             "upstream registry { server %s; }\n"
             "upstream registry_pool { server %s; keepalive 16; keepalive_timeout 2s; }\n"
             "upstream issuer { server 127.0.0.1:%u; }\n"
             "map $request_method $regha_upstream {\n"
             "    default registry; GET registry_pool; HEAD registry_pool;\n"
             "}\n",
             url_format_authority(host, info->port).text,
             url_format_authority(host, info->port).text, info->issuer_port);
    return update_file(call, ADMIN_PROXY_DIR "/upstreams.conf", text, err);
}

/* nginx does not start if it is to listen on IPv6 and the kernel lacks that. */
static bool needs_ipv6(const struct settings *settings)
{
    bool has_ipv6 = false;

    for (size_t i = 0; i < settings->router_count; i++)
        has_ipv6 |= router_family_count_addresses(&settings->routers[i].params, AF_INET6) > 0;
    for (size_t i = 0; i < settings->node_count; i++)
        has_ipv6 |= settings->nodes[i].address.family == AF_INET6;
    return has_ipv6;
}

static int update_server_block(const struct admin_call *call,
                               const struct admin_proxy_config *config, struct err *err)
{
    char buffer[256];
    struct strbuf text = strbuf_from_buffer(buffer, sizeof(buffer));

    strbuf_add(&text,
               needs_ipv6(config->state->settings) ? "listen [::]:443 ssl backlog=4096;\n" : "\n");
    if (config->state->settings->registries[0].allowed_networks.is_set)
        strbuf_add(&text, "if (!-f " PROXY_GATE_FILTERED_PATH ") { return 503; }\n");
    if (config->rules[0] != '\0')
        strbuf_format(&text, "set $regha_rules %08" PRIx32 ";\n", proxy_report_hash(config->rules));
    return update_file(call, ADMIN_PROXY_DIR "/ipv6.conf", buffer, err);
}

int admin_proxy_load_config(struct admin_proxy_config *config, struct err *err)
{
    config->rules = "";
    int r = admin_state_load(stderr, &config->state, err);
    /* The state does not keep the reason why it has no settings. */
    if (r == 0 && config->state->generation.serial > 0 && !config->state->settings)
        r = admin_stage_parse(admin_generation_get_active(&config->state->generation), stderr,
                              &config->state->settings, err);
    if (r < 0)
        return r;
    const struct settings *settings = config->state->settings;
    if (!settings || settings->registry_count == 0)
        return err_set(err, EPERM, REQUIREMENTS_TEXT);
    config->files = admin_generation_get_active(&config->state->generation);
    r = admin_stage_parse_registry(config->files, &settings->registries[0].params, &config->info,
                                   err);
    if (r < 0)
        return r;
    if (config->info.issuer_port == 0)
        return err_set(err, EPERM, REQUIREMENTS_TEXT);
    if (!settings->registries[0].has_proxy_rules)
        return 0;
    const struct admin_file *rules = admin_snapshot_find(config->files, ADMIN_PROXY_RULES);
    if (!rules)
        return err_set(err, ENOENT,
                       "proxy_rules is set, but " ADMIN_PROXY_RULES
                       " is not shared: run reghactl proxy rules --off");
    config->rules = rules->data;
    return 0;
}

void admin_proxy_free_config(struct admin_proxy_config *config)
{
    admin_state_free(&config->state);
}

static int write_files(const struct admin_call *call, const struct admin_proxy_config *config,
                       struct err *err)
{
    int r = update_certificate(call, config->files, &config->info, err);

    if (r == 0)
        r = update_upstreams(call, &config->info, err);
    if (r == 0)
        r = admin_proxy_access_record(config->rules, err);
    /* The rules precede their hash, so that nginx never reports rules that it lacks. */
    if (r == 0)
        r = update_file(call, ADMIN_PROXY_INSTALLED_RULES, config->rules, err);
    return r < 0 ? r : update_server_block(call, config, err);
}

int admin_proxy_install_files(const struct admin_call *call, struct admin_proxy_config *config,
                              struct err *err)
{
    /* The lock covers the load too, or an older configuration could overwrite a newer one. */
    CLEANUP(cleanup_close)
    const int lock_fd = open(ADMIN_PROXY_DIR "/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    if (lock_fd < 0 || flock(lock_fd, LOCK_EX) < 0)
        return err_set_from_errno(err, "cannot lock " ADMIN_PROXY_DIR);
    const int r = admin_proxy_load_config(config, err);
    config->is_loaded = r == 0;
    return r < 0 ? r : write_files(call, config, err);
}

/* After the timeout nginx starts, but refuses all requests, because setup may start reghad later. */
static void wait_for_filter(void)
{
    const struct monotime deadline = monotime_add(monotime_now(), FILTER_TIMEOUT_NS);

    while (access(PROXY_GATE_FILTERED_PATH, F_OK) < 0 &&
           !monotime_is_deadline_reached(deadline, monotime_now()))
        admin_daemon_pause();
}

int admin_proxy_run(struct admin_call *call, struct err *err)
{
    CLEANUP(admin_proxy_free_config) struct admin_proxy_config config = {.state = NULL};

    if (call->is_dry_run)
        return err_set(err, ADMIN_CALL_EUSAGE, "this command has no --dry-run");
    const int r = admin_proxy_install_files(call, &config, err);
    if (r == 0 && config.state->settings->registries[0].allowed_networks.is_set)
        wait_for_filter();
    return r;
}

/*
 * Returns the HTTP status, or 0 without a response. The request has no secret, and the certificate
 * need not contain the node's address, so it is not verified. It has no User-Agent, because existing
 * rules may depend on that.
 */
static long request_health(const struct address *address, uint32_t *ret_rules_hash)
{
    char host[ADDRESS_TEXT_BYTES], url[PROBE_URL_BYTES], hash[16];
    const struct http_client_request request = {.url = url,
                                                .headers = {"User-Agent:"},
                                                .verification = HTTP_CLIENT_VERIFY_NOTHING,
                                                .timeout_s = CHECK_TIMEOUT_S};
    CLEANUP(http_client_free_response) struct http_client_response response = {.body = NULL};
    struct err ignored_err;

    snprintf(url, sizeof(url), "https://%s%s",
             url_format_authority(address_format_host(address, host), NODE_PROXY_PORT).text,
             url_split(NODE_PROXY_HEALTH_URL).path_and_query);
    (void)http_client_send(&request, &response, &ignored_err);
    *ret_rules_hash = http_client_get_header(&response, RULES_HEADER, hash, sizeof(hash))
                          ? (uint32_t)strtoul(hash, NULL, 16)
                          : proxy_report_hash("");
    return response.status;
}

uint32_t admin_proxy_query_rules(void)
{
    struct address loopback;
    uint32_t hash;

    (void)address_parse("127.0.0.1", &loopback);
    const long status = request_health(&loopback, &hash);
    /* With 502, the request has passed the rules, and only the issuer is down. */
    return status == ISSUER_HEALTH_STATUS || status == 502 ? hash : 0;
}

static int check_node(const struct settings_node *node, struct err *err)
{
    uint32_t rules_hash;
    const long status = request_health(&node->address, &rules_hash);

    if (status == 0)
        return err_set(err, EPERM,
                       "node %s does not answer HTTPS on port %d: open that port, and run "
                       "systemctl enable --now regha-proxy there; --force overrides this",
                       node->name, NODE_PROXY_PORT);
    /* The cluster's rules may refuse this node, but their hash identifies regha-proxy. */
    if ((status == 401 || status == 403) && rules_hash != proxy_report_hash(""))
        return 0;
    if (status != ISSUER_HEALTH_STATUS)
        return err_set(err, EPERM,
                       "node %s answers with status %ld on port %d: check that regha-proxy has "
                       "that port and that regha-issuer runs; --force overrides this",
                       node->name, status, NODE_PROXY_PORT);
    return 0;
}

/* A reverse proxy forwards only the path of its own realm, so all logins would fail there. */
static int check_name(const struct admin_target *target, struct err *err)
{
    struct url realm;

    if (!target->info.is_behind_proxy || url_parse(target->info.token_realm, &realm) != URL_OK ||
        name_lookup_run(target->settings, realm.host) != NAME_LOOKUP_OTHER_HOST)
        return 0;
    return err_set(
        err, EPERM,
        "%s still leads to the reverse proxy: point that name at the VIP first; --force overrides this",
        realm.host);
}

int admin_proxy_check_nodes(const struct admin_target *target, struct err *err)
{
    const struct settings *settings = target->settings;

    if (target->change->call->is_forced)
        return 0;
    if (!target->change->is_shared || !target->info.has_roles || !target->info.uses_tls)
        return err_set(err, EPERM, REQUIREMENTS_TEXT);
    int r = check_name(target, err);
    for (size_t i = 0; r == 0 && i < settings->node_count; i++)
        if (!settings->nodes[i].is_witness)
            r = check_node(&settings->nodes[i], err);
    return r;
}
