/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/file.h"
#include "base/string_list.h"
#include "supervisord/settings/derive/defaults.h"
#include "supervisord/settings/dump.h"
#include "supervisord/settings/keys.h"
#include "supervisord/settings/model/requirements.h"
#include "supervisord/settings/syntax/parse.h"

#define CERTBOT_OPTIONS_BYTES 16384

/* State while one configuration file is loaded. */
struct settings_loader {
    const char *path;
    const struct settings_host_ops *host;
    struct arena *arena;
    struct settings *settings;
    struct diagnostics errors;
    struct diagnostics warnings;
};

static int fill_defaults_and_validate(struct settings_loader *loader)
{
    struct defaults_context defaults = {.settings = loader->settings,
                                        .host = loader->host,
                                        .reporter = {.settings = loader->settings,
                                                     .main_config_path = loader->path,
                                                     .errors = &loader->errors,
                                                     .warnings = &loader->warnings}};

    settings_all_fill_defaults(&defaults);
    if (settings_report_all_findings(&defaults.reporter) < 0 ||
        value_origin_table_is_incomplete(loader->settings->origins))
        return -ENOMEM;
    return loader->errors.count > 0 ? -EINVAL : 0;
}

static int load_settings_file(struct settings_loader *loader)
{
    struct settings_parser parser = {.arena = loader->arena, .errors = &loader->errors};
    struct settings_text text;

    loader->settings = arena_allocate(loader->arena, 1, sizeof(*loader->settings));
    parser.origins = value_origin_table_new(loader->arena);
    if (!loader->settings || !parser.origins)
        return -ENOMEM;
    loader->settings->arena = loader->arena;
    loader->settings->origins = parser.origins;
    int result = settings_text_read(loader->path, loader->arena, &loader->errors, &text);
    if (result < 0)
        return result;
    loader->settings->text = text.bytes;
    loader->settings->config_text_hash = settings_text_hash(&text);
    result = settings_parse_text(&parser, &text, settings_keys_get_root_table(), loader->settings);
    return result < 0 ? result : fill_defaults_and_validate(loader);
}

static int load_and_report(struct settings_loader *loader, FILE *errors, FILE *warnings)
{
    int result = diagnostic_init(&loader->errors);

    if (result == 0)
        result = diagnostic_init(&loader->warnings);
    if (result == 0)
        result = load_settings_file(loader);
    if (result == -ENOMEM)
        fprintf(errors, "%s: cannot be read: out of memory\n", loader->path);
    else if (result < 0)
        diagnostic_write(&loader->errors, errors);
    if (result == 0 && warnings)
        diagnostic_write(&loader->warnings, warnings);
    return result;
}

int settings_read(const char *path, const struct settings_host_ops *host, FILE *errors,
                  FILE *warnings, struct settings **ret_settings)
{
    struct settings_loader loader = {.path = path, .host = host, .arena = arena_new()};
    int result = -ENOMEM;

    if (loader.arena)
        result = load_and_report(&loader, errors, warnings);
    diagnostic_fini(&loader.errors);
    diagnostic_fini(&loader.warnings);
    if (result < 0) {
        arena_free(loader.arena);
        return -EINVAL;
    }
    *ret_settings = loader.settings;
    return 0;
}

/*
 * Rewrites "PATH:LINE: ..." as "line LINE: ...", and strips "PATH: ", because the path of the memfd
 * is meaningless.
 */
static void write_errors_without_path(char *text, const char *path, FILE *out)
{
    const size_t path_length = strlen(path);

    for (char *line = strsep(&text, "\n"); line; line = strsep(&text, "\n")) {
        const bool has_path = strncmp(line, path, path_length) == 0;
        const char *const rest = has_path ? line + path_length + 1 : line;
        if (*rest == ' ')
            fprintf(out, "%s\n", rest + 1);
        else if (*rest)
            fprintf(out, "%s%s\n", has_path ? "line " : "", rest);
    }
}

void settings_validate_text(const char *text, const struct settings_host_ops *host, FILE *out)
{
    struct settings *settings = NULL;
    char *errors = NULL, path[64];
    size_t errors_bytes = 0;
    FILE *const error_stream = open_memstream(&errors, &errors_bytes);
    const int fd = memfd_create("settings", MFD_CLOEXEC);
    FILE *const file = fd < 0 ? NULL : fdopen(fd, "w");

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (!error_stream || !file || fputs(text, file) < 0 || fflush(file) != 0)
        fputs("cannot validate the configuration: out of memory\n", out);
    /* The result is not needed, because settings_read() writes its errors to the stream. */
    else
        (void)settings_read(path, host, error_stream, NULL, &settings);
    settings_free(settings);
    if (file)
        (void)fclose(file); /* The memfd has already been read, so a close error does not matter. */
    if (error_stream && fclose(error_stream) == 0)
        write_errors_without_path(errors, path, out);
    free(errors);
}

/* Wipes the secrets first, so that they do not remain in freed memory. */
void settings_free(struct settings *settings)
{
    if (!settings)
        return;
    for (size_t i = 0; i < settings->registry_count; i++)
        explicit_bzero(settings->registries[i].params.environment,
                       sizeof(settings->registries[i].params.environment));
    for (size_t i = 0; i < settings->router_count; i++) {
        struct settings_router *router = &settings->routers[i];
        explicit_bzero(router->legacy_password, sizeof(router->legacy_password));
        explicit_bzero(router->params.password, sizeof(router->params.password));
    }
    arena_free(settings->arena);
}

bool settings_has_allowed_networks(const struct settings *settings)
{
    for (size_t i = 0; settings && i < settings->registry_count; i++)
        if (settings->registries[i].allowed_networks.is_set)
            return true;
    return false;
}

