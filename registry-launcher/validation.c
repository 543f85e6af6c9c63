/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/validation.h"

#include <string.h>

#include "base/monotime.h"
#include "base/registry_environment.h"
#include "base/string_list.h"
#include "base/text/ascii.h"

/*
 * Upper limit for the drain timeout. A larger value was most likely given in the wrong time unit.
 */
#define DRAIN_TIMEOUT_MAX_NS   (REGISTRY_DRAIN_TIMEOUT_MAX_H * NS_PER_HOUR)
#define COMMAND_TIMEOUT_MAX_NS (3600 * NS_PER_S)

bool registry_validation_is_valid_name(const char *name)
{
    if (!ascii_is_alnum_or(name[0], ""))
        return false;
    for (const char *cursor = name; *cursor != '\0'; cursor++)
        if (!ascii_is_alnum_or(*cursor, "._-"))
            return false;
    return true;
}

size_t
registry_validation_split_string_list(const char *list, size_t list_bytes,
                                      const char *strings[REGISTRY_STRING_LIST_ITEMS_MAX + 1])
{
    size_t count = 0;

    for (size_t i = 0; i < list_bytes && count < REGISTRY_STRING_LIST_ITEMS_MAX;
         i += strlen(list + i) + 1)
        strings[count++] = list + i;
    strings[count] = NULL;
    return count;
}

/* Whether `list` has at most `max_count` non-empty strings, each terminated within the buffer. */
static bool is_string_list(const char *list, size_t list_bytes, size_t max_count)
{
    size_t count = 0;

    if (list_bytes > REGISTRY_STRING_LIST_BYTES)
        return false;
    if (list_bytes == 0)
        return true;
    if (list[list_bytes - 1] != '\0')
        return false;
    for (size_t i = 0; i < list_bytes; i += strlen(list + i) + 1, count++)
        if (list[i] == '\0')
            return false;
    return count <= max_count;
}

static bool is_valid_environment(const char *list, size_t list_bytes)
{
    if (!is_string_list(list, list_bytes, REGISTRY_STRING_LIST_ITEMS_MAX))
        return false;
    STRING_LIST_FOR_EACH (item, list, list_bytes)
        if (!registry_environment_is_valid_variable(item))
            return false;
    return true;
}

static bool is_digest(const char *text)
{
    const size_t length = strspn(text, "0123456789abcdef");

    return length == REGISTRY_DIGEST_BYTES - 1 && text[length] == '\0';
}

static bool is_path_list(const char *list, size_t list_bytes, size_t max_count)
{
    if (!is_string_list(list, list_bytes, max_count))
        return false;
    STRING_LIST_FOR_EACH (item, list, list_bytes)
        if (item[0] != '/')
            return false;
    return true;
}

static bool is_valid_restart_policy(const struct registry_restart_policy *restart_policy)
{
    return restart_policy->window_ns >= 0 && restart_policy->initial_delay_ns >= 0 &&
           restart_policy->max_delay_ns >= restart_policy->initial_delay_ns;
}

const char *
registry_validation_check_registry_desired_state(const struct registry_desired_state *desired_state)
{
    const struct registry_params *params = &desired_state->params;

    if (!registry_validation_is_valid_name(params->name))
        return "the name may contain only letters, digits, '.', '_' and '-'";
    if (params->config_path[0] != '/')
        return "the path of the configuration file must be absolute";
    if (params->argv_bytes == 0 ||
        !is_string_list(params->argv, params->argv_bytes, REGISTRY_STRING_LIST_ITEMS_MAX))
        return "the command must be a list of strings";
    if (params->argv[0] != '/')
        return "the command must begin with an absolute path";
    if (!is_valid_environment(params->environment, params->environment_bytes))
        return "the environment must be a list of NAME=value without dynamic loader variables";
    if (params->environment_file[0] != '\0' && params->environment_file[0] != '/')
        return "the path of the environment file must be absolute";
    if (!is_path_list(params->files, params->files_bytes, REGISTRY_STRING_LIST_ITEMS_MAX))
        return "the files must be a list of absolute paths";
    if (desired_state->bundle_digest[0] != '\0' && !is_digest(desired_state->bundle_digest))
        return "the digest of the configuration bundle is invalid";
    if (params->drain_timeout_ns < 0 || params->drain_timeout_ns > DRAIN_TIMEOUT_MAX_NS)
        return "the drain timeout is out of range (at most 24 hours)";
    if (!is_valid_restart_policy(&params->restart_policy))
        return "the restart delays or limits are invalid";
    return NULL;
}

/*
 * Returns true if `text` is printable ASCII, as required for the values of a hook's environment
 * variables.
 */
static bool is_printable(const char *text)
{
    while (*text >= ' ' && *text <= '~')
        text++;
    return *text == '\0';
}

/*
 * NONE and STOP are valid for both kinds of hook; every other state belongs to either virtual
 * routers or registries.
 */
static bool is_valid_hook_state(const struct registry_hook_desired_state *desired_state,
                                unsigned state)
{
    const bool is_valid_for_any_hook =
        state == REGISTRY_HOOK_STATE_NONE || state == REGISTRY_HOOK_STATE_STOP;

    return is_valid_for_any_hook ||
           desired_state->is_registry_hook == (state >= REGISTRY_HOOK_REGISTRY_STATE_OFFSET);
}

static bool is_valid_timeout(int64_t timeout_ns)
{
    return timeout_ns > 0 && timeout_ns <= COMMAND_TIMEOUT_MAX_NS;
}

const char *registry_validation_check_hook_desired_state(
    const struct registry_hook_desired_state *desired_state)
{
    if (!registry_validation_is_valid_name(desired_state->name))
        return "the name may contain only letters, digits, '.', '_' and '-'";
    if (!is_valid_hook_state(desired_state, desired_state->state) ||
        !is_valid_hook_state(desired_state, desired_state->previous_state))
        return "the current or previous state is invalid for this kind of hook";
    if (!is_printable(desired_state->node_name) || !is_printable(desired_state->interface) ||
        !is_printable(desired_state->reason) || !is_printable(desired_state->addresses))
        return "a hook variable contains control characters";
    if (!is_path_list(desired_state->programs, desired_state->programs_bytes,
                      REGISTRY_HOOK_PROGRAMS_MAX))
        return "the hook programs must be a list of absolute paths";
    if (!is_valid_timeout(desired_state->timeout_ns))
        return "the timeout is out of range (at most 1 hour)";
    return NULL;
}

const char *registry_validation_check_exec_probe_desired_state(
    const struct registry_exec_probe_desired_state *desired_state)
{
    if (!registry_validation_is_valid_name(desired_state->name))
        return "the name may contain only letters, digits, '.', '_' and '-'";
    if (desired_state->argv[0] != '/' ||
        !is_string_list(desired_state->argv, desired_state->argv_bytes,
                        REGISTRY_STRING_LIST_ITEMS_MAX))
        return "the command must be a list that begins with an absolute path";
    if (!is_valid_timeout(desired_state->timeout_ns))
        return "the timeout is out of range (at most 1 hour)";
    return NULL;
}
