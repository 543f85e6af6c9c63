/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/registry_environment.h"
#include "supervisord/settings/check/check.h"

#include <string.h>

#include "base/macro.h"

/* Name prefixes of environment variables that regha.conf must not set for a registry. */
static const char *const reserved_variable_prefixes[] = {"REGISTRY_STORAGE_MAINTENANCE"};
static const char *const config_yml_only_prefixes[] = {
    "REGISTRY_AUTH",      "REGISTRY_HTTP_ADDR", "REGISTRY_HTTP_DRAINTIMEOUT",
    "REGISTRY_HTTP_HOST", "REGISTRY_HTTP_NET",  "REGISTRY_HTTP_TLS",
};

/*
 * Variables with these prefixes only cause a warning. They override values that regha reads from
 * config.yml, so regha and the registry may disagree.
 */
static const char *const discouraged_variable_prefixes[] = {
    "REGISTRY_HTTP_DEBUG_ADDR",
    "REGISTRY_HTTP_PREFIX",
    "REGISTRY_MIDDLEWARE",
};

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

static bool has_any_prefix(const char *text, size_t length, const char *const *prefixes,
                           size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (length >= strlen(prefixes[i]) && memcmp(text, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

#define HAS_ANY_PREFIX(text, length, prefixes)                                                     \
    has_any_prefix(text, length, prefixes, ARRAY_SIZE(prefixes))

enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text)
{
    const size_t length = variable_name_length(text);

    if (length == 0)
        return SETTINGS_FAULT_ENVIRONMENT;
    if (looks_like_secret(text, length))
        return SETTINGS_FAULT_ENVIRONMENT_SECRET;
    if (HAS_ANY_PREFIX(text, length, reserved_variable_prefixes))
        return SETTINGS_FAULT_ENVIRONMENT_RESERVED;
    if (HAS_ANY_PREFIX(text, length, config_yml_only_prefixes))
        return SETTINGS_FAULT_ENVIRONMENT_OF_FILE;
    for (const char *earlier_entry = registry->environment; earlier_entry < text;
         earlier_entry += strlen(earlier_entry) + 1)
        if (variable_name_length(earlier_entry) == length &&
            memcmp(earlier_entry, text, length) == 0)
            return SETTINGS_FAULT_DUPLICATE_VARIABLE;
    if (HAS_ANY_PREFIX(text, length, discouraged_variable_prefixes))
        return SETTINGS_FAULT_ENVIRONMENT_BESIDE_FILE;
    return SETTINGS_FAULT_NONE;
}
