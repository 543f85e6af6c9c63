/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/import.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/keepalived/text.h"
#include "supervisord/tools/import/merge.h"
#include "supervisord/tools/import/model.h"
#include "supervisord/tools/import/notify.h"
#include "supervisord/tools/import/translate.h"

/* Context for printing the imported configuration as a regha.conf. */

struct writer {
    const struct import_merged_config *config;
    struct arena *arena;
    FILE *out;
};

/*
 * The regha.conf name of each virtual router setting. The two gratuitous ARP settings are missing
 * here, because write_garp_settings() prints them in an "announce" block.
 */
static const char *const router_setting_names[IMPORT_SETTING_COUNT] = {
    [IMPORT_SETTING_INTERFACE] = "interface",
    [IMPORT_SETTING_VRRP_VERSION] = "version",
    [IMPORT_SETTING_ADVERT_INTERVAL] = "advert_interval",
    [IMPORT_SETTING_PREEMPT] = "preempt",
    [IMPORT_SETTING_PREEMPT_DELAY] = "preempt_delay",
    [IMPORT_SETTING_LINK_UP_DELAY] = "link_delay",
    [IMPORT_SETTING_TRANSPORT] = "transport",
    [IMPORT_SETTING_VRRPV2_PASSWORD] = "legacy_password",
    [IMPORT_SETTING_VIRTUAL_MAC] = "virtual_mac",
    [IMPORT_SETTING_SYNC_GROUP] = "group",
};

static void write_list(FILE *out, const char *key, const struct import_list *list)
{
    fprintf(out, "    %s = ( ", key);
    for (const struct import_list_item *item = list->first; item != NULL; item = item->next)
        fprintf(out, "%s%s", item->text, item->next ? ", " : "");
    fputs(" );\n", out);
}

static void write_node(const struct writer *writer, const struct import_cluster_node *node)
{
    FILE *const out = writer->out;

    fprintf(out, "  { name = %s; address = %s;",
            import_model_quote_string(writer->arena, node->name),
            import_model_quote_string(writer->arena,
                                      node->address.text ? node->address.text : "COMPLETE"));
    for (const struct import_list_item *item = node->addresses.first; item != NULL;
         item = item->next)
        fprintf(out, "%s%s%s", item == node->addresses.first ? " addresses = ( " : ", ",
                import_model_quote_string(writer->arena, item->text), item->next ? "" : " );");
    if (node->link_local_address.text != NULL)
        fprintf(out, " link_local = %s;",
                import_model_quote_string(writer->arena, node->link_local_address.text));
    if (node->priority.text != NULL)
        fprintf(out, " priority = %s;", node->priority.text);
    if (node->interface.text != NULL)
        fprintf(out, " interface = %s;", node->interface.text);
    fprintf(out, " }%s\n", node->next ? "," : "");
}

static void write_garp_settings(const struct writer *writer, const struct import_router *router)
{
    const struct import_value *const garp_repeat = &router->values[IMPORT_SETTING_GARP_REPEAT];
    const struct import_value *const garp_refresh = &router->values[IMPORT_SETTING_GARP_REFRESH];

    if (garp_repeat->text == NULL && garp_refresh->text == NULL)
        return;
    fputs("    announce = {", writer->out);
    if (garp_repeat->text != NULL)
        fprintf(writer->out, " repeat = %s;", garp_repeat->text);
    if (garp_refresh->text != NULL)
        fprintf(writer->out, " refresh = %s;", garp_refresh->text);
    fputs(" };\n", writer->out);
}

static void write_router(const struct writer *writer, const struct import_router *router)
{
    const char *const program = import_notify_get_program_path(writer->arena, router);
    FILE *const out = writer->out;

    fprintf(out, "  {\n    name = %s;\n    vrid = %s;\n",
            import_model_quote_string(writer->arena, router->name),
            router->vrid.text ? router->vrid.text : "0");
    write_list(out, "addresses", &router->addresses);
    for (size_t key = 0; key < IMPORT_SETTING_GARP_REPEAT; key++)
        if (router->values[key].text != NULL)
            fprintf(out, "    %s = %s;\n", router_setting_names[key], router->values[key].text);
    if (router->node_priorities.count > 0)
        write_list(out, "priorities", &router->node_priorities);
    write_garp_settings(writer, router);
    if (router->required_probes.count > 0)
        write_list(out, "requires", &router->required_probes);
    if (program != NULL)
        fprintf(out, "    on_transition = ( %s );\n", program);
    fprintf(out, "  }%s\n", router->next ? "," : "");
}

