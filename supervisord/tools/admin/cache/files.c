/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/cache/files.h"

#include <errno.h>
#include <json-c/json.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/distribution/registry_version.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/settings/syntax/edit.h"
#include "supervisord/settings/syntax/value_origin.h"
#include "supervisord/tools/admin/config/networks.h"

static const char config_template[] =
    "# A pull-through cache; see MIRROR in regha-install(7).\n"
    "version: 0.1\n"
    "log:\n"
    "  level: warn\n"
    "  accesslog:\n"
    "    disabled: true\n"
    "storage:\n"
    "  redirect:\n"
    "    disable: true\n"
    "  maintenance:\n"
    "    uploadpurging: {enabled: true, age: 2h, interval: 1h, dryrun: false}\n"
    "http:\n"
    "  draintimeout: 1h\n"
    "  http2:\n"
    "    disabled: true\n"
    "proxy:\n"
    "  ttl: 0s # regha removes the images, because nodes cannot share this expiry\n"
    "  cachewritetimeout: 1h # longest time to fetch one layer\n";

/* Edits regha.conf. After the first error, further edits do nothing. */
struct writer {
    const struct admin_target *first;
    const struct admin_cache_request *request;
    char *text;
    int result;
    struct err *err;
};

typedef int edit_function(char **text, const char *path, const char *value, struct err *err);

static void edit(struct writer *writer, edit_function *function, const char *key, const char *value)
{
    char path[64];

    snprintf(path, sizeof(path), "registries[%zu].%s", writer->first->settings->registry_count,
             key);
    if (writer->result >= 0)
        writer->result = function(&writer->text, path, value, writer->err);
}

static void append_string(struct writer *writer, const char *key, const char *prefix,
                          const char *value)
{
    char quoted[PATH_MAX];

    if (value[0] == '\0' || writer->result < 0)
        return;
    if (strpbrk(value, "\"\\") ||
        strbuf_format_exact(quoted, sizeof(quoted), "\"%s%s\"", prefix, value) < 0)
        writer->result =
            err_set(writer->err, EINVAL,
                    "a value of the cache's %s is too long, or has a quote or a backslash", key);
    else
        edit(writer, settings_edit_append, key, quoted);
}

static void put_file(struct writer *writer, const char *suffix, const char *text,
                     char ret_path[PATH_MAX])
{
    struct admin_change *change = writer->first->change;
    char name[64];

    snprintf(name, sizeof(name), "%s-%s", writer->request->name, suffix);
    admin_target_format_path(writer->first, name, ret_path);
    if (writer->result < 0)
        return;
    writer->result =
        admin_change_get(change, ret_path)
            ? err_set(writer->err, EEXIST, "%s exists; choose another name", ret_path)
            : admin_change_put(change, ret_path, text, ADMIN_ACCESS_REGISTRY, writer->err);
}

static int format_config(const struct writer *writer, const struct admin_cache_place *place,
                         char **yaml)
{
    const struct admin_target *first = writer->first;
    const struct admin_cache_request *request = writer->request;
    char helper[PATH_MAX] = "", address[16], realms[sizeof(request->token_server) + 4];
    int r = process_find_program("", REGISTRY_UPSTREAM_LOGIN_HELPER, helper, writer->err);

    snprintf(address, sizeof(address), ":%u", request->port);
    snprintf(realms, sizeof(realms), "['%s']", request->token_server);
    const struct {
        const char *path, *value;
    } keys[] = {
        {"http.addr", address},
        {"http.tls.certificate", first->info.certificate_path},
        {"http.tls.key", first->info.key_path},
        {"proxy.remoteurl", request->upstream},
        {"proxy.exec.command", helper},
    };
    for (size_t i = 0; r >= 0 && i < ARRAY_SIZE(keys); i++)
        if (keys[i].value[0] != '\0')
            r = yaml_edit_set_string(yaml, keys[i].path, keys[i].value, writer->err);
    if (r >= 0 && request->token_server[0] != '\0')
        r = yaml_edit_set(yaml, "proxy.trustedrealms", realms, writer->err);
    if (r < 0)
        return r;
    return admin_cache_place_write(
        place, admin_change_get(first->change, first->registry->params.config_path), yaml,
        writer->err);
}

static void write_config(struct writer *writer, const struct admin_cache_place *place)
{
    char path[PATH_MAX];

    if (writer->result < 0)
        return;
    CLEANUP(cleanup_free_string) char *yaml = strdup(config_template);
    writer->result =
        yaml ? format_config(writer, place, &yaml) : err_set(writer->err, ENOMEM, "out of memory");
    put_file(writer, "cache.yml", yaml, path);
    edit(writer, settings_edit_set_string, "config", path);
}

/* regha-launcher replaces the path in the variable with that of the replicated copy. */
static void pass_file(struct writer *writer, const char *variable, const char *suffix,
                      const char *text)
{
    char path[PATH_MAX];

    put_file(writer, suffix, text, path);
    append_string(writer, "files", "", path);
    append_string(writer, "environment", variable, path);
}

/* The format is that of docker's credential helpers; see etc/cache-login. */
static void write_login(struct writer *writer)
{
    struct json_object *login = json_object_new_object();

    if (!login) {
        writer->result = err_set(writer->err, ENOMEM, "out of memory");
        return;
    }
    json_object_object_add(login, "Username", json_object_new_string(writer->request->user));
    json_object_object_add(login, "Secret", json_object_new_string(writer->request->password));
    pass_file(writer, REGISTRY_UPSTREAM_LOGIN_VARIABLE "=", "upstream.json",
              json_object_to_json_string_ext(login, JSON_C_TO_STRING_NOSLASHESCAPE));
    json_object_put(login);
}

