/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/screen.h"

#include <errno.h>
#include <stdlib.h>

#include "base/net/url.h"
#include "supervisord/console/health/health.h"
#include "supervisord/console/health/outline.h"
#include "supervisord/console/health/remedy.h"
#include "supervisord/world/service.h"

#define COLUMNS_MIN       40
#define COLUMNS_MAX       120 /* Longer lines are hard to read. */
#define INDENT            2
#define CLOSING_LINES     2  /* The omissions and the verdict, */
#define CLOSING_WIDTH_MAX 80 /* each of which wraps on a narrower screen. */
#define CODE_BYTES        64 /* With its brackets and a space. */
#define SHELL_ROWS        2  /* The command, and the next prompt. */

struct screen {
    const struct world *world;
    struct health_outline outline;
    FILE *out;
    size_t columns, row_limit, used_rows;
    /* The node whose command is changing the storage, or NULL. */
    const char *joining_node;
    /* That node, and those without their storage's mount. */
    bool is_node_unprepared[SETTINGS_NODES_MAX];
    char last_note[HEALTH_TEXT_BYTES];
    const char *lost_name; /* The public name whose failed lookup is on the screen, or NULL. */
    /* "[code] " of each issue that is not on the screen. A script can have a terminal too. */
    char omitted_codes[HEALTH_CODE_COUNT * CODE_BYTES];
    size_t shown_count, omitted_problem_count, omitted_detail_count;
};

int health_screen_parse_size(const char *text, struct health_screen_size *ret_size, struct err *err)
{
    char *end = NULL;
    const long columns = strtol(text, &end, 10);
    const long rows = *end == 'x' ? strtol(end + 1, &end, 10) : 0;

    if (columns <= 0 || rows <= 0 || *end != '\0')
        return err_set(err, EINVAL, "--screen needs the columns and rows, such as 80x24");
    *ret_size = (struct health_screen_size){(size_t)columns, (size_t)rows};
    return 0;
}

/* Selection. */

/* The text is that of admin_garage_files_put_record(), in every release. */
static const char *find_joining_node(const struct world *world)
{
    /* Waiting is no remedy while a node is missing. */
    for (size_t i = 0; i < world->node_count; i++)
        if (!world->nodes[i]->is_local && !world->nodes[i]->is_reachable)
            return NULL;
    for (size_t i = 0; i < world->node_count; i++) {
        const char *name = world->nodes[i]->settings.name;
        char phrase[MANAGED_STORE_PENDING_BYTES];

        strbuf_format_message(phrase, sizeof(phrase), "a command on %s,", name);
        if (strstr(world->pending_store_work, phrase))
            return name;
    }
    return NULL;
}

static bool is_on_node(const struct health_issue *issue, const struct world_node *node)
{
    return issue->symptom.host_hash == peer_status_hash_name(node->settings.name);
}

static bool is_routine(const struct screen *screen, const struct health_issue *note)
{
    const struct world_registry *registry = world_find_registry(screen->world, note->object_name);

    return note->code == HEALTH_CODE_CACHE_SIZE ||
           (note->code == HEALTH_CODE_REGISTRY_NO_LOGIN && registry &&
            settings_cache_is_managed(&registry->settings.cache));
}

/* Whether the issue is to be expected while its node joins or lacks its storage. */
static bool is_side_effect(const struct screen *screen, const struct health_issue *line)
{
    static const bool is_expected[HEALTH_CODE_COUNT] = {
        [HEALTH_CODE_REQUIREMENT_UNMET] = true,      [HEALTH_CODE_PEER_MORE_PROBLEMS] = true,
        [HEALTH_CODE_REGISTRY_STARTING] = true,      [HEALTH_CODE_PROBE_INCONCLUSIVE] = true,
        [HEALTH_CODE_CACHE_UNTRIMMED] = true,        [HEALTH_CODE_STORAGE_SPACE_UNKNOWN] = true,
        [HEALTH_CODE_STORAGE_DISK_UNTESTED] = true,  [HEALTH_CODE_STORAGE_BLOCKS_UNCHECKED] = true,
        [HEALTH_CODE_STORAGE_SERVER_MISSING] = true, [HEALTH_CODE_GARAGE_UNCHECKED] = true,
    };
    const struct world *world = screen->world;
    const enum health_code code = health_code_find(line->code_name);

    if (code == HEALTH_CODE_COUNT || !is_expected[code])
        return false;
    for (size_t i = 0; i < world->node_count; i++)
        if (screen->is_node_unprepared[i] && is_on_node(line, world->nodes[i]))
            return line->symptom.fault != HEALTH_FAULT_MOUNT_MISSING;
    return false;
}

