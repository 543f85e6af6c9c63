/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/config.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/registry_env_override.h"
#include "supervisord/distribution/registry_option.h"
#include "supervisord/distribution/yaml_copy.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/distribution/yaml_value.h"

#define VARIABLE_PREFIX "REGISTRY_"
#define NAME_CHARS      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
#define PATH_BYTES      128
#define VARIABLES_MAX   256

/* registry_env_override.h applies the variables of the storage. The other sections are replaced. */
#define VARIABLE_SECTIONS                                                                          \
    "http auth notifications validation compatibility catalog policy middleware"

const char *const setup_source_config_token_files[] = {"auth.token.rootcertbundle",
                                                       "auth.token.jwks", NULL};

static const char *const file_keys[] = {
    "http.tls.certificate",      "http.tls.key",
    "auth.htpasswd.path",        "auth.token.jwks",
    "auth.token.rootcertbundle", "storage.filesystem.rootdirectory"};

static const char *const kept_keys[] = {
    "auth.token",    "http.prefix",   "http.headers",  "http.relativeurls",
    "notifications", "validation",    "compatibility", "catalog",
    "policy",        "log.accesslog",
};

static const struct {
    const char *path, *reason;
} refused_keys[] = {
    {"proxy.remoteurl",
     "is a pull-through cache, which has no images of its own; see MIRROR in regha-install(7)"},
    {"middleware", "uses middleware, which may change where images are stored or downloaded"},
    {"http.tls.clientcas", "requires client certificates (http.tls.clientcas)"},
    {"http.tls.letsencrypt",
     "obtains its own certificate (http.tls.letsencrypt); give it one from certbot first"},
    {"compatibility.schema1.signingkeyfile",
     "signs manifests with a key of its own (signingkeyfile)"},
};

static const struct yaml_tree_node *find(const struct yaml_tree_node *node, const char *path)
{
    char keys[PATH_BYTES];

    snprintf(keys, sizeof(keys), "%s", path);
    for (char *rest = keys; rest && node;)
        node = yaml_tree_find(node, strsep(&rest, "."));
    return yaml_tree_is_null(node) ? NULL : node;
}

const char *setup_source_config_get(const struct setup_source_config *config, const char *path)
{
    const struct yaml_tree_node *node = find(config->root, path);

    return node ? node->text : "";
}

/* Variables. */

/* Converts REGISTRY_HTTP_ADDR=... to "http.addr". Returns false if the variable does not matter. */
static bool convert_name(const char *variable, char ret_path[PATH_BYTES])
{
    const size_t length = strspn(variable, NAME_CHARS);

    if (!string_has_prefix(variable, VARIABLE_PREFIX) || variable[length] != '=' ||
        length >= PATH_BYTES)
        return false;
    const char *name = variable + strlen(VARIABLE_PREFIX);
    size_t i = 0;
    for (; name[i] != '='; i++)
        ret_path[i] = name[i] == '_' ? '.' : (char)tolower((unsigned char)name[i]);
    ret_path[i] = '\0';

    char section[PATH_BYTES];
    snprintf(section, sizeof(section), "%.*s", (int)strcspn(ret_path, "."), ret_path);
    if (string_has_prefix(ret_path, "log.accesslog"))
        return true;
    return yaml_value_is_choice(VARIABLE_SECTIONS, section, true) &&
           strcmp(ret_path, "http.secret") != 0;
}

static bool has_list_index(const char *path)
{
    for (const char *dot = strchr(path, '.'); dot; dot = strchr(dot + 1, '.'))
        if (isdigit((unsigned char)dot[1]))
            return true;
    return false;
}

static int apply_variable(char **text, const char *variable, struct arena *arena, struct err *err)
{
    const int name_length = (int)strcspn(variable, "=");
    const struct yaml_tree_node *value = NULL;
    char path[PATH_BYTES];

    if (!convert_name(variable, path))
        return 0;
    if (has_list_index(path) ||
        yaml_tree_parse_env_variable(variable, variable + name_length + 1, arena, &value) < 0)
        return err_set(err, ENOTSUP, "%.*s cannot be converted; move that setting to config.yml",
                       name_length, variable);
    int r = yaml_edit_remove(text, path, err);
    /* REGISTRY_AUTH=htpasswd only empties the section, which other variables then fill. */
    if (r >= 0 && value && (strcmp(path, "auth") != 0 || value->kind != YAML_TREE_SCALAR))
        r = yaml_copy_value(text, path, value, err);
    return r < 0 ? err_set(err, -r, "%.*s: %s", name_length, variable, err->text) : 0;
}