/* The storage must stay reachable in the way that the first registry reaches it. */
static void write_routes(struct writer *writer, const struct registry_storage *storage)
{
    const struct registry_config_info *first = &writer->first->info;
    const char *proxy = writer->request->http_proxy;
    struct url endpoint = {.host = ".amazonaws.com"};

    append_string(writer, "environment", "AWS_CA_BUNDLE=", storage->s3.ca_file);
    append_string(writer, "environment", "SSL_CERT_DIR=", storage->s3.ca_directory);
    append_string(writer, "environment", "HTTP_PROXY=", proxy);
    append_string(writer, "environment", "HTTPS_PROXY=", proxy);
    if (proxy[0] == '\0' || storage->driver != REGISTRY_STORAGE_S3 || first->s3_uses_http_proxy)
        return;
    if (url_parse(first->s3_url, &endpoint) == URL_OK || storage->s3.https_proxy[0] == '\0')
        append_string(writer, "environment",
                      "NO_PROXY=", url_format_authority(endpoint.host, endpoint.port).text);
}

const char *admin_cache_files_get_program(const struct settings_registry *first)
{
    return first->has_plain_command && first->major_version == 3 ? first->params.argv
                                                                 : REGISTRY_VERSION_3_PROGRAM;
}

static void write_entry(struct writer *writer)
{
    const struct settings *settings = writer->first->settings;
    const struct settings_registry *first = writer->first->registry;
    const struct admin_cache_request *request = writer->request;
    char entry[256];

    snprintf(entry, sizeof(entry),
             "{\n"
             "    name = \"%s\";\n"
             "    mode = \"active-active\";\n"
             "    cache_size_mib = %d;\n"
             "    gc = { every = \"1m\"; grace = \"1m\"; };\n"
             "}",
             request->name, request->size_mib);
    if (writer->result >= 0)
        writer->result = settings_edit_append(&writer->text, "registries", entry, writer->err);
    append_string(writer, "command", "", admin_cache_files_get_program(first));
    append_string(writer, "command", "", "serve");
    append_string(writer, "command", "", REGISTRY_BUNDLE_CONFIG_PATH);
    if (settings->router_count > 1)
        edit(writer, settings_edit_set_string, "follows", first->router_name);
    if (value_origin_is_set_in_file(settings->origins, first->user))
        edit(writer, settings_edit_set_string, "user", first->user);
    if (value_origin_is_set_in_file(settings->origins, &first->is_load_balanced))
        edit(writer, settings_edit_set, "share", first->is_load_balanced ? "true" : "false");
    if (request->has_users || request->is_open)
        edit(writer, settings_edit_set, "require_login", request->has_users ? "true" : "false");
    STRING_LIST_FOR_EACH (path, first->local_files, first->local_files_bytes)
        append_string(writer, "local_files", "", path);
    if (writer->result >= 0)
        writer->result = admin_networks_edit(&writer->text, settings->registry_count,
                                             &request->networks, writer->err);
}

int admin_cache_files_add(const struct admin_target *first,
                          const struct admin_cache_request *request,
                          const struct admin_cache_place *place, struct err *err)
{
    struct writer writer = {.first = first, .request = request, .err = err};

    writer.result = admin_target_copy_file(first, ADMIN_REGHA_CONF, &writer.text, err);
    write_entry(&writer);
    write_config(&writer, place);
    write_routes(&writer, &place->storage);
    if (request->user)
        write_login(&writer);
    if (request->ca_path)
        pass_file(&writer, "SSL_CERT_FILE=", "upstream-ca.crt",
                  request->ca.bytes + string_bom_bytes(request->ca.bytes));
    if (writer.result >= 0)
        writer.result = admin_change_put(first->change, ADMIN_REGHA_CONF, writer.text,
                                         ADMIN_ACCESS_PUBLIC, err);
    free(writer.text);
    return writer.result;
}

static bool is_used_by_other_registry(const struct settings *settings,
                                      const struct settings_registry *cache, const char *path)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;

        if (params != &cache->params &&
            string_list_contains(params->files, params->files_bytes, path))
            return true;
    }
    return false;
}

int admin_cache_files_remove(struct admin_change *change, const char *name, struct err *err)
{
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    char path[PATH_MAX];

    /* Only validated settings list the files that config.yml names. */
    int r = admin_stage_validate(&change->files, change->call->out, &settings, err);
    if (r < 0)
        return r;
    const struct settings_registry *cache = settings_find_registry(settings, name);
    STRING_LIST_FOR_EACH (file, cache->params.files, cache->params.files_bytes)
        if (!is_used_by_other_registry(settings, cache, file))
            admin_change_remove(change, file);
    admin_change_remove(change, cache->params.config_path);
    snprintf(path, sizeof(path), ADMIN_CREDENTIALS_DIR "/" SETTINGS_PROBE_CREDENTIAL_FORMAT, name);
    admin_change_remove(change, path);

    CLEANUP(cleanup_free_string)
    char *text = strdup(admin_change_get(change, ADMIN_REGHA_CONF)->data);
    if (!text)
        return err_set(err, ENOMEM, "out of memory");
    snprintf(path, sizeof(path), "registries[%td]", cache - settings->registries);
    r = settings_edit_remove(&text, path, err);
    return r < 0 ? r : admin_change_put(change, ADMIN_REGHA_CONF, text, ADMIN_ACCESS_PUBLIC, err);
}
