/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "probes/message.h"
#include "supervisord/settings/derive.h"
#include "supervisord/settings/dump.h"
#include "supervisord/settings/registry_place.h"
#include "supervisord/settings/router_family.h"
#include "supervisord/settings/settings_keys.h"
#include "supervisord/settings/settings_parse.h"

/* One reading of one file. */
struct reading {
    const char *path;
    const struct settings_host *host;
    struct arena *arena;
    struct settings *settings;
    struct mistakes mistakes;
    struct mistakes warnings;
};

static int complete(struct reading *reading)
{
    struct derive derive = {.settings = reading->settings,
                            .host = reading->host,
                            .judge = {.settings = reading->settings,
                                      .main_path = reading->path,
                                      .mistakes = &reading->mistakes,
                                      .warnings = &reading->warnings}};

    derive_all_complete(&derive);
    if (settings_judge_all(&derive.judge) < 0 || origin_is_incomplete(reading->settings->origins))
        return -ENOMEM;
    return reading->mistakes.count > 0 ? -EINVAL : 0;
}

static int read_file(struct reading *reading)
{
    struct settings_parse parse = {.arena = reading->arena, .mistakes = &reading->mistakes};
    struct settings_text text;

    reading->settings = arena_allocate(reading->arena, 1, sizeof(*reading->settings));
    parse.origins = origin_new(reading->arena);
    if (!reading->settings || !parse.origins)
        return -ENOMEM;
    reading->settings->arena = reading->arena;
    reading->settings->origins = parse.origins;
    int result = settings_text_read(reading->path, reading->arena, &reading->mistakes, &text);
    if (result < 0)
        return result;
    reading->settings->text_hash = settings_text_hash(&text);
    result = settings_parse_text(&parse, &text, settings_keys_root(), reading->settings);
    return result < 0 ? result : complete(reading);
}

static int read_all(struct reading *reading, FILE *mistakes, FILE *warnings)
{
    int result = mistake_init(&reading->mistakes);

    if (result == 0)
        result = mistake_init(&reading->warnings);
    if (result == 0)
        result = read_file(reading);
    if (result == -ENOMEM)
        fprintf(mistakes, "%s: cannot be read: no memory\n", reading->path);
    else if (result < 0)
        mistake_write(&reading->mistakes, mistakes);
    if (result == 0 && warnings)
        mistake_write(&reading->warnings, warnings);
    return result;
}

int settings_read(const char *path, const struct settings_host *host, FILE *mistakes,
                  FILE *warnings, struct settings **ret_settings)
{
    struct reading reading = {.path = path, .host = host, .arena = arena_new()};
    int result = -ENOMEM;

    if (reading.arena)
        result = read_all(&reading, mistakes, warnings);
    mistake_fini(&reading.mistakes);
    mistake_fini(&reading.warnings);
    if (result < 0) {
        arena_free(reading.arena);
        return -EINVAL;
    }
    *ret_settings = reading.settings;
    return 0;
}

/* "PATH:LINE: ..." as "line LINE: ...", for the path says nothing; "PATH: ..." is of no line. */
static void write_mistakes(char *text, const char *path, FILE *out)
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

void settings_find_mistakes(const char *text, const struct settings_host *host, FILE *out)
{
    struct settings *settings = NULL;
    char *mistakes = NULL, path[64];
    size_t mistakes_bytes = 0;
    FILE *const collected = open_memstream(&mistakes, &mistakes_bytes);
    const int fd = memfd_create("settings", MFD_CLOEXEC);
    FILE *const file = fd < 0 ? NULL : fdopen(fd, "w");

    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (!collected || !file || fputs(text, file) < 0 || fflush(file) != 0)
        fputs("cannot be checked: no memory\n", out);
    else
        (void)settings_read(path, host, collected, NULL, &settings); /* it has said why not */
    settings_free(settings);
    if (file)
        (void)fclose(file); /* it has been read */
    if (collected && fclose(collected) == 0)
        write_mistakes(mistakes, path, out);
    free(mistakes);
}

/* The derived secrets are not left behind in freed memory. */
void settings_free(struct settings *settings)
{
    if (!settings)
        return;
    for (size_t at = 0; at < settings->registry_count; at++)
        explicit_bzero(settings->registries[at].params.environment,
                       sizeof(settings->registries[at].params.environment));
    for (size_t at = 0; at < settings->router_count; at++) {
        struct settings_router *router = &settings->routers[at];
        explicit_bzero(router->legacy_password, sizeof(router->legacy_password));
        explicit_bzero(router->params.password, sizeof(router->params.password));
    }
    arena_free(settings->arena);
}

void settings_dump(const struct settings *settings, FILE *out)
{
    dump_write(settings, out);
}