static void write_probe(const struct writer *writer, const struct import_probe *probe)
{
    FILE *const out = writer->out;
    const char *const url =
        probe->tcp_url != NULL
            ? probe->tcp_url
            : import_model_format_string(writer->arena, "exec://%s", probe->program);

    fprintf(out, "  {\n    name = %s;\n    type = \"%s\";\n    url = %s;\n",
            import_model_quote_string(writer->arena, probe->name), probe->tcp_url ? "tcp" : "exec",
            import_model_quote_string(writer->arena, url ? url : ""));
    if (probe->arguments.count > 0)
        write_list(out, "arguments", &probe->arguments);
    fprintf(out, "    interval = %s;\n    timeout = %s;\n    rise = %d;\n    fall = %d;\n  }%s\n",
            import_model_format_duration(writer->arena, probe->interval_us),
            import_model_format_duration(writer->arena, probe->timeout_us), (int)probe->rise,
            (int)probe->fall, probe->next ? "," : "");
}

static void write_nodes_routers_and_probes(const struct writer *writer)
{
    const struct import_merged_config *const config = writer->config;

    fputs("nodes = (\n", writer->out);
    for (const struct import_cluster_node *node = config->nodes; node != NULL; node = node->next)
        write_node(writer, node);
    fputs(");\n\nvirtual_routers = (\n", writer->out);
    for (const struct import_router *router = config->routers; router; router = router->next)
        write_router(writer, router);
    fputs(");\n", writer->out);
    if (config->probes == NULL)
        return;
    fputs("\nprobes = (\n", writer->out);
    for (const struct import_probe *probe = config->probes; probe != NULL; probe = probe->next)
        write_probe(writer, probe);
    fputs(");\n", writer->out);
}

static const struct {
    enum keepalived_diag_kind kind;
    const char *heading;
} diagnostic_sections[] = {
    {KEEPALIVED_DIAG_NEEDS_REVIEW, "Needs manual review"},
    {KEEPALIVED_DIAG_INVALID_OUTPUT, "Errors that reghad -t reports in the generated file"},
    {KEEPALIVED_DIAG_INVALID_INPUT, "Invalid input"},
    {KEEPALIVED_DIAG_SETTING_CHANGED, "Imported with changes"},
    {KEEPALIVED_DIAG_SETTING_DROPPED, "Not imported"},
};

static void write_diagnostic_sections(const struct keepalived_diag_list *diags, bool as_comments,
                                      FILE *out)
{
    for (size_t i = 0; i < ARRAY_SIZE(diagnostic_sections); i++) {
        if (diags->count_by_kind[diagnostic_sections[i].kind] == 0)
            continue;
        fprintf(out, "%s%s%s:\n", i > 0 && as_comments ? "#\n" : "", as_comments ? "# " : "",
                diagnostic_sections[i].heading);
        keepalived_diag_write(diags, diagnostic_sections[i].kind, as_comments ? "#   " : "  ", out);
    }
}

/* Prints the configuration. The caller appends the diagnostics as comments. */
static void write_config(const struct import_merged_config *config, struct arena *arena,
                         const char *file_list, FILE *out)
{
    const struct writer writer = {config, arena, out};
    bool has_password = false;

    for (const struct import_router *router = config->routers; router; router = router->next)
        has_password = has_password || router->values[IMPORT_SETTING_VRRPV2_PASSWORD].text != NULL;
    fprintf(out, "# Generated by reghad --import from%s.\n", file_list);
    fputs("# Install the same file on every node. Any manual steps are listed at the end.\n", out);
    if (has_password)
        fputs("# This file contains a password: give it mode 0640, owner root and group "
              "regha.\n",
              out);
    fputc('\n', out);
    write_nodes_routers_and_probes(&writer);
    for (const struct import_router *router = config->routers; router; router = router->next)
        import_notify_write_wrapper_script(router, out);
}

/*
 * Names the node after the file, without directory and extension. A plain keepalived.conf gets this
 * host's name.
 */
static void set_node_name_from_path(struct import_source_file *source)
{
    char *const stem = arena_strdup(source->arena, basename(source->path));

    if (stem == NULL)
        return;
    stem[strcspn(stem, ".")] = '\0';
    source->is_local = strcmp(stem, "keepalived") == 0;
    source->node_name =
        source->is_local && source->host->name[0] != '\0' ? source->host->name : stem;
}

/*
 * A path may contain '=', so the text before the first '=' counts as a node name only if it has no
 * '/'.
 */
static bool parse_input_argument(struct import_source_file *source, const char *text)
{
    char *rest = arena_strdup(source->arena, text);

    source->path = rest;
    if (rest != NULL && rest[strcspn(rest, "=/")] == '=') {
        char *node = strsep(&rest, "=");

        source->node_name = strsep(&node, "@");
        source->address = node;
        source->path = rest;
    } else if (rest != NULL) {
        set_node_name_from_path(source);
    }
    return source->node_name != NULL;
}

static bool is_duplicate_node_name(const struct import_source_file *sources, size_t i)
{
    for (size_t j = 0; j < i; j++)
        if (strcmp(sources[j].node_name, sources[i].node_name) == 0)
            return true;
    return false;
}

/*
 * Reads one node's keepalived.conf into sources[i]. On failure, prints the reason and returns
 * false.
 */
