/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/upstream.h"

#include <errno.h>
#include <json-c/json.h>
#include <unistd.h>

#include "base/bundle.h"
#include "base/ipc/sealed_memfd.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_env_override.h"
#include "supervisord/distribution/registry_schema.h"
#include "supervisord/settings/registry_cache.h"

/* Returns NULL if the variable is unset or empty. */
static const char *find_variable(const struct bundle *bundle, const char *name)
{
    for (size_t i = 0; i < bundle->count; i++) {
        const struct bundle_item *item = &bundle->items[i];

        if (item->kind == BUNDLE_ITEM_ENV_VARIABLE && strcmp(item->name, name) == 0)
            return item->data_bytes > 0 ? item->data : NULL;
    }
    return NULL;
}

/* Returns the file that a variable names, or NULL if the bundle lacks it. */
static const struct bundle_item *find_file(const struct bundle *bundle, const char *variable)
{
    const char *path = find_variable(bundle, variable);
    const size_t index = path ? bundle_find_file(bundle, path) : 0;

    return index != 0 ? &bundle->items[index] : NULL;
}

static const char *find_text(const struct yaml_tree_node *map, const char *key)
{
    const struct yaml_tree_node *node = yaml_tree_find(map, key);

    return yaml_tree_is_null(node) || node->text[0] == '\0' ? NULL : node->text;
}

/* Go ignores the case of JSON keys. */
static const char *find_member(struct json_object *object, const char *name)
{
    const char *text = NULL;
    struct json_object_iter member;

    json_object_object_foreachC(object, member)
    {
        if (strcasecmp(member.key, name) == 0 && json_object_get_string_len(member.val) > 0)
            text = json_object_get_string(member.val);
    }
    return text;
}

static int read_login(struct bundle_upstream *upstream, const struct bundle_item *file,
                      struct err *err)
{
    struct probe_check_params *params = &upstream->params;

    if (string_bom_bytes(file->data) > 0)
        return err_set(err, EBADMSG, "%s begins with a byte order mark", file->name);
    struct json_tokener *tokener = json_tokener_new();
    if (!tokener)
        return err_set(err, ENOMEM, "out of memory");
    json_tokener_set_flags(tokener, JSON_TOKENER_STRICT | JSON_TOKENER_ALLOW_TRAILING_CHARS);
    upstream->login = json_tokener_parse_ex(tokener, file->data, (int)file->data_bytes);
    json_tokener_free(tokener);
    if (!json_object_is_type(upstream->login, json_type_object))
        return err_set(err, EBADMSG, "%s is not a valid JSON object", file->name);
    params->user = find_member(upstream->login, "Username");
    params->password = find_member(upstream->login, "Secret");
    if ((params->user == NULL) != (params->password == NULL))
        return err_set(err, EBADMSG, "%s needs both \"Username\" and \"Secret\"", file->name);
    return 0;
}

/* The login of another credential helper is unknown. */
static int find_login(struct bundle_upstream *upstream, const struct bundle *bundle,
                      const struct yaml_tree_node *proxy, struct err *err)
{
    const char *helper = find_text(yaml_tree_find(proxy, "exec"), "command");
    const struct bundle_item *file = find_file(bundle, REGISTRY_UPSTREAM_LOGIN_VARIABLE);

    if (helper && strcmp(basename(helper), REGISTRY_UPSTREAM_LOGIN_HELPER) != 0)
        return 0;
    if (helper && find_variable(bundle, REGISTRY_UPSTREAM_LOGIN_VARIABLE)) {
        const int r = file ? read_login(upstream, file, err) : 0;

        if (r < 0 || !file)
            return r;
    } else if (!helper) {
        upstream->params.user = find_text(proxy, "username");
        upstream->params.password = find_text(proxy, "password");
    }
    const char *url = find_text(proxy, "remoteurl");
    upstream->is_anonymous = !upstream->params.user && url && !strchr(url, '@');
    return 0;
}

/* Unlike the proxy in struct registry_upstream, this URL may have a password. */
static const char *find_http_proxy(const struct bundle *bundle, bool uses_tls)
{
    const char *url = find_variable(bundle, uses_tls ? "HTTPS_PROXY" : "HTTP_PROXY");

    return url ? url : find_variable(bundle, uses_tls ? "https_proxy" : "http_proxy");
}

static int list_token_servers(struct bundle_upstream *upstream, const struct yaml_tree_node *proxy,
                              struct err *err)
{
    const struct yaml_tree_node *realms = yaml_tree_find(proxy, "trustedrealms");
    struct strbuf list =
        strbuf_from_buffer(upstream->token_servers, sizeof(upstream->token_servers));