/* '=' sorts before '_', so a section's variable precedes those of its keys, as in the registry. */
static int compare_variables(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int apply_variables(char **text, const char *const *environment, struct arena *arena,
                           struct err *err)
{
    const char *variables[VARIABLES_MAX] = {NULL};
    size_t count = 0;
    int r = 0;

    for (; environment && *environment; environment++) {
        if (!string_has_prefix(*environment, VARIABLE_PREFIX))
            continue;
        if (count == VARIABLES_MAX)
            return err_set(err, E2BIG, "there are more than %d " VARIABLE_PREFIX "* variables",
                           VARIABLES_MAX);
        variables[count++] = *environment;
    }
    qsort(variables, count, sizeof(variables[0]), compare_variables);
    for (size_t i = 0; i < count && r == 0; i++)
        r = apply_variable(text, variables[i], arena, err);
    return r;
}

/* Parsing. */

static int make_paths_absolute(char **text, const char *directory, struct arena *arena,
                               struct err *err)
{
    const struct yaml_tree_node *root = NULL;
    char path[PATH_MAX];
    int r = yaml_tree_parse(*text, strlen(*text), arena, &root, err);

    for (size_t i = 0; i < ARRAY_SIZE(file_keys) && r >= 0; i++) {
        const struct yaml_tree_node *node = find(root, file_keys[i]);

        if (!node || node->text[0] == '\0' || node->text[0] == '/')
            continue;
        r = strbuf_format_exact(path, sizeof(path), "%s/%s", directory, node->text) < 0
                ? err_set(err, ENAMETOOLONG, "the path in %s is too long", file_keys[i])
                : yaml_edit_set_string(text, file_keys[i], path, err);
    }
    return MIN(r, 0);
}

static int check_listens_on_tcp(const char *text, struct arena *arena, struct err *err)
{
    const struct yaml_tree_node *root = NULL;
    const int r = yaml_tree_parse(text, strlen(text), arena, &root, err);
    const struct yaml_tree_node *network = r < 0 ? NULL : find(root, "http.net");

    if (network && strcmp(network->text, "unix") == 0)
        return err_set(
            err, ENOTSUP,
            "the registry listens on a Unix socket (http.net or REGISTRY_HTTP_NET); "
            "give it a TCP port on 127.0.0.1, or name its directory and add --keep-proxy");
    return r;
}

static int check_settings(const struct setup_source_config *config, struct err *err)
{
    const struct registry_config_info *info = &config->info;

    for (size_t i = 0; i < ARRAY_SIZE(refused_keys); i++)
        if (find(config->root, refused_keys[i].path))
            return err_set(err, ENOTSUP, "the registry %s", refused_keys[i].reason);
    if (info->has_roles)
        return err_set(err, ENOTSUP,
                       "the registry belongs to another regha cluster; restore its backup instead");
    if (info->auth_backend[0] != '\0' &&
        !yaml_value_is_choice("htpasswd token none", info->auth_backend, true))
        return err_set(err, ENOTSUP, "the registry's login is neither htpasswd nor token");
    return 0;
}

int setup_source_config_parse(const struct registry_config_source *source, const char *directory,
                              struct setup_source_config *ret_config, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = strndup(source->yaml, source->yaml_bytes);
    struct arena *arena = ret_config->arena = arena_new();

    if (!text || !arena)
        return err_set(err, ENOMEM, "out of memory");
    if (strlen(text) != source->yaml_bytes)
        return err_set(err, EINVAL, "the file contains NUL bytes: save it as UTF-8, not UTF-16");
    int r = apply_variables(&text, source->environment, arena, err);
    if (r == 0)
        r = make_paths_absolute(&text, directory, arena, err);
    if (r == 0)
        r = check_listens_on_tcp(text, arena, err);
    if (r < 0)
        return r;

    const struct registry_config_source edited = {text, strlen(text), source->environment,
                                                  source->major_version};
    r = registry_yaml_parse_with_environment(&edited, &ret_config->info, &ret_config->storage, err);
    if (r == 0)
        r = yaml_tree_parse(text, strlen(text), arena, &ret_config->root, err);
    if (r == 0)
        r = registry_env_override_apply(&ret_config->root, source->environment, REGISTRY_ANY, arena,
                                        err);
    return r < 0 ? r : check_settings(ret_config, err);
}

void setup_source_config_fini(struct setup_source_config *config)
{
    arena_free(config->arena);
    explicit_bzero(config, sizeof(*config));
}

int setup_source_config_carry_over(const struct setup_source_config *config, char **text,
                                   struct err *err)
{
    const bool allows_deletion =
        registry_option_get_bool(find(config->root, "storage.delete"), "enabled", false);
    int r = yaml_edit_set(text, "storage.delete.enabled", allows_deletion ? "true" : "false", err);

    for (size_t i = 0; i < ARRAY_SIZE(kept_keys) && r >= 0; i++) {
        const struct yaml_tree_node *node = find(config->root, kept_keys[i]);

        if (node)
            r = yaml_copy_value(text, kept_keys[i], node, err);
    }
    return MIN(r, 0);
}