static bool read_keepalived_conf(struct import_source_file *sources, size_t i,
                                 struct keepalived_text_includes *includes, FILE *err)
{
    struct import_source_file *const source = &sources[i];
    const struct keepalived_text_params params = {.path = source->path,
                                                  .node_name = source->node_name,
                                                  .host = source->host,
                                                  .arena = source->arena,
                                                  .diags = source->diags,
                                                  .includes = includes};
    struct err read_err;

    source->node_name = import_model_sanitize_name(source->arena, source->node_name);
    if (source->node_name == NULL)
        return false;
    if (is_duplicate_node_name(sources, i)) {
        fprintf(err,
                "reghad: two nodes are named \"%s\"; give each a name with --import NAME=FILE\n",
                source->node_name);
        return false;
    }
    const struct keepalived_statement *const root = keepalived_text_parse_file(&params, &read_err);
    if (root == NULL) {
        fprintf(err, "reghad: %s: %s\n", source->path, read_err.text);
        return false;
    }
    import_translate_statements(source, root);
    return true;
}

/* Returns the input file paths as " a, b, c", with a leading space. */
static const char *format_file_list(struct arena *arena, const struct import_source_file *sources,
                                    size_t count)
{
    const char *list = "";

    for (size_t i = 0; i < count && list != NULL; i++)
        list = import_model_format_string(arena, "%s %s%s", list, sources[i].path,
                                          i + 1 < count ? "," : "");
    return list != NULL ? list : "";
}

/*
 * Validates the generated regha.conf like reghad -t and adds each error as a diagnostic.
 * Diagnostics are printed after the configuration, so their line numbers stay correct.
 */
static void validate_generated_config(const struct keepalived_host_ops *host, const char *text,
                                      struct keepalived_diag_list *diags)
{
    char *errors = NULL, *line;
    size_t errors_bytes = 0;
    FILE *const out = host->validate_config ? open_memstream(&errors, &errors_bytes) : NULL;

    if (out == NULL)
        return;
    host->validate_config(host->owner, text, out);
    fclose(out);
    for (char *rest = errors; (line = strsep(&rest, "\n")) != NULL;)
        if (*line != '\0')
            keepalived_diag_add(diags, KEEPALIVED_DIAG_INVALID_OUTPUT,
                                (struct keepalived_source_location){NULL, 0}, "", line);
    free(errors);
}

static int write_config_and_diagnostics(const struct import_merged_config *config,
                                        struct keepalived_diag_list *diags,
                                        const struct keepalived_host_ops *host,
                                        const char *file_list, FILE *streams[2])
{
    char *text = NULL;
    size_t text_bytes = 0;
    FILE *const out = open_memstream(&text, &text_bytes);

    if (out == NULL)
        return IMPORT_EXIT_FAILED;
    write_config(config, diags->arena, file_list, out);
    if (fclose(out) != 0)
        return IMPORT_EXIT_FAILED;
    validate_generated_config(host, text, diags);
    fputs(text, streams[0]);
    free(text);
    if (diags->first != NULL)
        fputc('\n', streams[0]);
    write_diagnostic_sections(diags, true, streams[0]);
    write_diagnostic_sections(diags, false, streams[1]);
    const size_t unresolved_count = diags->count_by_kind[KEEPALIVED_DIAG_NEEDS_REVIEW] +
                                    diags->count_by_kind[KEEPALIVED_DIAG_INVALID_OUTPUT] +
                                    diags->count_by_kind[KEEPALIVED_DIAG_INVALID_INPUT];
    return unresolved_count > 0 ? IMPORT_EXIT_INCOMPLETE : IMPORT_EXIT_OK;
}

static int run_import(struct arena *arena, const struct keepalived_host_ops *host,
                      const char *const *args, size_t count, FILE *streams[2])
{
    struct keepalived_diag_list diags = {.arena = arena};
    struct import_source_file *const sources = arena_allocate(arena, count, sizeof(*sources));
    struct keepalived_text_includes includes = {.first = NULL};
    struct import_merged_config config;

    if (sources == NULL)
        return IMPORT_EXIT_FAILED;
    for (size_t i = 0; i < count; i++) {
        sources[i] = (struct import_source_file){.arena = arena, .diags = &diags, .host = host};
        if (!parse_input_argument(&sources[i], args[i]) ||
            !read_keepalived_conf(sources, i, &includes, streams[1]))
            return IMPORT_EXIT_FAILED;
    }
    import_merge_node_configs(sources, count, &config);
    import_notify_report_missing_wrappers(&config, host, &diags);
    return write_config_and_diagnostics(&config, &diags, host,
                                        format_file_list(arena, sources, count), streams);
}

int import_run(const struct keepalived_host_ops *host, const char *const *file_args, size_t count,
               FILE *streams[2])
{
    struct arena *const arena = arena_new();

    if (arena == NULL || count == 0 || count > IMPORT_INPUT_FILES_MAX) {
        fprintf(streams[1], "reghad: --import takes 1 to %d files\n", IMPORT_INPUT_FILES_MAX);
        arena_free(arena);
        return IMPORT_EXIT_FAILED;
    }
    const int status = run_import(arena, host, file_args, count, streams);
    arena_free(arena);
    return status;
}
