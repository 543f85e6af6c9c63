/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_check.h"

#include <string.h>

#include "base/macro.h"

/* Each with all names that begin so. */
static const char *const reserved[] = {"REGISTRY_STORAGE_MAINTENANCE"};
static const char *const read_of_file[] = {
    "REGISTRY_AUTH",      "REGISTRY_HTTP_ADDR", "REGISTRY_HTTP_DRAINTIMEOUT",
    "REGISTRY_HTTP_HOST", "REGISTRY_HTTP_NET",  "REGISTRY_HTTP_TLS",
};

/* Regha gets along without these; what it derives of the file is then not what the registry does. */
static const char *const better_in_file[] = {
    "REGISTRY_HTTP_DEBUG_ADDR",
    "REGISTRY_HTTP_PREFIX",
    "REGISTRY_MIDDLEWARE",
};

static bool is_letter(char byte)
{
    return (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') || byte == '_';
}

/* The length of the name in NAME=value; 0: a registry may not be given such a variable. */
static size_t variable_length(const char *text)
{
    size_t length = 0;

    while (is_letter(text[length]) || (length > 0 && text[length] >= '0' && text[length] <= '9'))
        length++;
    return text[length] != '=' || (length >= 3 && memcmp(text, "LD_", 3) == 0) ? 0 : length;
}

/* Before the '='. */
static bool has_word(const char *text, size_t length, const char *word)
{
    return memmem(text, length, word, strlen(word)) != NULL;
}

static bool is_secret(const char *text, size_t length)
{
    return has_word(text, length, "SECRET") || has_word(text, length, "PASSWORD") ||
           (length >= 6 && memcmp(text + length - 6, "_TOKEN", 6) == 0);
}

static bool begins(const char *text, size_t length, const char *const *words, size_t count)
{
    for (size_t at = 0; at < count; at++)
        if (length >= strlen(words[at]) && memcmp(text, words[at], strlen(words[at])) == 0)
            return true;
    return false;
}

#define BEGINS(text, length, words) begins(text, length, words, ARRAY_SIZE(words))

enum settings_fault settings_check_environment_variable(const struct settings_registry *registry,
                                                        const char *text)
{
    const size_t length = variable_length(text);

    if (length == 0)
        return SETTINGS_FAULT_ENVIRONMENT;
    if (is_secret(text, length))
        return SETTINGS_FAULT_ENVIRONMENT_SECRET;
    if (BEGINS(text, length, reserved))
        return SETTINGS_FAULT_ENVIRONMENT_RESERVED;
    if (BEGINS(text, length, read_of_file))
        return SETTINGS_FAULT_ENVIRONMENT_OF_FILE;
    for (const char *before = registry->environment; before < text; before += strlen(before) + 1)
        if (variable_length(before) == length && memcmp(before, text, length) == 0)
            return SETTINGS_FAULT_ENVIRONMENT_TWICE;
    if (BEGINS(text, length, better_in_file))
        return SETTINGS_FAULT_ENVIRONMENT_BESIDE_FILE;
    return SETTINGS_FAULTS;
}
