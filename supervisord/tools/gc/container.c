/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/container.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

#define READONLY_VARIABLE "REGISTRY_STORAGE_MAINTENANCE_READONLY"
#define CACHE_VARIABLE    "REGISTRY_STORAGE_CACHE"

enum option_effect {
    EFFECT_NONE,
    EFFECT_VOLUME,
    EFFECT_VARIABLE,
    EFFECT_HOST_NETWORK,
    EFFECT_NO_IMAGE_VARIABLES,
    EFFECT_NO_IMAGE_VOLUMES,
};

/* The options of podman(1) and podman-run(1) whose effect on the registry's storage is known. */
static const struct podman_option {
    const char *name;
    bool has_value;
    enum option_effect effect;
    const char *only_value; /* NULL allows any value. */
} podman_options[] = {
    {"--cap-drop", true, EFFECT_NONE, NULL},
    {"--cgroup-manager", true, EFFECT_NONE, NULL},
    {"--cgroups", true, EFFECT_NONE, NULL},
    {"--env", true, EFFECT_VARIABLE, NULL},
    {"--image-volume", true, EFFECT_NO_IMAGE_VOLUMES, "ignore"},
    {"--label", true, EFFECT_NONE, NULL},
    {"--log-driver", true, EFFECT_NONE, NULL},
    {"--memory", true, EFFECT_NONE, NULL},
    {"--name", true, EFFECT_NONE, NULL},
    {"--net", true, EFFECT_HOST_NETWORK, "host"},
    {"--network", true, EFFECT_HOST_NETWORK, "host"},
    {"--pull", true, EFFECT_NONE, NULL},
    {"--read-only", false, EFFECT_NONE, NULL},
    {"--replace", false, EFFECT_NONE, NULL},
    {"--rm", false, EFFECT_NONE, NULL},
    {"--storage-driver", true, EFFECT_NONE, NULL},
    {"--unsetenv-all", false, EFFECT_NO_IMAGE_VARIABLES, NULL},
    {"--volume", true, EFFECT_VOLUME, NULL},
    {"-e", true, EFFECT_VARIABLE, NULL},
    {"-v", true, EFFECT_VOLUME, NULL},
};

static const struct {
    enum option_effect effect;
    const char *option, *risk;
} required_options[] = {
    {EFFECT_HOST_NETWORK, "--network host",
     "the storage address might reach a different server inside the container"},
    {EFFECT_NO_IMAGE_VARIABLES, "--unsetenv-all",
     "the image's environment variables might select different storage"},
    {EFFECT_NO_IMAGE_VOLUMES, "--image-volume ignore",
     "the image's volumes might hide the storage directory"},
};

struct parser {
    const char *const *next_argument;
    const char *const *podman_environment;
    struct gc_container *container;
    unsigned effects; /* One bit for each enum option_effect that has occurred. */
    bool passes_readonly_variable;
};

/* Returns the NAME=value with this name, or NULL. */
static const char *find_variable(const char *const *environment, const char *name)
{
    const size_t length = strlen(name);

    for (; *environment; environment++)
        if (strncmp(*environment, name, length) == 0 && (*environment)[length] == '=')
            return *environment;
    return NULL;
}

/* `value` is NAME=value, or a NAME whose value podman copies from its own environment. */
static int add_variable(struct parser *parser, const char *value, struct err *err)
{
    const char *variable =
        strchr(value, '=') ? value : find_variable(parser->podman_environment, value);
    const size_t name_length = strcspn(value, "=");
    const bool is_readonly_variable = name_length == strlen(READONLY_VARIABLE) &&
                                      strncmp(value, READONLY_VARIABLE, name_length) == 0;

    parser->container->passes_cache_variable |= strcmp(value, CACHE_VARIABLE) == 0;
    parser->container->sets_cache_variable |=
        value[name_length] == '=' &&
        strncasecmp(value, CACHE_VARIABLE, strlen(CACHE_VARIABLE)) == 0;
    if (is_readonly_variable && value[name_length] == '\0')
        parser->passes_readonly_variable = true;
    else if (is_readonly_variable || memchr(value, '*', name_length) ||
             (variable && registry_environment_add(&parser->container->environment, variable) !=
                              REGISTRY_ENVIRONMENT_OK))
        return err_set(
            err, ENOTSUP,
            "--env %.*s is given twice, is reserved for regha, or is not a plain name of a "
            "variable",
            (int)name_length, value);
    return 0;
}

