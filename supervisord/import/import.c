/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/import/import_merge.h"
#include "supervisord/import/import_model.h"
#include "supervisord/import/import_notify.h"
#include "supervisord/import/import_text.h"
#include "supervisord/import/import_translate.h"

/*
 * the imported configuration as a regha.conf, and its notes.
 */

struct writing {
    const struct import_config *config;
    struct arena *arena;
    FILE *out;
};

/* Those of announce{} are written apart. */
static const char *const keys[IMPORT_KEYS] = {
    [IMPORT_KEY_INTERFACE] = "interface",
    [IMPORT_KEY_VERSION] = "version",
    [IMPORT_KEY_ADVERT_INTERVAL] = "advert_interval",
    [IMPORT_KEY_PREEMPT] = "preempt",
    [IMPORT_KEY_PREEMPT_DELAY] = "preempt_delay",
    [IMPORT_KEY_LINK_DELAY] = "link_delay",
    [IMPORT_KEY_TRANSPORT] = "transport",
    [IMPORT_KEY_LEGACY_PASSWORD] = "legacy_password",
    [IMPORT_KEY_VIRTUAL_MAC] = "virtual_mac",
    [IMPORT_KEY_GROUP] = "group",
};

static void write_list(const struct writing *writing, const struct import_list *list)
{
    fputs("( ", writing->out);
    for (const struct import_item *item = list->first; item != NULL; item = item->next)
        fprintf(writing->out, "%s%s", item->text, item->next ? ", " : "");
    fputs(" );\n", writing->out);
}

static void write_node(const struct writing *writing, const struct import_node_line *node)
{
    FILE *const out = writing->out;

    fprintf(
        out, "  { name = %s; address = %s;", import_model_quote(writing->arena, node->name),
        import_model_quote(writing->arena, node->address.text ? node->address.text : "COMPLETE"));
    for (const struct import_item *item = node->addresses.first; item != NULL; item = item->next)
        fprintf(out, "%s%s%s", item == node->addresses.first ? " addresses = ( " : ", ",
                import_model_quote(writing->arena, item->text), item->next ? "" : " );");
    if (node->link_local.text != NULL)
        fprintf(out, " link_local = %s;",
                import_model_quote(writing->arena, node->link_local.text));
    if (node->priority.text != NULL)
        fprintf(out, " priority = %s;", node->priority.text);
    if (node->interface.text != NULL)
        fprintf(out, " interface = %s;", node->interface.text);
    fprintf(out, " }%s\n", node->next ? "," : "");
}

static void write_announce(const struct writing *writing, const struct import_router *router)
{
    const struct import_value *const repeat = &router->values[IMPORT_KEY_ANNOUNCE_REPEAT];
    const struct import_value *const refresh = &router->values[IMPORT_KEY_ANNOUNCE_REFRESH];

    if (repeat->text == NULL && refresh->text == NULL)
        return;
    fputs("    announce = {", writing->out);
    if (repeat->text != NULL)
        fprintf(writing->out, " repeat = %s;", repeat->text);
    if (refresh->text != NULL)
        fprintf(writing->out, " refresh = %s;", refresh->text);
    fputs(" };\n", writing->out);
}

static void write_router(const struct writing *writing, const struct import_router *router)
{
    const char *const program = import_notify_path(writing->arena, router);
    FILE *const out = writing->out;

    fprintf(out, "  {\n    name = %s;\n    vrid = %s;\n    addresses = ",
            import_model_quote(writing->arena, router->name),
            router->vrid.text ? router->vrid.text : "0");
    write_list(writing, &router->addresses);
    for (size_t key = 0; key < IMPORT_KEY_ANNOUNCE_REPEAT; key++)
        if (router->values[key].text != NULL)
            fprintf(out, "    %s = %s;\n", keys[key], router->values[key].text);
    if (router->priorities.count > 0) {
        fputs("    priorities = ", out);
        write_list(writing, &router->priorities);
    }
    write_announce(writing, router);
    if (router->requires.count > 0) {
        fputs("    requires = ", out);
        write_list(writing, &router->requires);
    }
    if (program != NULL)
        fprintf(out, "    on_transition = ( %s );\n", program);
    fprintf(out, "  }%s\n", router->next ? "," : "");
}

static void write_probe(const struct writing *writing, const struct import_probe *probe)
{
    FILE *const out = writing->out;
    const char *const url = probe->port != NULL
                                ? probe->port
                                : import_model_format(writing->arena, "exec://%s", probe->program);

    fprintf(out, "  {\n    name = %s;\n    type = \"%s\";\n    url = %s;\n",
            import_model_quote(writing->arena, probe->name), probe->port ? "tcp" : "exec",
            import_model_quote(writing->arena, url ? url : ""));
    if (probe->words.count > 0) {
        fputs("    arguments = ", out);
        write_list(writing, &probe->words);
    }
    fprintf(out, "    interval = %s;\n    timeout = %s;\n    rise = %d;\n    fall = %d;\n  }%s\n",
            import_model_duration(writing->arena, probe->interval_us),
            import_model_duration(writing->arena, probe->timeout_us), (int)probe->rise,
            (int)probe->fall, probe->next ? "," : "");
}