/* Returns the name whose failed lookup on this node the issue reports, or NULL. */
static const char *find_lost_name(const struct screen *screen, const struct health_issue *line)
{
    if (line->code != HEALTH_CODE_PUBLIC_URL_FAILING && line->code != HEALTH_CODE_NAME_UNRESOLVED)
        return NULL;
    for (size_t i = 0; i < screen->world->registry_count; i++) {
        const struct world_registry *registry = screen->world->registries[i];

        if (line->symptom.registry_hash == peer_status_hash_name(registry->settings.params.name) &&
            registry->settings.public_name[0] != '\0' &&
            registry->check.pull.state == CHECK_VERDICT_FAILS &&
            registry->check.pull.step == PROBE_CHECK_NAME)
            return registry->settings.public_name;
    }
    return NULL;
}

/* A registry and its caches have the same name and certificate. */
static bool is_repeated(const struct screen *screen, const struct health_issue *line)
{
    const char *name = find_lost_name(screen, line);

    if (name && screen->lost_name && strcmp(name, screen->lost_name) == 0)
        return true;
    return line->worst_level == HEALTH_NOTICE && strcmp(line->message, screen->last_note) == 0;
}

static void set_code_omitted(struct screen *screen, const char *code_name, bool is_omitted)
{
    char *codes = screen->omitted_codes, code[CODE_BYTES];

    strbuf_format_message(code, sizeof(code), "[%s] ", code_name);
    char *found = strstr(codes, code);
    if (found && !is_omitted)
        memmove(found, found + strlen(code), strlen(found) - strlen(code) + 1);
    else if (!found && is_omitted)
        strncat(codes, code, sizeof(screen->omitted_codes) - strlen(codes) - 1);
}

static void add_issue(void *owner, const struct health_issue *found)
{
    struct screen *screen = owner;
    struct health_issue issue = *found;
    const bool is_mount = issue.symptom.fault == HEALTH_FAULT_MOUNT_MISSING;
    const bool is_join =
        screen->joining_node && issue.symptom.fault == HEALTH_FAULT_STORE_UNFINISHED;

    if (is_join && issue.reporter)
        return;
    if (is_join) {
        issue.symptom.host_hash = peer_status_hash_name(screen->joining_node);
        strbuf_format_message(issue.message, sizeof(issue.message),
                              "node %s is joining, or a command there is changing the storage",
                              screen->joining_node);
        strbuf_format_message(
            issue.hint, sizeof(issue.hint),
            "wait for it to end. If it was interrupted, run reghactl setup --yes on %s",
            screen->joining_node);
    }
    for (size_t i = 0; (is_mount || is_join) && i < screen->world->node_count; i++)
        screen->is_node_unprepared[i] |= is_on_node(&issue, screen->world->nodes[i]);
    /* No other note may hide a problem. */
    if (issue.level == HEALTH_NOTICE && !is_mount)
        issue.symptom.fault = HEALTH_FAULT_UNRELATED;
    set_code_omitted(screen, issue.code_name, true);
    health_outline_add(&screen->outline, &issue);
}

/* Layout. */

/* Breaks `text` at spaces, and returns its rows. Only counts them if `out` is NULL. */
static size_t write_wrapped(const char *text, size_t indent, size_t columns, FILE *out)
{
    size_t rows = 0;

    for (; *text != '\0'; indent = INDENT) {
        size_t length = strlen(text);

        if (indent + length > columns) {
            const char *space = memrchr(text, ' ', columns - indent + 1);

            length = space ? (size_t)(space - text) : strcspn(text, " ");
        }
        if (out)
            fprintf(out, "%*s%.*s\n", (int)indent, "", (int)length, text);
        rows += (indent + length + columns - 1) / columns; /* The terminal breaks a long word. */
        text += length + strspn(text + length, " ");
    }
    return rows;
}

static void add_service(struct strbuf *line, const char *subject, const char *predicate,
                        const char *step)
{
    strbuf_format(line, " %s %s", subject, predicate);
    if (step)
        strbuf_format(line, " (%s)", step);
    strbuf_add(line, ".");
}