static int add_volume(struct gc_container *container, const char *value, struct err *err)
{
    const char *separator = strchr(value, ':');

    /* gc_container_check_path() compares targets as strings. */
    if (!separator || separator[1] != '/' || strstr(separator, "//") || strstr(separator, "/./") ||
        strstr(separator, "/..") || container->volume_count == ARRAY_SIZE(container->volumes))
        return err_set(
            err, ENOTSUP,
            "--volume %s is not SOURCE:TARGET with a plain target path (absolute, without . "
            "or ..)",
            value);
    container->volumes[container->volume_count++] = value;
    return 0;
}

static const struct podman_option *find_option(const char *name, size_t length)
{
    for (size_t i = 0; i < ARRAY_SIZE(podman_options); i++)
        if (strlen(podman_options[i].name) == length &&
            strncmp(podman_options[i].name, name, length) == 0)
            return &podman_options[i];
    return NULL;
}

static int parse_option(struct parser *parser, struct err *err)
{
    const char *argument = *parser->next_argument++;
    const size_t name_length = strcspn(argument, "=");
    const struct podman_option *option = find_option(argument, name_length);
    const char *value = argument[name_length] == '=' ? argument + name_length + 1 : NULL;

    if (!option || (value && !option->has_value))
        return err_set(err, ENOTSUP, "the effect of %.*s on the storage is unknown",
                       (int)name_length, argument);
    parser->effects |= 1U << option->effect;
    if (!option->has_value)
        return 0;
    if (!value && !*parser->next_argument)
        return err_set(err, ENOTSUP, "%s has no value", option->name);
    if (!value)
        value = *parser->next_argument++;
    if (option->only_value && strcmp(value, option->only_value) != 0)
        return err_set(err, ENOTSUP, "%s must be %s", option->name, option->only_value);
    if (option->effect == EFFECT_VOLUME)
        return add_volume(parser->container, value, err);
    return option->effect == EFFECT_VARIABLE ? add_variable(parser, value, err) : 0;
}

static int parse_options(struct parser *parser, struct err *err)
{
    int r = 0;

    while (r == 0 && *parser->next_argument && **parser->next_argument == '-')
        r = parse_option(parser, err);
    return r;
}

static int check_required_options(const struct parser *parser, struct err *err)
{
    for (size_t i = 0; i < ARRAY_SIZE(required_options); i++)
        if (!(parser->effects & (1U << required_options[i].effect)))
            return err_set(err, ENOTSUP, "%s is missing, so %s", required_options[i].option,
                           required_options[i].risk);
    if (!parser->passes_readonly_variable)
        return err_set(err, ENOTSUP,
                       "--env " READONLY_VARIABLE " is missing, so the registry cannot be made "
                       "read-only");
    return 0;
}

/* Returns FILE of "IMAGE [PROGRAM] serve FILE", or NULL. */
static const char *find_config_path(const char *const *arguments)
{
    size_t count = 0;

    while (arguments[count])
        count++;
    return (count == 3 || count == 4) && strcmp(arguments[count - 2], "serve") == 0
               ? arguments[count - 1]
               : NULL;
}

int gc_container_parse(const char *const *arguments, const char *const *environment,
                       struct gc_container *ret_container, struct err *err)
{
    *ret_container = (struct gc_container){.config_path = NULL};
    struct parser parser = {arguments, environment, ret_container, 0, false};