static void write_lists(const struct writing *writing)
{
    const struct import_config *const config = writing->config;

    fputs("nodes = (\n", writing->out);
    for (const struct import_node_line *node = config->nodes; node != NULL; node = node->next)
        write_node(writing, node);
    fputs(");\n\nvirtual_routers = (\n", writing->out);
    for (const struct import_router *router = config->routers; router; router = router->next)
        write_router(writing, router);
    fputs(");\n", writing->out);
    if (config->probes == NULL)
        return;
    fputs("\nprobes = (\n", writing->out);
    for (const struct import_probe *probe = config->probes; probe != NULL; probe = probe->next)
        write_probe(writing, probe);
    fputs(");\n", writing->out);
}

/* Programs that call the scripts for one state. */
static void write_programs(const struct writing *writing)
{
    for (const struct import_router *router = writing->config->routers; router != NULL;
         router = router->next)
        import_notify_write(router, writing->out);
}

static const struct {
    enum import_note_kind kind;
    const char *head;
} sections[] = {
    {IMPORT_NOTE_BY_HAND, "To be completed or decided by hand"},
    {IMPORT_NOTE_REFUSED, "Refused by reghad -t until it is mended"},
    {IMPORT_NOTE_BROKEN, "Not understood"},
    {IMPORT_NOTE_CHANGED, "Carried in other words"},
    {IMPORT_NOTE_LEFT_OUT, "Not carried"},
};

static void write_sections(const struct import_notes *notes, const char *prefix, FILE *out)
{
    for (size_t at = 0; at < ARRAY_SIZE(sections); at++) {
        if (notes->of_kind[sections[at].kind] == 0)
            continue;
        fprintf(out, "%s%s%s:\n", at > 0 && *prefix ? "#\n" : "", prefix, sections[at].head);
        char indented[8];
        snprintf(indented, sizeof(indented), "%s  ", prefix);
        import_note_write(notes, sections[at].kind, indented, out);
    }
}

/* The file; notes follow as comments at its end. */
static void import_write_config(const struct import_config *config, struct arena *arena,
                                const char *from, FILE *out)
{
    const struct writing writing = {config, arena, out};
    bool has_password = false;

    for (const struct import_router *router = config->routers; router; router = router->next)
        has_password = has_password || router->values[IMPORT_KEY_LEGACY_PASSWORD].text != NULL;
    fprintf(out, "# Made by reghad --import from%s.\n", from);
    fputs("# The same file goes to every node. What is to be done by hand is at the end.\n", out);
    if (has_password)
        fputs("# There is a password in it: mode 0640, root and group regha.\n", out);
    fputc('\n', out);
    write_lists(&writing);
    write_programs(&writing);
}

/* All notes, as comments or for a terminal. */
static void import_write_notes(const struct import_notes *notes, bool as_comments, FILE *out)
{
    if (as_comments && notes->first != NULL)
        fputc('\n', out);
    write_sections(notes, as_comments ? "# " : "", out);
}

/* Reading, translating and merging the files. */

struct request {
    const char *node;
    const char *address;
    const char *path;
    bool is_here;
};

/* The name of the file without folder and ending; of a plain keepalived.conf the host's. */
static void name_request(struct arena *arena, const struct import_host *host,
                         struct request *request)
{
    const char *const slash = strrchr(request->path, '/');
    char *const stem = arena_strdup(arena, slash ? slash + 1 : request->path);

    if (stem == NULL)
        return;
    if (strchr(stem, '.') != NULL)
        *strchr(stem, '.') = '\0';
    request->is_here = strcmp(stem, "keepalived") == 0;
    request->node = request->is_here && host->name[0] != '\0' ? host->name : stem;
}

/*
 * A path may have '=' in it, a name may not: what stands before the first '=' is a name without
 * '/'.
 */
static bool read_request(struct arena *arena, const struct import_host *host, const char *text,
                         struct request *ret_request)
{
    char *const copy = arena_strdup(arena, text);
    char *const equals = copy != NULL ? strchr(copy, '=') : NULL;

    *ret_request = (struct request){.path = copy};
    if (copy == NULL)
        return false;
    if (equals != NULL && memchr(copy, '/', (size_t)(equals - copy)) == NULL) {
        *equals = '\0';
        char *const at = strchr(copy, '@');
        if (at != NULL) {
            *at = '\0';
            ret_request->address = at + 1;
        }
        ret_request->node = copy;
        ret_request->path = equals + 1;
    } else {
        name_request(arena, host, ret_request);
    }
    return ret_request->node != NULL;
}