void settings_describe(FILE *out)
{
    key_describe(settings_keys_root(), "", out);
}

/*
 * The launcher's policy on its way. Two lists may name one program, and a policy names none twice.
 */
struct policy {
    const char *user;
    char *text;
    size_t text_bytes;
    FILE *out;
};

static void allow(struct policy *policy, const char *kind, const char *path)
{
    char line[SETTINGS_PATH_BYTES + SETTINGS_NAME_BYTES + 16];

    snprintf(line, sizeof(line), "\n@%s %s %s\n", kind, policy->user, path);
    if (fflush(policy->out) == 0 && !strstr(policy->text, line))
        fputs(line + 1, policy->out);
}

static void allow_hooks(struct policy *policy, const char *paths, size_t paths_bytes)
{
    for (size_t at = 0; at < paths_bytes; at += strlen(paths + at) + 1)
        allow(policy, "hook", paths + at);
}

static void write_policy(const struct settings *settings, struct policy *policy)
{
    fputs("# name user binary\n", policy->out);
    for (size_t at = 0; at < settings->registry_count; at++)
        fprintf(policy->out, "%s %s %s\n", settings->registries[at].params.name,
                settings->registries[at].user, settings->registries[at].params.argv);
    for (size_t at = 0; at < settings->router_count; at++)
        allow_hooks(policy, settings->routers[at].on_transition,
                    settings->routers[at].on_transition_bytes);
    for (size_t at = 0; at < settings->registry_count; at++)
        allow_hooks(policy, settings->registries[at].on_transition,
                    settings->registries[at].on_transition_bytes);
    allow_hooks(policy, settings->hooks.on_transition, settings->hooks.on_transition_bytes);
    for (size_t at = 0; at < settings->probe_count; at++)
        if (settings->probes[at].type == PROBE_TYPE_EXEC)
            allow(policy, "exec", probe_locator_program(&settings->probes[at]));
}

void settings_write_policy(const struct settings *settings, FILE *out)
{
    struct policy policy = {.user = settings->hooks.user};

    policy.out = open_memstream(&policy.text, &policy.text_bytes);
    if (!policy.out)
        return;
    write_policy(settings, &policy);
    if (fclose(policy.out) == 0)
        fputs(policy.text, out);
    free(policy.text);
}

static void write_registry_port(const struct settings *settings,
                                const struct settings_registry *registry, FILE *out)
{
    const char *colon = strrchr(registry->params.listen, ':');
    char text[ADDRESS_TEXT_BYTES];
    struct registry_place place;

    /* Clients do not come to a loopback address. */
    if (!colon || (registry_place_parse(registry->params.listen, &place) &&
                   strcmp(place.host, "0.0.0.0") != 0 && strcmp(place.host, "::") != 0 &&
                   registry_place_is_loopback(place.host)))
        return;
    for (size_t at = 0; at < settings->router_count; at++) {
        const struct vrrp_params *params = &settings->routers[at].params;
        if (strcmp(params->name, registry->follows) == 0)
            fprintf(out, "TCP %-6s clients to %s: registry %s\n", colon + 1,
                    address_format_host(vrrp_params_client_address(params), text),
                    registry->params.name);
    }
}

void settings_write_ports(const struct settings *settings, FILE *out)
{
    bool to_ipv4 = false, to_ipv6 = false;

    for (size_t at = 0; at < settings->router_count; at++) {
        const struct vrrp_params *params = &settings->routers[at].params;
        const bool multicasts = params->transport == VRRP_TRANSPORT_MULTICAST;
        to_ipv4 |= multicasts && router_family_count(params, AF_INET) > 0;
        to_ipv6 |= multicasts && router_family_count(params, AF_INET6) > 0;
    }
    fprintf(out, "IP protocol 112 between the nodes%s%s: VRRP\n",
            to_ipv4 ? " and to 224.0.0.18" : "", to_ipv6 ? " and to ff02::12" : "");
    if (settings->metrics.port != 0)
        fprintf(out, "TCP %-6d monitoring and the nodes to each node: metrics and status\n",
                settings->metrics.port);
    fprintf(out, "UDP %-6d between the nodes: what they tell each other\n", settings->cluster.port);
    fprintf(out, "TCP %-6d between the nodes: what they ask each other\n", settings->cluster.port);
    for (size_t at = 0; at < settings->registry_count; at++)
        write_registry_port(settings, &settings->registries[at], out);
    for (size_t at = 0; at < settings->share_count; at++)
        fprintf(out, "TCP %-6u clients to the IPv%d addresses of %s, on every node: shared out\n",
                settings->shares[at].port, settings->shares[at].family == AF_INET6 ? 6 : 4,
                settings->shares[at].router);
}
