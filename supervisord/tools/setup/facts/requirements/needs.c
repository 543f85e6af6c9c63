/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/requirements/needs.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/setup/facts/ports.h"
#include "supervisord/tools/setup/facts/requirements/gap.h"
#include "supervisord/tools/setup/system/garage/metadata.h"
#include "supervisord/tools/setup/system/package.h"
#include "supervisord/tools/setup/system/port_limit.h"

#define UNIT_BYTES 8192

/* What struct requirements_input points to. */
struct parsed_files {
    struct registry_config_info configs[SETTINGS_REGISTRIES_MAX];
    struct registry_storage storage;
    char metadata_directory[PATH_MAX], garage_program[PATH_MAX];
};

/* Returns the word after `key` in a unit's file, or NULL. */
static char *read_unit_path(const char *file, const char *key, char path[PATH_MAX])
{
    char text[UNIT_BYTES];
    const char *value = file_read_start(file, text, sizeof(text)) > 0 ? strstr(text, key) : NULL;

    if (!value)
        return NULL;
    value += strlen(key);
    strbuf_format_message(path, PATH_MAX, "%.*s", (int)strcspn(value, " \n"), value);
    return path;
}

static void read_garage_unit(struct parsed_files *parsed, struct requirements_input *input)
{
    char *metadata = read_unit_path(SETUP_GARAGE_METADATA_DROP_IN,
                                    "\nRequiresMountsFor=", parsed->metadata_directory);

    input->metadata_directory = metadata ? dirname(metadata) : NULL;
    input->garage_program =
        read_unit_path(SETUP_GARAGE_UNIT_PATH, "\nExecStart=", parsed->garage_program);
}

static int parse_registries(const struct admin_snapshot *files, struct parsed_files *parsed,
                            struct requirements_input *input, struct err *err)
{
    for (size_t i = 0; i < input->settings->registry_count; i++) {
        const struct registry_params *params = &input->settings->registries[i].params;
        char path[PATH_MAX];
        const int r = admin_stage_parse_storage(files, params, &parsed->configs[i],
                                                i == 0 ? &parsed->storage : NULL, err);

        /* Setup manages only the first registry, so an error in another does not stop it. */
        if (r < 0 && i == 0)
            return r;
        snprintf(path, sizeof(path), REQUIREMENTS_CERTBOT_FORMAT, params->name);
        const struct admin_file *options = admin_snapshot_find(files, path);
        input->registries[i].config = r == 0 ? &parsed->configs[i] : NULL;
        input->registries[i].certbot_options = options ? options->data : NULL;
    }
    return 0;
}

int setup_needs_derive(struct setup_needs *needs, const struct settings *settings,
                       const struct admin_snapshot *files, struct err *err)
{
    struct requirements_input input = {.settings = settings};
    struct parsed_files *parsed = calloc(1, sizeof(*parsed));

    if (!parsed)
        return err_set(err, ENOMEM, "out of memory");
    const int r = parse_registries(files, parsed, &input, err);
    /* An adoption gets its proxy only at the cutover. */
    if (!parsed->configs[0].adoption.uses_node_proxy)
        parsed->configs[0].has_node_proxy |= needs->expects_node_proxy;
    if (parsed->storage.driver == REGISTRY_STORAGE_FILESYSTEM)
        input.image_directory = parsed->storage.directory;
    if (needs->is_installed)
        read_garage_unit(parsed, &input);
    else if (needs->garage)
        input.metadata_directory = needs->garage->metadata_directory;
    requirements_derive(&input, &needs->list);
    explicit_bzero(&parsed->storage, sizeof(parsed->storage));
    free(parsed);
    return r;
}

static uint16_t find_privileged_port(const struct setup_needs *needs)
{
    /* Before the installation, the program on the first registry's port can be an old registry. */
    bool ignores_listener = !needs->is_installed;
    struct peer_status_gap gap;
    uint16_t lowest = 0;

    REQUIREMENTS_FOR_EACH (item, &needs->list) {
        if (item->kind != REQUIREMENT_PORT_LIMIT)
            continue;
        const bool is_unmet =
            ignores_listener ? item->port < setup_port_limit_read() : setup_gap_find(item, &gap);
        if (is_unmet && (lowest == 0 || item->port < lowest))
            lowest = item->port;
        ignores_listener = false;
    }
    return lowest;
}

int setup_needs_find_unmet(struct setup_needs *needs, bool is_lenient, struct err *err)
{
    struct peer_status_gap gap;

    REQUIREMENTS_FOR_EACH (item, &needs->list) {
        if (item->package[0] != '\0' && setup_gap_find(item, &gap) && setup_package_can_install())
            needs->packages[needs->package_count++] = item;
        if (item->kind == REQUIREMENT_UNIT && setup_gap_find(item, &gap))
            needs->units[needs->unit_count++] = item;
    }
    needs->privileged_port = find_privileged_port(needs);
    if (is_lenient)
        return 0;
    REQUIREMENTS_FOR_EACH (item, &needs->list)
        if (strcmp(item->name, REQUIREMENTS_NGINX_PATH) == 0 && !setup_package_can_install())
            return setup_ports_check_nginx(err);
    return 0;
}