    if (find_variable(environment, "CONTAINER_HOST") ||
        find_variable(environment, "CONTAINER_CONNECTION"))
        return err_set(
            err, ENOTSUP,
            "CONTAINER_HOST or CONTAINER_CONNECTION is set, so the container might run on "
            "another machine");
    int r = parse_options(&parser, err);
    if (r < 0)
        return r;
    if (!*parser.next_argument || strcmp(*parser.next_argument++, "run") != 0)
        return err_set(err, ENOTSUP, "the podman subcommand must be \"run\"");
    r = parse_options(&parser, err);
    if (r < 0)
        return r;
    ret_container->config_path = find_config_path(parser.next_argument);
    if (!ret_container->config_path)
        return err_set(err, ENOTSUP, "the command must end with IMAGE [PROGRAM] serve FILE");
    return check_required_options(&parser, err);
}

struct path_span {
    const char *start;
    size_t length; /* Without slashes at the end. */
};

static struct path_span make_path_span(const char *start, size_t length)
{
    while (length > 0 && start[length - 1] == '/')
        length--;
    return (struct path_span){start, length};
}

static bool is_same_or_below(struct path_span path, struct path_span directory)
{
    return path.length >= directory.length &&
           memcmp(path.start, directory.start, directory.length) == 0 &&
           (path.length == directory.length || path.start[directory.length] == '/');
}

static bool is_same_path(struct path_span a, struct path_span b)
{
    return a.length == b.length && is_same_or_below(a, b);
}

struct volume {
    struct path_span source, target;
    const char *options; /* With the leading colon; "" if there are none. */
};

static struct volume split_volume(const char *text)
{
    const char *target = strchr(text, ':') + 1;
    const size_t target_length = strcspn(target, ":");

    return (struct volume){make_path_span(text, (size_t)(target - 1 - text)),
                           make_path_span(target, target_length), target + target_length};
}

int gc_container_check_resolver(const struct gc_container *container, struct err *err)
{
    static const char *const paths[] = {"/etc/hosts", "/etc/resolv.conf"};

    for (size_t i = 0; i < container->volume_count; i++) {
        const struct volume volume = split_volume(container->volumes[i]);

        for (size_t j = 0; j < ARRAY_SIZE(paths); j++)
            if (is_same_or_below(make_path_span(paths[j], strlen(paths[j])), volume.target) &&
                !is_same_path(volume.source, volume.target))
                return err_set(
                    err, ENOTSUP,
                    "--volume %s replaces %s, so host names might resolve differently in the "
                    "container",
                    container->volumes[i], paths[j]);
    }
    return 0;
}

int gc_container_check_path(const struct gc_container *container, const char *path, struct err *err)
{
    const struct path_span wanted = make_path_span(path, strlen(path));
    char resolved[PATH_MAX];
    bool is_mounted = false;

    if (!realpath(path, resolved))
        return err_set(err, ENOTSUP, "%s: %s", path, strerror(errno));
    /* A symbolic link can lead to another place inside the container. */
    if (!is_same_path(wanted, make_path_span(resolved, strlen(resolved))))
        return err_set(err, ENOTSUP, "%s is relative or contains a symbolic link", path);
    for (size_t i = 0; i < container->volume_count; i++) {
        const struct volume volume = split_volume(container->volumes[i]);
        /* The option O keeps the container's writes in an overlay. */
        const bool is_overlay = strchr(volume.options, 'O') != NULL;

        if (!is_same_or_below(wanted, volume.target) && !is_same_or_below(volume.target, wanted))
            continue;
        if (!is_same_path(volume.source, volume.target) || is_overlay)
            return err_set(err, ENOTSUP, "--volume %s mounts different files at %s",
                           container->volumes[i], path);
        is_mounted |= is_same_or_below(wanted, volume.target);
    }
    return is_mounted ? 0
                      : err_set(err, ENOTSUP,
                                "no --volume mounts %s at the same path in the container", path);
}