void settings_dump(const struct settings *settings, FILE *out)
{
    dump_write_effective_config(settings, out);
}

void settings_write_key_reference(FILE *out)
{
    config_key_write_documentation(settings_keys_get_root_table(), "", out);
}

/*
 * The launcher's program allowlist while it is being written. The text so far is searched to avoid
 * duplicate lines.
 */
struct allowlist_writer {
    const char *user;
    char *text;
    size_t text_bytes;
    FILE *out;
};

static void write_program_allowlist_entry(struct allowlist_writer *writer, const char *program_kind,
                                          const char *path)
{
    char line[SETTINGS_PATH_BYTES + SETTINGS_NAME_BYTES + 16];

    snprintf(line, sizeof(line), "\n@%s %s %s\n", program_kind, writer->user, path);
    if (fflush(writer->out) == 0 && !strstr(writer->text, line))
        fputs(line + 1, writer->out);
}

static void write_hook_allowlist_entries(struct allowlist_writer *writer, const char *paths,
                                         size_t paths_bytes)
{
    STRING_LIST_FOR_EACH (path, paths, paths_bytes)
        write_program_allowlist_entry(writer, "hook", path);
}

static void write_allowlist_entries(const struct settings *settings,
                                    struct allowlist_writer *writer)
{
    fputs("# name user binary\n", writer->out);
    for (size_t i = 0; i < settings->registry_count; i++)
        fprintf(writer->out, "%s %s %s\n", settings->registries[i].params.name,
                settings->registries[i].user, settings->registries[i].params.argv);
    for (size_t i = 0; i < settings->router_count; i++)
        write_hook_allowlist_entries(writer, settings->routers[i].hook_paths,
                                     settings->routers[i].hook_paths_bytes);
    for (size_t i = 0; i < settings->registry_count; i++)
        write_hook_allowlist_entries(writer, settings->registries[i].hook_paths,
                                     settings->registries[i].hook_paths_bytes);
    write_hook_allowlist_entries(writer, settings->hooks.hook_paths,
                                 settings->hooks.hook_paths_bytes);
    for (size_t i = 0; i < settings->probe_count; i++)
        if (settings->probes[i].type == PROBE_TYPE_EXEC)
            write_program_allowlist_entry(writer, "exec",
                                          probe_target_url_get_program(&settings->probes[i]));
}

void settings_write_allowlist(const struct settings *settings, FILE *out)
{
    struct allowlist_writer writer = {.user = settings->hooks.user};

    writer.out = open_memstream(&writer.text, &writer.text_bytes);
    if (!writer.out)
        return;
    write_allowlist_entries(settings, &writer);
    if (fclose(writer.out) == 0)
        fputs(writer.text, out);
    free(writer.text);
}

static void write_tcp_port(const struct requirement *item, unsigned port, FILE *out)
{
    char vip[ADDRESS_TEXT_BYTES];

    fprintf(out, "TCP %-6u %s", port, item->name);
    if (item->vip.family != 0)
        fprintf(out, " to %s", address_format_host(&item->vip, vip));
    fprintf(out, ": %s\n", item->purpose);
}

static void write_ports(const struct requirements *list, FILE *out)
{
    fprintf(out, "IP protocol 112 between the nodes%s%s: VRRP\n",
            list->ipv4.uses_multicast ? " and to 224.0.0.18" : "",
            list->ipv6.uses_multicast ? " and to ff02::12" : "");
    REQUIREMENTS_FOR_EACH (item, list) {
        if (item->kind != REQUIREMENT_PORT)
            continue;
        if (item->service == REQUIREMENT_SERVICE_CLUSTER)
            fprintf(out, "UDP %-6u %s: heartbeats\n", item->port, item->name);
        for (unsigned port = item->port; port <= item->last_port; port++)
            write_tcp_port(item, port, out);
    }
}

void settings_write_firewall_ports(const struct settings *settings,
                                   const struct settings_host_ops *host, FILE *out)
{
    struct requirements_input input = {.settings = settings};
    char options[SETTINGS_REGISTRIES_MAX][CERTBOT_OPTIONS_BYTES], path[SETTINGS_PATH_BYTES];
    struct requirements list;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        const struct registry_config_info *config;

        if (host->get_registry_info(host->owner, params, &config) == 0)
            input.registries[i].config = config;
        snprintf(path, sizeof(path), REQUIREMENTS_CERTBOT_FORMAT, params->name);
        if (file_read_start(path, options[i], sizeof(options[i])) > 0)
            input.registries[i].certbot_options = options[i];
    }
    requirements_derive(&input, &list);
    write_ports(&list, out);
}

bool settings_is_auxiliary_storage_probe(const struct settings *settings,
                                         const struct probe_params *probe)
{
    bool is_used = false;

    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_registry *registry = &settings->registries[i];

        if (strcmp(probe->name, registry->directory_probe_name) != 0 &&
            strcmp(probe->registry_config_path, registry->params.config_path) != 0)
            continue;
        if (!registry->cache.is_auxiliary)
            return false;
        is_used = true;
    }
    return is_used;
}

const struct settings_registry *settings_find_registry(const struct settings *settings,
                                                       const char *name)
{
    for (size_t i = 0; settings && i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.name, name) == 0)
            return &settings->registries[i];
    return NULL;
}

const struct settings_registry *settings_find_managed_cache(const struct settings *settings)
{
    for (size_t i = 0; settings && i < settings->registry_count; i++)
        if (settings_cache_is_managed(&settings->registries[i].cache))
            return &settings->registries[i];
    return NULL;
}
