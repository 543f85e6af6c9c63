/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/facts/requirements/gap.h"

#include <glob.h>
#include <sys/stat.h>

#include "base/net/port_owner.h"
#include "base/strbuf.h"
#include "supervisord/cluster/mount_gap.h"
#include "supervisord/distribution/registry_version.h"
#include "supervisord/tools/setup/facts/requirements/placement.h"
#include "supervisord/tools/setup/system/command.h"
#include "supervisord/tools/setup/system/port_limit.h"

#define SYSTEMD_PATH_PATTERN "{/usr/local/sbin,/usr/local/bin,/usr/sbin,/usr/bin,/snap/bin}/"
/* Where the system's packages, pip and snap install a plugin. */
#define PLUGIN_PATTERN "{{/usr,/usr/local,/opt/*}/lib/python3*/*-packages,/snap}/certbot?"

#define SET_TEXT(gap, ...) strbuf_format_message((gap)->text, sizeof((gap)->text), __VA_ARGS__)
#define SET_REMEDY(gap, ...)                                                                       \
    strbuf_format_message((gap)->remedy, sizeof((gap)->remedy), __VA_ARGS__)

/* Whether a file matches that has one of the bits in `mode`. */
static bool has_match(const char *prefix, const char *name, mode_t mode)
{
    char pattern[PATH_MAX];
    struct stat status;
    glob_t paths;
    bool is_found = false;

    if (strbuf_format_exact(pattern, sizeof(pattern), "%s%s", prefix, name) < 0 ||
        glob(pattern, GLOB_BRACE, NULL, &paths) != 0)
        return false;
    for (size_t i = 0; i < paths.gl_pathc; i++)
        is_found |= stat(paths.gl_pathv[i], &status) == 0 && (status.st_mode & mode);
    globfree(&paths);
    return is_found;
}

static bool has_plugin(const char *name)
{
    char pattern[SETTINGS_PATH_BYTES];

    snprintf(pattern, sizeof(pattern), "%s", name);
    /* A Python module has underscores instead. */
    for (char *hyphen; (hyphen = strchr(pattern, '-'));)
        *hyphen = '?';
    return has_match(PLUGIN_PATTERN, pattern, S_IFMT);
}

static bool describe_missing(const struct requirement *item, struct peer_status_gap *gap)
{
    const struct registry_version *version = registry_version_find_by_program(item->name);

    SET_TEXT(gap, "%s is missing, which is needed for %s", item->name, item->purpose);
    if (item->package[0] != '\0')
        SET_REMEDY(gap, "run reghactl setup, or install %s", item->package);
    else if (item->kind == REQUIREMENT_PROGRAM)
        SET_REMEDY(gap, "install %s", version ? version->package : "that program");
    else if (string_has_prefix(item->name, "/etc/systemd/"))
        SET_REMEDY(gap, "run reghactl setup --directory PATH, with the directory of the images");
    else
        SET_REMEDY(gap, "restore that file");
    return true;
}

static bool has_property(const char *unit, const char *name, const char *line)
{
    char value[32];

    return setup_command_query(value, sizeof(value), "systemctl show --value --property=%s %s",
                               name, unit) &&
           strcmp(value, line) == 0;
}

static bool is_unit_off(const struct requirement *item)
{
    const char *unit = item->name;

    /* Setup starts these in its own steps, and a stop has its own health code. */
    if (item->unit == REQUIREMENT_UNIT_REGHAD || item->unit == REQUIREMENT_UNIT_GARAGE)
        return has_property(unit, "UnitFileState", "disabled\n") &&
               setup_command_check_unit_state("is-active", unit);
    /* The operator declines the drain by masking its unit. */
    if (item->unit == REQUIREMENT_UNIT_DRAIN && has_property(unit, "LoadState", "masked\n"))
        return false;
    return !setup_command_check_unit_state("is-enabled", unit) ||
           (item->unit == REQUIREMENT_UNIT_PROXY &&
            !setup_command_check_unit_state("is-active", unit));
}

static bool find_unit_gap(const struct requirement *item, struct peer_status_gap *gap)
{
    SET_TEXT(gap, "%s, %s, is disabled or stopped", item->name, item->purpose);
    SET_REMEDY(gap, "run systemctl enable --now %s", item->name);
    return setup_command_has_systemd() && is_unit_off(item);
}