static bool is_named_twice(const struct import_source *sources, size_t at)
{
    for (size_t before = 0; before < at; before++)
        if (strcmp(sources[before].node, sources[at].node) == 0)
            return true;
    return false;
}

/* One node's file into its source. Returns false once it is said why not. */
static bool read_source(struct import_source *sources, size_t at, const struct request *request,
                        FILE *err)
{
    struct import_source *const source = &sources[at];
    const struct import_text_params params = {.path = request->path,
                                              .id = request->node,
                                              .host = source->host,
                                              .arena = source->arena,
                                              .notes = source->notes};
    struct err why;

    source->node = import_model_name(source->arena, request->node);
    source->address = request->address;
    source->is_here = request->is_here;
    if (source->node == NULL)
        return false;
    if (is_named_twice(sources, at)) {
        fprintf(err, "reghad: two nodes are called %s: say --import NAME=FILE\n", source->node);
        return false;
    }
    const struct import_node *const root = import_text_read(&params, &why);
    if (root == NULL) {
        fprintf(err, "reghad: %s: %s\n", request->path, why.text);
        return false;
    }
    import_translate_all(source, root);
    return true;
}

/* "a, b, c", each with a blank before it. */
static const char *list_files(struct arena *arena, const struct request *requests, size_t count)
{
    const char *list = "";

    for (size_t at = 0; at < count && list != NULL; at++)
        list = import_model_format(arena, "%s %s%s", list, requests[at].path,
                                   at + 1 < count ? "," : "");
    return list != NULL ? list : "";
}

/* The mistakes that reghad -t would find become notes: printed at the end, they move no line. */
static void judge(const struct import_host *host, const char *text, struct import_notes *notes)
{
    char *mistakes = NULL, *line;
    size_t mistakes_bytes = 0;
    FILE *const out = host->find_mistakes ? open_memstream(&mistakes, &mistakes_bytes) : NULL;

    if (out == NULL)
        return;
    host->find_mistakes(host->owner, text, out);
    fclose(out);
    for (char *rest = mistakes; (line = strsep(&rest, "\n")) != NULL;)
        if (*line != '\0')
            import_note_add(notes, IMPORT_NOTE_REFUSED, (struct import_place){NULL, 0}, "", line);
    free(mistakes);
}

static int write_all(const struct import_config *config, struct import_notes *notes,
                     const struct import_host *host, const char *from, FILE *streams[2])
{
    char *text = NULL;
    size_t text_bytes = 0;
    FILE *const out = open_memstream(&text, &text_bytes);

    if (out == NULL)
        return IMPORT_FAILED;
    import_write_config(config, notes->arena, from, out);
    if (fclose(out) != 0)
        return IMPORT_FAILED;
    judge(host, text, notes);
    fputs(text, streams[0]);
    free(text);
    import_write_notes(notes, true, streams[0]);
    import_write_notes(notes, false, streams[1]);
    const size_t left = notes->of_kind[IMPORT_NOTE_BY_HAND] + notes->of_kind[IMPORT_NOTE_REFUSED] +
                        notes->of_kind[IMPORT_NOTE_BROKEN];
    return left > 0 ? IMPORT_INCOMPLETE : IMPORT_DONE;
}

static int run(struct arena *arena, const struct import_host *host, const char *const *texts,
               size_t count, FILE *streams[2])
{
    struct import_notes notes = {.arena = arena};
    struct import_source *const sources = arena_allocate(arena, count, sizeof(*sources));
    struct request *const requests = arena_allocate(arena, count, sizeof(*requests));
    struct import_config config;

    if (sources == NULL || requests == NULL)
        return IMPORT_FAILED;
    for (size_t at = 0; at < count; at++) {
        sources[at] = (struct import_source){.arena = arena, .notes = &notes, .host = host};
        if (!read_request(arena, host, texts[at], &requests[at]) ||
            !read_source(sources, at, &requests[at], streams[1]))
            return IMPORT_FAILED;
    }
    import_merge_all(sources, count, &config);
    import_notify_judge(&config, host, &notes);
    return write_all(&config, &notes, host, list_files(arena, requests, count), streams);
}

int import_run(const struct import_host *host, const char *const *requests, size_t count,
               FILE *streams[2])
{
    struct arena *const arena = arena_new();

    if (arena == NULL || count == 0 || count > IMPORT_SOURCES_MAX) {
        fprintf(streams[1], "reghad: --import takes 1 to %d files\n", IMPORT_SOURCES_MAX);
        arena_free(arena);
        return IMPORT_FAILED;
    }
    const int status = run(arena, host, requests, count, streams);
    arena_free(arena);
    return status;
}