static void write_services(struct screen *screen, struct monotime now)
{
    for (size_t i = 0; i < screen->world->registry_count; i++) {
        const struct world_registry *registry = screen->world->registries[i];
        const struct world_service service = world_service_evaluate(screen->world, registry, now);
        const char *address = url_split(registry->settings.client_url).authority.start;
        const char *name = registry->settings.params.name;
        char text[HEALTH_TEXT_BYTES];
        struct strbuf line = strbuf_from_buffer(text, sizeof(text));

        strbuf_add(&line, address[0] != '\0' ? address : name);
        if (registry->settings.is_pull_through_cache)
            strbuf_format(&line, " (cache %s)", name);
        strbuf_add(&line, ":");
        add_service(&line, "Pulls", world_service_describe(service.pulls, service.pull_clients),
                    service.pull_step);
        if (!registry->settings.is_pull_through_cache)
            add_service(&line, "Pushes",
                        world_service_describe(service.pushes, service.push_clients),
                        service.push_step);
        screen->used_rows += write_wrapped(text, 0, screen->columns, screen->out);
    }
}

/* Returns "" if the message names the node, or concerns the whole cluster. */
static const char *get_unnamed_node(const struct screen *screen, const struct health_issue *line)
{
    const char *name = settings_get_local_node_name(screen->world->settings);

    if (line->reporter || line->is_cluster_wide || line->is_peer_problem ||
        line->symptom.host_hash != peer_status_hash_name(name) ||
        string_has_prefix(line->message, "node "))
        return "";
    return name;
}

/* Returns false if the screen has no room. */
static bool write_cause(struct screen *screen, const struct health_issue *line)
{
    const char *node = get_unnamed_node(screen, line);
    char cause[2 * HEALTH_TEXT_BYTES], remedy[HEALTH_TEXT_BYTES];

    strbuf_format_message(cause, sizeof(cause), "%s: %s%s%s [%s]",
                          health_level_name(line->worst_level), node, node[0] != '\0' ? ": " : "",
                          line->message, line->code_name);
    health_remedy_format(line, remedy);
    /* The rows stay used, so that no less severe cause takes this one's place. */
    screen->used_rows += write_wrapped(cause, 0, screen->columns, NULL) +
                         write_wrapped(remedy, INDENT, screen->columns, NULL);
    const size_t code_rows = write_wrapped(screen->omitted_codes, INDENT, screen->columns, NULL);
    if (screen->used_rows + code_rows > screen->row_limit && screen->shown_count > 0)
        return false;
    set_code_omitted(screen, line->code_name, false);
    if (!screen->lost_name)
        screen->lost_name = find_lost_name(screen, line);
    write_wrapped(cause, 0, screen->columns, screen->out);
    write_wrapped(remedy, INDENT, screen->columns, screen->out);
    return true;
}

static void write_line(void *owner, const struct health_issue *line)
{
    struct screen *screen = owner;
    const bool is_note = line->worst_level == HEALTH_NOTICE;
    const bool is_detail = line->is_consequence || is_repeated(screen, line) ||
                           is_routine(screen, line) || is_side_effect(screen, line);

    if (is_note)
        memcpy(screen->last_note, line->message, sizeof(screen->last_note));
    if (!is_detail && write_cause(screen, line))
        screen->shown_count++;
    else if (is_detail || is_note)
        screen->omitted_detail_count++;
    else
        screen->omitted_problem_count++;
}

static void write_omissions(const struct screen *screen)
{
    const size_t problems = screen->omitted_problem_count, details = screen->omitted_detail_count;
    char text[CLOSING_WIDTH_MAX];
    struct strbuf list = strbuf_from_buffer(text, sizeof(text));

    if (problems > 0)
        strbuf_format(&list, "%zu more problem%s", problems, problems == 1 ? "" : "s");
    if (details > 0)
        strbuf_add_item(&list, " and ", "%zu %s", details,
                        details == 1 ? "note or consequence" : "notes or consequences");
    if (list.length > 0)
        fprintf(screen->out, "Add --all to see %s.\n", text);
    write_wrapped(screen->omitted_codes, INDENT, screen->columns, screen->out);
}

void health_screen_write(const struct world *world, struct monotime now,
                         struct health_screen_size size, FILE *out)
{
    const size_t reserved_rows =
        SHELL_ROWS + (size.columns < CLOSING_WIDTH_MAX ? 2 * CLOSING_LINES : CLOSING_LINES);
    struct screen screen = {
        .world = world,
        .outline = {.node_count = world->node_count, .on_line = write_line, .owner = &screen},
        .out = out,
        .columns = size.columns < COLUMNS_MIN ? COLUMNS_MIN : MIN(size.columns, COLUMNS_MAX),
        .row_limit = size.rows > reserved_rows ? size.rows - reserved_rows : 0,
        .joining_node = find_joining_node(world),
    };

    write_services(&screen, now);
    /* The notes come first, so that a missing mount precedes the other causes of its level. */
    health_for_each_note(world, now, add_issue, &screen);
    health_for_each_problem(world, now, add_issue, &screen);
    health_outline_finish(&screen.outline);
    write_omissions(&screen);
}