/* regha listens on its other ports all the time, so a conflict there shows at once. */
static bool find_port_gap(const struct requirement *item, struct peer_status_gap *gap)
{
    struct port_owner owner;

    if (item->service != REQUIREMENT_SERVICE_CHALLENGE || !port_owner_exists("", item->port))
        return false;
    port_owner_find("", item->port, &owner);
    if (strcmp(owner.process_name, "certbot") == 0 ||
        strcmp(owner.systemd_unit, "regha-certbot.service") == 0)
        return false;
    port_owner_describe(&owner, gap->text, sizeof(gap->text));
    SET_TEXT(gap, "%s, but is needed for %s", gap->text, item->purpose);
    if (strcmp(owner.process_name, "nginx") == 0)
        SET_REMEDY(gap,
                   "remove nginx's sites from that port, or run systemctl disable --now nginx");
    else
        SET_REMEDY(gap, "stop that program, or give it another port");
    return true;
}

/* A registry that listens anyway has a capability from the operator. */
static bool find_port_limit_gap(const struct requirement *item, struct peer_status_gap *gap)
{
    SET_TEXT(gap, SETUP_PORT_LIMIT_SYSCTL " keeps %s from port %u", item->purpose, item->port);
    SET_REMEDY(gap, "run reghactl setup --prepare");
    return item->port < setup_port_limit_read() && !port_owner_exists("", item->port);
}

static bool find_mount_gap(const struct requirement *item, enum setup_placement placement,
                           struct peer_status_gap *gap)
{
    static const char *const problems[SETUP_PLACEMENT_COUNT] = {
        [SETUP_PLACEMENT_MISSING] = "does not exist",
        [SETUP_PLACEMENT_UNMOUNTED] = "is not mounted as in /etc/fstab",
        [SETUP_PLACEMENT_UNRESPONSIVE] = "does not respond",
        [SETUP_PLACEMENT_EMPTY] = "is empty and on the root file system",
    };

    if (!problems[placement])
        return false;
    SET_TEXT(gap, "%s, the directory for %s, %s", item->name, item->purpose, problems[placement]);
    SET_REMEDY(gap, MOUNT_GAP_REMEDY);
    return true;
}

bool setup_gap_find(const struct requirement *item, struct peer_status_gap *ret_gap)
{
    switch (item->kind) {
    case REQUIREMENT_PROGRAM:
        return !has_match(item->name[0] == '/' ? "" : SYSTEMD_PATH_PATTERN, item->name, S_IXUSR) &&
               describe_missing(item, ret_gap);
    case REQUIREMENT_PLUGIN:
        return !has_plugin(item->name) && describe_missing(item, ret_gap);
    case REQUIREMENT_FILE:
        return !has_match("", item->name, S_IFMT) && describe_missing(item, ret_gap);
    case REQUIREMENT_UNIT:
        return find_unit_gap(item, ret_gap);
    case REQUIREMENT_PORT:
        return find_port_gap(item, ret_gap);
    case REQUIREMENT_MOUNT:
        return find_mount_gap(item, setup_placement_inspect(item->name), ret_gap);
    case REQUIREMENT_PORT_LIMIT:
        return find_port_limit_gap(item, ret_gap);
    case REQUIREMENT_VIP:
        break;
    }
    return false;
}

void setup_gap_add(struct peer_status_requirements *report, const struct peer_status_gap *gap)
{
    report->total_gap_count++;
    if (report->gap_count < PEER_STATUS_GAPS_MAX)
        report->gaps[report->gap_count++] = *gap;
}

static void add_mount(const struct requirement *item, struct peer_status_requirements *report)
{
    const enum setup_placement placement = setup_placement_inspect(item->name);
    const uint8_t bit = (uint8_t)(1U << item->mount);
    struct peer_status_gap gap = {.text = ""};

    if (find_mount_gap(item, placement, &gap))
        setup_gap_add(report, &gap);
    /* Of several registries' backups, the nodes compare the first. */
    if ((report->separate_mounts | report->root_mounts) & bit)
        return;
    if (placement == SETUP_PLACEMENT_SEPARATE)
        report->separate_mounts |= bit;
    if (placement == SETUP_PLACEMENT_ROOT)
        report->root_mounts |= bit;
}

void setup_gap_find_all(const struct requirements *list, struct peer_status_requirements *report)
{
    REQUIREMENTS_FOR_EACH (item, list) {
        struct peer_status_gap gap = {.text = ""};

        if (item->kind == REQUIREMENT_MOUNT)
            add_mount(item, report);
        else if (setup_gap_find(item, &gap))
            setup_gap_add(report, &gap);
    }
}

bool setup_gap_warn(const struct requirement *item)
{
    struct peer_status_gap gap;

    if (!setup_gap_find(item, &gap))
        return false;
    fprintf(stderr, "Warning: %s; %s.\n", gap.text, gap.remedy);
    return true;
}