    if (strcmp(upstream->params.url, BUNDLE_UPSTREAM_DOCKER_HUB) == 0)
        strbuf_add(&list, BUNDLE_UPSTREAM_DOCKER_HUB_TOKENS);
    for (const struct yaml_tree_item *item = realms ? realms->first_item : NULL; item;
         item = item->next)
        if (!strchr(item->value->text, ' '))
            strbuf_add_item(&list, " ", "%s", item->value->text);
    upstream->params.token_server = upstream->token_servers;
    return list.is_truncated ? err_set(err, E2BIG, "proxy.trustedrealms is too long to check") : 0;
}

/* Only the registry's user can read the installed file. */
static int provide_ca(struct bundle_upstream *upstream, const struct bundle *bundle,
                      struct err *err)
{
    const struct bundle_item *file = find_file(bundle, "SSL_CERT_FILE");

    upstream->params.ca_file = file ? upstream->ca_path : find_variable(bundle, "SSL_CERT_FILE");
    if (!file)
        return 0;
    upstream->ca_fd = sealed_memfd_new(file->data, file->data_bytes);
    if (upstream->ca_fd < 0)
        return err_set(err, -upstream->ca_fd, "cannot copy %s", file->name);
    snprintf(upstream->ca_path, sizeof(upstream->ca_path), "/proc/self/fd/%d", upstream->ca_fd);
    return 0;
}

int bundle_upstream_load(struct bundle_upstream *upstream, const void *bytes, size_t length_bytes,
                         struct err *err)
{
    struct probe_check_params *params = &upstream->params;
    struct registry_config_source source = {.yaml = NULL};
    const struct yaml_tree_node *root = NULL;
    struct bundle bundle;

    if (bundle_decode(bytes, length_bytes, &bundle) < 0)
        return err_set(err, EPROTO, "the cache's bundle is invalid");
    upstream->arena = arena_new();
    if (!upstream->arena || !registry_cache_fill_source(&bundle, upstream->arena, &source))
        return err_set(err, ENOMEM, "out of memory");
    const struct bundle_item *config = bundle_get_config_file(&bundle);
    int r = yaml_tree_parse(config->data, config->data_bytes, upstream->arena, &root, err);
    if (r == 0)
        r = registry_env_override_apply(&root, source.environment, REGISTRY_ANY, upstream->arena,
                                        err);
    if (r < 0)
        return r;

    const struct yaml_tree_node *proxy = yaml_tree_find(root, "proxy");
    const struct registry_upstream route = registry_upstream_extract(proxy, source.environment);
    const bool uses_tls = string_has_prefix(route.origin, "https:");
    if (strbuf_format_exact(params->url, sizeof(params->url), "%s", route.origin) < 0)
        return err_set(err, ENAMETOOLONG, "the upstream's URL is too long");
    if (route.proxy_host[0] != '\0')
        params->http_proxy = find_http_proxy(&bundle, uses_tls);
    r = list_token_servers(upstream, proxy, err);
    if (r == 0)
        r = find_login(upstream, &bundle, proxy, err);
    if (uses_tls)
        return r < 0 ? r : provide_ca(upstream, &bundle, err);
    params->user = params->password = NULL;
    return 0;
}

void bundle_upstream_fini(struct bundle_upstream *upstream)
{
    if (upstream->ca_path[0] != '\0')
        close(upstream->ca_fd);
    json_object_put(upstream->login);
    arena_free(upstream->arena);
    *upstream = (struct bundle_upstream){.arena = NULL};
}

int bundle_upstream_evaluate(const struct bundle_upstream *upstream,
                             const struct probe_check_result *result, struct err *err)
{
    const enum probe_check_step step = probe_check_result_find_pull_step(result);
    const enum probe_check_cause cause = result->steps[step].cause;
    const bool has_response =
        cause != PROBE_CHECK_CAUSE_UNREACHABLE && cause != PROBE_CHECK_CAUSE_TIMEOUT;

    if (step == PROBE_CHECK_LOGIN && upstream->is_anonymous && result->realm[0] == '\0')
        return err_set(err, ENOKEY,
                       "login: the upstream requires a password, and the cache has none");
    /* A token server may refuse an anonymous request that names no repository. */
    if (step > PROBE_CHECK_LOGIN ||
        (step == PROBE_CHECK_LOGIN && !upstream->params.user && has_response))
        return 0;
    if (step == PROBE_CHECK_LOGIN &&
        (cause == PROBE_CHECK_CAUSE_REJECTED || cause == PROBE_CHECK_CAUSE_DENIED))
        return err_set(err, EACCES, "the upstream rejects the user or the password");
    return err_set(err, step <= PROBE_CHECK_CONNECTION ? EHOSTUNREACH : EIO, "%s: %s",
                   probe_check_result_step_name(step), result->steps[step].text);
}
