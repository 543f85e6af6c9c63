/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/notify.h"

#include <string.h>
#include <strings.h>

#include "base/macro.h"
#include "base/text/ascii.h"
#include "supervisord/keepalived/token.h"
#include "supervisord/tools/import/translate.h"

#define WRAPPER_SCRIPT_PATH_FORMAT "/etc/regha/notify-%s" /* %s is the name of the instance. */

static const struct {
    const char *keyword;
    /* Shell pattern for the state name, which a notify script receives as $3. */
    const char *pattern;
} notify_states[IMPORT_NOTIFY_STATE_COUNT] = {
    [IMPORT_NOTIFY_STATE_MASTER] = {"notify_master", "MASTER"},
    [IMPORT_NOTIFY_STATE_BACKUP] = {"notify_backup", "BACKUP"},
    [IMPORT_NOTIFY_STATE_FAULT] = {"notify_fault", "FAULT"},
    [IMPORT_NOTIFY_STATE_STOP] = {"notify_stop", "STOP"},
    [IMPORT_NOTIFY_STATE_ANY] = {"notify", "*"},
};

const char *import_notify_get_keyword(enum import_notify_state state)
{
    return notify_states[state].keyword;
}

static size_t find_state_by_keyword(const char *keyword)
{
    size_t i = 0;

    while (i < IMPORT_NOTIFY_STATE_COUNT && strcmp(notify_states[i].keyword, keyword) != 0)
        i++;
    return i;
}

/*
 * Detects "notify_master /x.sh MASTER", where keepalived reads the state as a user name that does
 * not exist.
 */
static bool is_vrrp_state_name(const char *token)
{
    static const char *const names[] = {"master", "backup", "fault", "stop"};
    size_t i = 0;

    while (token != NULL && i < ARRAY_SIZE(names) && strcasecmp(token, names[i]) != 0)
        i++;
    return token != NULL && i < ARRAY_SIZE(names);
}

void import_notify_handle_statement(struct import_source_file *source,
                                    const struct keepalived_statement *statement)
{
    const size_t state = find_state_by_keyword(statement->tokens[0]);
    const char *const command = keepalived_tree_get_token(statement, 1);

    if (command == NULL || command[0] == '\0' || state == IMPORT_NOTIFY_STATE_COUNT ||
        ascii_has_control(command)) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                             "the script path is missing");
        return;
    }
    if (keepalived_token_has_curly_quote(command)) {
        import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                             KEEPALIVED_TOKEN_CURLY_QUOTES_WARNING);
        return;
    }
    if (is_vrrp_state_name(keepalived_tree_get_token(statement, 2))) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
            "ignored, as in keepalived, because the second word on the line must be an existing "
            "user; put a command with arguments in quotes");
        return;
    }
    if (source->router->notify_scripts[state].text != NULL) {
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
            "ignored, as in keepalived, because only the first line with this keyword is used");
        return;
    }
    source->router->notify_scripts[state] = (struct import_value){command, statement->loc};
    source->router->script_user[state] = keepalived_tree_get_token(statement, 2);
    if (statement->token_count > 2)
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_CHANGED, statement,
                             "the user is ignored, because all scripts run as hook_user (default "
                             "regha-hook); keepalived skips this line if the user does not exist");
}

static const char *get_generic_notify_script_path(const struct import_router *router)
{
    const char *const script = router->notify_scripts[IMPORT_NOTIFY_STATE_ANY].text;

    return script != NULL && script[0] == '/' && strpbrk(script, " \t'\"\\$;|&<>") == NULL ? script
                                                                                           : NULL;
}

/* Returns true if the router needs a generated wrapper script. */
static bool needs_wrapper_script(const struct import_router *router)
{
    for (size_t i = 0; i < IMPORT_NOTIFY_STATE_ANY; i++)
        if (router->notify_scripts[i].text != NULL)
            return true;
    return router->notify_scripts[IMPORT_NOTIFY_STATE_ANY].text != NULL &&
           get_generic_notify_script_path(router) == NULL;
}

const char *import_notify_get_program_path(struct arena *arena, const struct import_router *router)
{
    if (needs_wrapper_script(router))
        return import_model_format_string(arena, "\"" WRAPPER_SCRIPT_PATH_FORMAT "\"",
                                          router->name);
    const char *const generic_script_path = get_generic_notify_script_path(router);
    return generic_script_path != NULL ? import_model_quote_string(arena, generic_script_path)
                                       : NULL;
}

void import_notify_report_missing_wrappers(const struct import_merged_config *config,
                                           const struct keepalived_host_ops *host,
                                           struct keepalived_diag_list *diags)
{
    char found[KEEPALIVED_HOST_PATH_BYTES];

    for (const struct import_router *router = config->routers; router; router = router->next) {
        const char *const path =
            import_model_format_string(diags->arena, WRAPPER_SCRIPT_PATH_FORMAT, router->name);
        if (needs_wrapper_script(router) && path != NULL &&
            host->find_program(host->owner, path, found) < 0)
            keepalived_diag_add(
                diags, KEEPALIVED_DIAG_NEEDS_REVIEW, router->loc, path,
                "this wrapper script does not exist yet; copy it from the generated file to "
                "every node, with mode 0755");
    }
}

void import_notify_write_wrapper_script(const struct import_router *router, FILE *out)
{
    if (!needs_wrapper_script(router))
        return;
    fprintf(out,
            "\n# Save this script as " WRAPPER_SCRIPT_PATH_FORMAT
            " with mode 0755. It runs on every state change:\n#\n",
            router->name);
    fputs("#     #!/bin/sh\n#     # Arguments: INSTANCE name state priority.\n#     case $3 in\n",
          out);
    for (size_t i = 0; i < IMPORT_NOTIFY_STATE_ANY; i++)
        if (router->notify_scripts[i].text != NULL)
            fprintf(out, "#     %s) %s ;;\n", notify_states[i].pattern,
                    router->notify_scripts[i].text);
    fputs("#     esac\n", out);
    if (router->notify_scripts[IMPORT_NOTIFY_STATE_ANY].text != NULL)
        fprintf(out, "#     %s \"$@\"\n", router->notify_scripts[IMPORT_NOTIFY_STATE_ANY].text);
}
