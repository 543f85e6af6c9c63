/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment.h"
#include "base/strbuf.h"
#include "base/string_list.h"
#include "supervisord/settings/check/check.h"

#include <string.h>

/* Name prefixes of environment variables that regha.conf must not set for a registry. */
static const char *const config_yml_only_prefixes[] = {"REGISTRY_AUTH",
                                                       "REGISTRY_HTTP_ADDR",
                                                       "REGISTRY_HTTP_DRAINTIMEOUT",
                                                       "REGISTRY_HTTP_HOST",
                                                       "REGISTRY_HTTP_NET",
                                                       "REGISTRY_HTTP_TLS",
                                                       NULL};

/*
 * Variables with these prefixes only cause a warning. They override values that regha reads from
 * config.yml, so regha and the registry may disagree.
 */
static const char *const discouraged_variable_prefixes[] = {
    "REGISTRY_HTTP_DEBUG_ADDR", "REGISTRY_HTTP_PREFIX", "REGISTRY_MIDDLEWARE", NULL};

/* Returns the length of the name in NAME=value, or 0 if the variable is malformed or forbidden. */
static size_t variable_name_length(const char *text)
{
    return registry_environment_is_valid_variable(text) ? strcspn(text, "=") : 0;
}

/* Returns true if the variable's name, the first `length` bytes of `text`, contains `needle`. */
static bool name_contains(const char *text, size_t length, const char *needle)
{
    return memmem(text, length, needle, strlen(needle)) != NULL;
}

static bool looks_like_secret(const char *text, size_t length)
{
    return name_contains(text, length, "SECRET") || name_contains(text, length, "PASSWORD") ||
           (length >= 6 && memcmp(text + length - 6, "_TOKEN", 6) == 0);
}

static bool has_any_prefix(const char *text, const char *const *prefixes)
{
    while (*prefixes && !string_has_prefix(text, *prefixes))
        prefixes++;
    return *prefixes != NULL;
}

enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text)
{
    const size_t length = variable_name_length(text);

    if (length == 0)
        return SETTINGS_FAULT_ENVIRONMENT;
    if (looks_like_secret(text, length))
        return SETTINGS_FAULT_ENVIRONMENT_SECRET;
    if (string_has_prefix(text, REGISTRY_ENVIRONMENT_RESERVED_PREFIX))
        return SETTINGS_FAULT_ENVIRONMENT_RESERVED;
    if (has_any_prefix(text, config_yml_only_prefixes))
        return SETTINGS_FAULT_ENVIRONMENT_OF_FILE;
    STRING_LIST_FOR_EACH (earlier_entry, registry->environment, text - registry->environment)
        if (variable_name_length(earlier_entry) == length &&
            memcmp(earlier_entry, text, length) == 0)
            return SETTINGS_FAULT_DUPLICATE_VARIABLE;
    if (has_any_prefix(text, discouraged_variable_prefixes))
        return SETTINGS_FAULT_ENVIRONMENT_BESIDE_FILE;
    return SETTINGS_FAULT_NONE;
}
