/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/compose/plan.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/distribution/yaml_value.h"

#define ENV_SPECIAL_CHARS "$#:'\"\\\n"
#define DEFAULT_FILES     "compose.yaml compose.yml docker-compose.yaml docker-compose.yml"
#define DEFAULT_OVERRIDES                                                                          \
    "compose.override.yaml compose.override.yml docker-compose.override.yaml docker-compose.override.yml"

static enum setup_compose_relay choose_relay(const struct setup_compose_facts *facts)
{
    if (!facts->has_other_services && !facts->has_neighbors)
        return SETUP_COMPOSE_RELAY_NONE;
    if (facts->keeps_local_proxy)
        return SETUP_COMPOSE_RELAY_IN_PLACE;
    return facts->has_network_mode ? SETUP_COMPOSE_RELAY_NONE : SETUP_COMPOSE_RELAY_SEPARATE;
}

static enum setup_compose_driver choose_driver(const struct setup_compose_facts *facts,
                                               enum setup_compose_relay relay)
{
    const bool is_empty = relay == SETUP_COMPOSE_RELAY_NONE && !facts->has_other_services;
    const bool ends_with_registry =
        facts->unit_is_in_foreground &&
        (facts->unit_ends_with_any_container || !facts->has_other_services);

    if (facts->unit_start_count == 1 && is_empty)
        return SETUP_COMPOSE_DRIVER_BLOCKED_UNIT;
    return ends_with_registry || facts->unit_has_environment ? SETUP_COMPOSE_DRIVER_UNIT
                                                             : SETUP_COMPOSE_DRIVER_COMMAND;
}

/* Whether the first path of `list` is in the project's directory, and has one of the names. */
static bool has_name(const struct setup_compose_plan *plan, const char *list, const char *names)
{
    const size_t length = strlen(plan->directory);
    char name[NAME_MAX];

    if (!string_has_prefix(list, plan->directory) || list[length] != '/')
        return false;
    list += length + 1;
    return strbuf_format_exact(name, sizeof(name), "%.*s", (int)strcspn(list, ","), list) == 0 &&
           yaml_value_is_choice(names, name, true);
}

static enum setup_compose_file choose_file(const struct setup_compose_facts *facts,
                                           const struct setup_compose_plan *plan)
{
    const char *comma = strchr(plan->files, ',');
    const bool reads_default_env =
        plan->env_files[0] == '\0' || has_name(plan, plan->env_files, ".env");

    if (facts->unit_selects_files || facts->script_selects_files || !reads_default_env)
        return SETUP_COMPOSE_FILE_EDITED;
    if (facts->has_file_list_in_env)
        return SETUP_COMPOSE_FILE_LISTED;
    if (facts->has_unused_override || !has_name(plan, plan->files, DEFAULT_FILES))
        return SETUP_COMPOSE_FILE_EDITED;
    if (!comma)
        return SETUP_COMPOSE_FILE_OVERRIDE;
    return has_name(plan, comma + 1, DEFAULT_OVERRIDES) && !strchr(comma + 1, ',')
               ? SETUP_COMPOSE_FILE_LISTED
               : SETUP_COMPOSE_FILE_EDITED;
}

int setup_compose_plan_decide(const struct setup_compose_facts *facts,
                              struct setup_compose_plan *plan)
{
    const char *files = plan->files, *comma = strrchr(files, ','), *suffix = strrchr(files, '.');

    plan->relay = choose_relay(facts);
    plan->driver = choose_driver(facts, plan->relay);
    plan->file = choose_file(facts, plan);
    if (plan->file == SETUP_COMPOSE_FILE_LISTED &&
        (facts->cannot_extend_env || strpbrk(files, ENV_SPECIAL_CHARS) ||
         strpbrk(plan->directory, ENV_SPECIAL_CHARS)))
        plan->file = SETUP_COMPOSE_FILE_EDITED;
    if (plan->file == SETUP_COMPOSE_FILE_OVERRIDE)
        return strbuf_format_exact(plan->path, PATH_MAX, "%.*s.override%s", (int)(suffix - files),
                                   files, suffix);
    if (plan->file == SETUP_COMPOSE_FILE_LISTED)
        return strbuf_format_exact(plan->path, PATH_MAX, "%s/compose.regha.yml", plan->directory);
    return strbuf_format_exact(plan->path, PATH_MAX, "%s", comma ? comma + 1 : files);
}
